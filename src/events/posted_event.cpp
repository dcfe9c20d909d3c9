#include "events/posted_event.h"

#include "base/ascii.h"
#include "base/time.h"
#include "events/service_history.h"
#include "http/form.h"

#include <algorithm>
#include <map>

namespace belfry::events {
namespace {

using PostedFields = std::map<std::string, std::string>;

struct PostedField {
    std::string_view name;
    size_t bytes_max;
};
constexpr size_t POSTED_LABEL_BYTES_MAX = 256;
constexpr PostedField POSTED_FIELDS[] = {
    {"kind", 32}, {"title", 256}, {"description", 4'096}, {"url", 2'048}, {"time", 64}, {"time_ms", 64}, {"id", 256}};

Result<PostedFields> read_posted_fields(const http::Request& request) {
    PostedFields out;
    const auto add = [&](std::string_view name, std::string_view value) {
        out[lower(name)] = trim_blanks(value.substr(0, value.find_last_not_of("\r\n") + 1));
    };
    for (const auto& [name, value] : request.query.items())
        add(name, value);
    // `curl -d` labels JSON as a form.
    const size_t start = request.body.find_first_not_of(" \t\r\n");
    if (start == std::string::npos) return out;
    if (request.body[start] != '{' && request.body[start] != '[') {
        constexpr size_t PAIRS_MAX = 100;
        const std::string_view type = request.header("content-type");
        http::Params form;
        TRY(http::parse_form_body(type.starts_with("multipart/") ? type : "application/x-www-form-urlencoded",
                                  request.body, PAIRS_MAX, &form));
        for (const auto& [name, value] : form.items())
            add(name, value);
        return out;
    }
    const JsonView body = TRY(JsonView::parse(request.body));
    if (!body.is_object()) return make_error(Code::invalid, "the body must be one JSON object");
    for (const std::string& name : body.keys()) {
        const JsonView value = body.get(name);
        if (value.is_null()) continue;
        if (!value.is_string() &&
            !(value.is_number() && (name != "version" || value.dump().find('.') == std::string::npos)))
            return make_error(Code::invalid, "{} must be a string", name.substr(0, POSTED_LABEL_BYTES_MAX));
        add(name, value.as_string().value_or(value.dump()));
    }
    return out;
}

Status check_posted_field(const std::string& name, const std::string& value) {
    const auto* const own = std::find_if(std::begin(POSTED_FIELDS), std::end(POSTED_FIELDS),
                                         [&](const PostedField& field) { return field.name == name; });
    const bool is_label = own == std::end(POSTED_FIELDS);
    if (is_label && model::entity_field_of(name).value_or(model::EntityField::job) == model::EntityField::job)
        return make_error(Code::invalid,
                          "unknown field \"{}\"; use title, kind, version, description, url, time, id, service, "
                          "namespace, environment, host, container, pod, workload or dependency",
                          name.substr(0, POSTED_LABEL_BYTES_MAX));
    const size_t bytes_max = is_label ? POSTED_LABEL_BYTES_MAX : own->bytes_max;
    if (value.size() > bytes_max) return make_error(Code::invalid, "{} is longer than {} bytes", name, bytes_max);
    // An unset shell variable must not turn the event into one for all entities.
    if (value.empty() && model::parse_entity_type(name)) return make_error(Code::invalid, "{} is empty", name);
    return {};
}

}  // namespace

Result<Event> read_posted_event(const http::Request& request, int64_t now_ms) {
    PostedFields fields = TRY(read_posted_fields(request));
    for (const auto& [name, value] : fields)
        TRY(check_posted_field(name, value));
    const model::EntityIdentity identity = model::identify_pairs(fields);
    Event out{.tenant = request.identity.tenant,
              .time_ms = now_ms,
              .kind = identity.version().empty() ? EventKind::custom : EventKind::deployment,
              .entities = identity.entities(),
              .title = fields["title"],
              .description = fields["description"],
              .url = fields["url"],
              .version = std::string(identity.version()),
              .author = request.identity.user.empty() ? "API" : request.identity.user};
    if (out.entities.empty() && (!identity.environment().empty() || !identity.service_namespace().empty()))
        return make_error(Code::invalid, "an environment or a namespace needs a service or another entity");
    if (!fields["kind"].empty()) out.kind = TRY(parse_event_kind(fields["kind"]));
    if (out.kind == EventKind::kubernetes)
        return make_error(Code::invalid, "the kind kubernetes is reserved; use custom or warning");
    if (out.title.empty() && out.kind <= EventKind::rollback && !out.version.empty())
        out.title = deployment_title(out.kind, out.version);
    if (out.title.empty()) return make_error(Code::invalid, "an event needs a title, or the version of a deployment");
    std::replace_if(
        out.title.begin(), out.title.end(), [](char c) { return static_cast<unsigned char>(c) < ' '; }, ' ');
    if (!out.url.empty() && !lower(out.url).starts_with("http://") && !lower(out.url).starts_with("https://"))
        return make_error(Code::invalid, "url must begin with http:// or https://");
    for (const char* name : {"time", "time_ms"})
        if (!fields[name].empty())
            out.time_ms = TRY(read_time_ms(fields[name], {.now_ms = now_ms}).context("{}", name));
    out.id =
        stable_id(out.tenant, identity.subject().value_or(model::EntityRef()),
                  fields["id"].empty() ? fmt::format("posted {} {}", out.time_ms, out.title) : "id " + fields["id"]);
    return out;
}

}  // namespace belfry::events
