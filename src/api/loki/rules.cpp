#include "api/loki/rules.h"

#include "api/trace_api.h"
#include "base/json.h"
#include "base/yaml.h"
#include "http/route_table.h"
#include "resource/adapter.h"

namespace belfry::api {
namespace {

constexpr std::string_view KIND = "loki_rules";
constexpr std::string_view GROUPS = "groups:\n";

/// `text` as an element of a list.
std::string listed(std::string_view text) {
    std::string out = "- ";
    while (!text.empty()) {
        const size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
        if (out.back() == '\n') out += "  ";
        out += text.substr(0, end);
        text.remove_prefix(end);
    }
    if (out.back() != '\n') out += '\n';
    return out;
}

struct Group {
    std::string name;
    std::string text;  // YAML
};

Result<Group> read_group(const YamlNode& node) {
    const YamlNode* name = node.find("name");
    if (name == nullptr || name->text().empty()) return make_error(Code::invalid, "a rule group needs a name");
    return Group{name->text(), print_yaml(node, nullptr)};
}

Result<std::vector<Group>> read_groups(std::string_view text) {
    const YamlNode document = TRY(parse_yaml_document(text));
    std::vector<Group> out;
    const YamlNode* groups = document.find("groups");
    for (size_t i = 0; groups != nullptr && i < groups->size(); ++i)
        out.push_back(TRY(read_group(groups->at(i))));
    return out;
}

std::string text_of(const catalog::Document& document) {
    const auto json = JsonView::parse(document.json);
    return json.ok() ? json->string_or("text", "") : "";
}

std::string param(const http::Request& request, std::string_view name) {
    const auto found = request.path_params.find(name);
    return found == request.path_params.end() ? "" : found->second;
}

http::Response yaml(std::string body) {
    http::Response out;
    out.content_type = "application/yaml";
    out.body = std::move(body);
    return out;
}

http::Response accepted() {
    http::Response out = http::json_response(R"({"status":"success","data":null,"errorType":"","error":""})");
    out.status = 202;
    return out;
}

}  // namespace

std::vector<std::string> LokiRules::paths() const {
    std::vector<std::string> out;
    const auto documents = catalog_.snapshot()->documents(KIND);
    for (const auto& [id, document] : *documents)
        out.push_back(std::string(alarm::LOKI_PATH) + id);
    return out;
}

Result<std::string> LokiRules::read(const std::string& path) const {
    if (path.starts_with(alarm::LOKI_PATH)) {
        const auto snapshot = catalog_.snapshot();
        const auto* found = snapshot->document(KIND, path.substr(alarm::LOKI_PATH.size()), config_.tenant);
        if (found != nullptr) return text_of(*found);
    }
    return make_error(Code::not_found, "rule file {} not found", path);
}

Status LokiRules::check_tenant(const http::Request& request) const {
    if (request.identity.tenant == config_.tenant) return {};
    return make_error(Code::invalid, "rules are available only for tenant {} (rules.tenant)", config_.tenant);
}

http::Response LokiRules::list(const http::Request& request) const {
    const std::string wanted = param(request, "namespace");
    std::string out;
    const auto documents = catalog_.snapshot()->documents(KIND);
    for (const auto& [id, document] : *documents) {
        if (document->tenant != request.identity.tenant || (!wanted.empty() && wanted != id)) continue;
        std::string text = text_of(*document).substr(GROUPS.size());
        append_json_string(out, id);
        (out += ":\n") += text;
    }
    if (out.empty()) return or_sentence(make_error(Code::not_found, "no rule groups found"));
    return yaml(std::move(out));
}

Result<http::Response> LokiRules::one(const http::Request& request) const {
    TRY(check_tenant(request));
    const std::string text = TRY(read(std::string(alarm::LOKI_PATH) + param(request, "namespace")));
    for (Group& group : TRY(read_groups(text)))
        if (group.name == param(request, "group")) return yaml(std::move(group.text));
    return make_error(Code::not_found, "group does not exist");
}

resource::Kind LokiRules::resource_kind(alarm::RuleBook& book) const {
    resource::Kind kind{.name = KIND,
                        .help = "A namespace of LogQL rule groups.",
                        .write = "rules.write",
                        .fixed_tenant = config_.tenant,
                        .naming = resource::Naming::id};
    kind.fields = {{.name = "text", .help = "A Loki rule file.", .required = true}};
    kind.build = [this](resource::Draft& draft) -> Status {
        const std::string text = draft.spec.string_or("text", "");
        const alarm::RuleFile file = alarm::parse_rule_file(
            text, draft.is_declared ? "text" : draft.document.id,
            {.file_bytes_max = config_.file_bytes_max, .rules_max = config_.rules_max}, catalog::AlarmLanguage::logql);
        if (!file.errors.empty()) return make_error(Code::invalid, "{}", file.errors.front());
        // `list` relies on this layout.
        std::string stored(GROUPS);
        for (const Group& group : TRY(read_groups(text)))
            stored += listed(group.text);
        if (stored == GROUPS) return make_error(Code::invalid, "text must have at least one rule group");
        draft.document.json = JsonWriter().begin_object().field("text", stored).end_object().take();
        return {};
    };
    kind.after_commit = [&book](std::span<const resource::Edit> /*edits*/, std::string_view /*by*/) {
        (void)book.load();  // errors in other files are logged and shown on the page
        return Status();
    };
    return kind;
}

Status LokiRules::replace(const std::string& name,
                          const std::vector<std::string>& groups,
                          const http::Identity& author,
                          alarm::RuleBook& book) {
    if (groups.empty()) return resource::remove(changes_, resource_kind(book), author, name);
    std::string text(GROUPS);
    for (const std::string& group : groups)
        text += listed(group);
    JsonWriter json;
    json.begin_object().field("name", name).field("text", text).end_object();
    TRY(resource::save(changes_, resource_kind(book), {author, resource::json_view(json.text())}));
    return {};
}

Result<http::Response> LokiRules::save(const http::Request& request, alarm::RuleBook& book) {
    TRY(check_tenant(request));
    const std::string name = param(request, "namespace");
    const Group group = TRY(read_group(TRY(parse_yaml_document(request.body))));
    const std::lock_guard lock(mutex_);
    std::vector<std::string> groups;
    if (const auto before = read(std::string(alarm::LOKI_PATH) + name); before.ok())
        for (Group& other : TRY(read_groups(*before)))
            if (other.name != group.name) groups.push_back(std::move(other.text));
    groups.push_back(group.text);
    TRY(replace(name, groups, request.identity, book));
    return accepted();
}

Result<http::Response> LokiRules::remove(const http::Request& request, alarm::RuleBook& book) {
    TRY(check_tenant(request));
    const std::string name = param(request, "namespace");
    const std::string gone = param(request, "group");
    const std::lock_guard lock(mutex_);
    const std::vector<Group> before = TRY(read_groups(TRY(read(std::string(alarm::LOKI_PATH) + name))));
    std::vector<std::string> groups;
    for (const Group& group : before)
        if (!gone.empty() && group.name != gone) groups.push_back(group.text);
    if (groups.size() == before.size()) return make_error(Code::not_found, "group does not exist");
    TRY(replace(name, groups, request.identity, book));
    return accepted();
}

void LokiRules::add_routes(http::Router& router, alarm::RuleBook& book) {
    using http::Access;
    struct Parts {
        LokiRules* rules;
        alarm::RuleBook* book;
    };
    const auto list = [](const Parts& p, const http::Request& r) { return p.rules->list(r); };
    const auto one = [](const Parts& p, const http::Request& r) { return p.rules->one(r); };
    const auto save = [](const Parts& p, const http::Request& r) { return p.rules->save(r, *p.book); };
    const auto remove = [](const Parts& p, const http::Request& r) { return p.rules->remove(r, *p.book); };
    for (const std::string root : {"/loki/api/v1/rules", "/api/prom/rules"}) {
        const http::RouteTable<Parts> rows = {
            {"GET", root, Access::read, list},
            {"GET", root + "/:namespace", Access::read, list},
            {"GET", root + "/:namespace/:group", Access::read, one},
            {"POST", root + "/:namespace", "rules.write", save, {.plain_body = true}},
            {"DELETE", root + "/:namespace", "rules.write", remove},
            {"DELETE", root + "/:namespace/:group", "rules.write", remove},
        };
        http::add_routes(router, {this, &book}, rows,
                         {.refuse = [](const Error& error) { return or_sentence(error); }});
    }
}

}  // namespace belfry::api
