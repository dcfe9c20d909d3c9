// Dashboards. A dashboard goes in and comes out as its own JSON, so that what is exported can be imported as it is; who
// changes one says by `version` which version he has seen, and gets a 409 when it is not the newest.
#include "api/belfry/kinds.h"
#include "api/belfry/routes.h"
#include "base/ascii.h"
#include "base/json.h"
#include "catalog/secret.h"
#include "http/route_table.h"
#include "resource/adapter.h"
#include "resource/documents.h"

namespace belfry::api {
namespace {

using catalog::Dashboard;
using catalog::DashboardHead;

void write_head(JsonWriter& json, const DashboardHead& head) {
    json.field("id", resource::dashboard_name(head))
        .field("title", head.title)
        .field("folder", head.folder)
        .key("tags")
        .begin_array();
    for (const std::string& tag : head.tags)
        json.string(tag);
    json.end_array().field("panels", head.panels).field("version", head.version);
    json.field("created_ms", head.created_ms).field("created_by", head.created_by);
    json.field("updated_ms", head.updated_ms).field("updated_by", head.updated_by);
}

bool is_in_folder(const DashboardHead& head, const std::string& folder) {
    return head.folder == folder || head.folder.starts_with(folder + "/");
}

/// Title, folder and tags hold every word of `q`.
bool has_words(const DashboardHead& head, std::string_view q) {
    std::string text = lower(head.title) + '\n' + lower(head.folder);
    for (const std::string& tag : head.tags)
        text += '\n' + lower(tag);
    const std::string words = lower(q);
    for (size_t at = 0; at < words.size();) {
        const size_t end = std::min(words.find(' ', at), words.size());
        if (text.find(words.substr(at, end - at)) == std::string::npos) return false;
        at = end + 1;
    }
    return true;
}

http::Response list(const BelfryParts& parts, const http::Request& request) {
    const auto q = request.query.get("q"), folder = request.query.get("folder");
    const std::vector<std::string> tags = request.query.all("tag");
    JsonWriter json;
    json.begin_object().key("dashboards").begin_array();
    const auto snapshot = parts.catalog.snapshot();
    for (const auto& [id, entry] : snapshot->dashboards) {
        const auto& head = entry;  // clang 14 does not let lambdas take structured bindings
        if (head.tenant != request.identity.tenant) continue;
        if (folder && !is_in_folder(head, *folder)) continue;
        if (q && !has_words(head, *q)) continue;
        const bool tagged = std::all_of(tags.begin(), tags.end(), [&](const std::string& tag) {
            return std::find(head.tags.begin(), head.tags.end(), tag) != head.tags.end();
        });
        if (!tagged) continue;
        json.begin_object();
        write_head(json, head);
        json.end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

std::string id_of(const http::Request& request) {
    const auto id = request.path_params.find("id");
    return id == request.path_params.end() ? "" : id->second;
}

http::Response not_found(std::string_view id) {
    return http::error_response(make_error(Code::not_found, "dashboard {} not found", id));
}

/// The head of this tenant's dashboard of that id, or nothing.
std::optional<DashboardHead> head_of(const BelfryParts& parts, const http::Request& request) {
    const auto snapshot = parts.catalog.snapshot();
    const DashboardHead* head = resource::find_dashboard(*snapshot, request.identity.tenant, id_of(request));
    if (head == nullptr) return std::nullopt;
    return *head;
}

/// A version as the parameter of that name tells; nothing when it is no whole number from 1.
std::optional<int64_t> parse_version(const std::optional<std::string>& text) {
    int64_t version = 0;
    if (!text) return std::nullopt;
    const auto [end, error] = std::from_chars(text->data(), text->data() + text->size(), version);
    if (error != std::errc{} || end != text->data() + text->size() || version < 1) return std::nullopt;
    return version;
}

http::Response dashboard_answer(const Dashboard& dashboard) {
    JsonWriter json;
    json.begin_object();
    write_head(json, dashboard.head);
    json.key("dashboard").raw(dashboard.body).end_object();
    return http::json_response(json.take());
}

http::Response read(const BelfryParts& parts, const http::Request& request, std::optional<int64_t> version) {
    const auto head = head_of(parts, request);
    if (!head) return not_found(id_of(request));
    auto found = parts.catalog.dashboard(head->id, version.value_or(head->version));
    // changed between the two reads: what is the newest now
    if (found.ok() && !*found && !version) found = parts.catalog.dashboard(head->id, head->version + 1);
    if (!found.ok()) return http::error_response(found.error());
    if (!*found) {
        return http::error_response(make_error(Code::not_found, "version {} of dashboard {} is no longer retained",
                                               version.value_or(head->version), id_of(request)));
    }
    return dashboard_answer(**found);
}

http::Response newest(const BelfryParts& parts, const http::Request& request) {
    return read(parts, request, std::nullopt);
}

http::Response one_version(const BelfryParts& parts, const http::Request& request) {
    const auto text = request.path_params.find("version");
    const auto version = parse_version(text == request.path_params.end() ? "" : text->second);
    if (!version) return http::error_response(make_error(Code::invalid, "version must be a positive integer"));
    return read(parts, request, version);
}

http::Response export_file(const BelfryParts& parts, const http::Request& request) {
    const auto head = head_of(parts, request);
    if (!head) return not_found(id_of(request));
    auto found = parts.catalog.dashboard(head->id, head->version);
    if (!found.ok()) return http::error_response(found.error());
    if (!*found) return not_found(id_of(request));
    http::Response response = http::json_response((*found)->body);
    response.set_header("Content-Disposition",
                        fmt::format("attachment; filename=\"{}.json\"", resource::dashboard_name(*head)));
    return response;
}

http::Response versions(const BelfryParts& parts, const http::Request& request) {
    const auto head = head_of(parts, request);
    if (!head) return not_found(id_of(request));
    const auto kept = parts.catalog.dashboard_versions(head->id);
    if (!kept.ok()) return http::error_response(kept.error());
    JsonWriter json;
    json.begin_object().key("versions").begin_array();
    for (const DashboardHead& version : *kept) {
        json.begin_object();
        write_head(json, version);
        json.end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

/// 409 with what is the newest, so that a page can offer to load it.
http::Response conflict(const DashboardHead& theirs) {
    JsonWriter json;
    json.begin_object().field("status", "error").field("errorType", "conflict");
    json.field("error", theirs.id.empty() ? std::string("the dashboard has since been deleted")
                                          : fmt::format("the dashboard is already at version {}, changed by {}",
                                                        theirs.version, theirs.updated_by));
    json.field("version", theirs.version).field("updated_by", theirs.updated_by);
    json.field("updated_ms", theirs.updated_ms).end_object();
    http::Response response = http::json_response(json.take());
    response.status = 409;
    return response;
}

/// `version` is 0 for a new dashboard. A conflict sets `newer`.
Status check_dashboard_version(const resource::Draft& draft, int64_t version, std::optional<DashboardHead>& newer) {
    const std::string& id = draft.document.id;
    if (!catalog::is_dashboard_id(id))
        return make_error(Code::invalid, "an id must have 1 to 64 letters, digits, _ and -");
    const DashboardHead* head = resource::find_dashboard(draft.catalog, draft.document.tenant, id);
    if (version == (head != nullptr ? head->version : 0)) return {};
    if (head == nullptr) return make_error(Code::not_found, "there is no dashboard {}", id);
    newer = *head;
    return make_error(Code::conflict, "dashboard {} has changed", id);
}

http::Response save(const BelfryParts& parts, const http::Request& request, const std::string& id, int64_t version) {
    std::optional<DashboardHead> newer;
    std::string key;
    resource::Kind kind = dashboard_kind();
    kind.build = [&](resource::Draft& draft) -> Status {
        TRY(catalog::read_dashboard(request.body, parts.catalog.config()));  // reported before a conflict
        draft.document.json = request.body;
        key = resource::dashboard_key(draft.catalog, draft.document.tenant, id);
        TRY(check_dashboard_version(draft, version, newer));
        // For compatibility, only the generic routes create a dashboard with a name that another tenant uses.
        if (version == 0 && key != id) return make_error(Code::invalid, "the id {} cannot be used; omit it", id);
        return {};
    };
    const JsonView spec = resource::with_fields({}, {{"name", resource::json_string(id)}});
    if (const auto saved = resource::save(parts.changes, kind, {request.identity, spec}); !saved.ok())
        return newer ? conflict(*newer) : http::error_response(saved.error());
    const auto stored = parts.catalog.dashboard(key, version + 1);
    if (!stored.ok()) return http::error_response(stored.error());
    if (!*stored) return conflict(head_of(parts, request).value_or(DashboardHead()));
    JsonWriter json;
    json.begin_object();
    write_head(json, (*stored)->head);
    json.end_object();
    return http::json_response(json.take());
}

http::Response create(const BelfryParts& parts, const http::Request& request) {
    const std::string id = request.query.get("id").value_or("");
    return save(parts, request, id.empty() ? catalog::random_text(catalog::DASHBOARD_ID_LETTERS) : id, 0);
}

http::Response update(const BelfryParts& parts, const http::Request& request) {
    const auto version = parse_version(request.query.get("version"));
    if (!version) {
        return http::error_response(
            make_error(Code::invalid, "an update requires the version it is based on, such as ?version=3"));
    }
    return save(parts, request, id_of(request), *version);
}

http::Response remove(const BelfryParts& parts, const http::Request& request) {
    const auto asked = request.query.get("version");
    const auto version = parse_version(asked);
    if (asked && !version) return http::error_response(make_error(Code::invalid, "version must be a positive integer"));
    if (!head_of(parts, request))
        return http::error_response(make_error(Code::not_found, "there is no dashboard {}", id_of(request)));
    std::optional<DashboardHead> newer;
    resource::Kind kind = dashboard_kind();
    if (version) kind.remove = [&](resource::Draft& draft) { return check_dashboard_version(draft, *version, newer); };
    const Status removed = resource::remove(parts.changes, kind, request.identity, id_of(request));
    if (removed.ok()) return http::empty_response();
    return newer ? conflict(*newer) : http::error_response(removed.error());
}

}  // namespace

void add_dashboard_routes(http::Router& router, const BelfryParts& parts) {
    using http::Access;
    const http::RouteTable<BelfryParts> rows = {
        {"GET", "/api/v1/belfry/dashboards", Access::read, list},
        {"POST", "/api/v1/belfry/dashboards", "dashboards.write", create, {.plain_body = true}},
        {"GET", "/api/v1/belfry/dashboards/:id", Access::read, newest},
        {"PUT", "/api/v1/belfry/dashboards/:id", "dashboards.write", update, {.plain_body = true}},
        {"DELETE", "/api/v1/belfry/dashboards/:id", "dashboards.write", remove},
        {"GET", "/api/v1/belfry/dashboards/:id/export", Access::read, export_file},
        {"GET", "/api/v1/belfry/dashboards/:id/versions", Access::read, versions},
        {"GET", "/api/v1/belfry/dashboards/:id/versions/:version", Access::read, one_version},
    };
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
