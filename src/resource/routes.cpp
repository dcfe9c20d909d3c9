#include "resource/routes.h"

#include "base/ascii.h"
#include "base/number.h"
#include "http/route_table.h"
#include "resource/references.h"
#include "resource/schema.h"
#include "resource/service.h"
#include "resource/yaml.h"

#include <algorithm>

namespace belfry::resource {
namespace {

http::Response kind_denial(const http::Request& request, const Kind& kind, http::Policy action) {
    if (auto denied = http::authorize(request, action)) return *std::move(denied);
    return http::error_response(403, "forbidden",
                                fmt::format("resources of kind {} belong to tenant {}", kind.name, kind.fixed_tenant));
}

void write_metadata(JsonWriter& json, const Exported& one, bool is_writable) {
    json.begin_object()
        .field("kind", one.kind)
        .field("name", one.name)
        .field("id", one.id)
        .field("writable", is_writable);
    json.field("revision", one.revision).field("updated_by", one.updated_by).key("owner");
    if (one.owner)
        json.begin_object()
            .field("set", one.owner->set)
            .field("file", one.owner->file)
            .field("edited", one.owner->is_edited)
            .end_object();
    else
        json.null();
    json.end_object();
}

/// Printed field by field, because a JsonView sorts its keys.
http::Response yaml_response(const Kinds& kinds, const std::vector<Exported>& resources) {
    http::Response out{.content_type = "application/yaml"};
    for (const Exported& one : resources) {
        if (!out.body.empty()) out.body += "---\n";
        const JsonView fields = json_view(one.json);
        const auto print = [&](std::string_view name) {
            if (fields.has(name)) out.body += to_yaml(with_fields({}, {{std::string(name), fields.get(name).dump()}}));
        };
        for (const std::string_view name : {"kind", "name", "tenant"})
            print(name);
        const Kind* kind = find_kind(kinds, one.kind);
        for (const Field& field : kind->fields)
            print(field.name);
    }
    return out;
}

Result<bool> wants_yaml(const http::Request& request) {
    const std::string format = lower(request.query.get("format").value_or("json"));
    if (format != "json" && format != "yaml") return make_error(Code::invalid, "format must be json or yaml");
    return format == "yaml";
}

void write_problems(JsonWriter& json, std::string_view name, const std::vector<Problem>& problems) {
    json.key(name).begin_array();
    for (const Problem& problem : problems) {
        json.begin_object().key("index").raw(problem.index ? std::to_string(*problem.index) : "null");
        json.field("field", problem.field).field("message", problem.message).end_object();
    }
    json.end_array();
}

/// An error response also has the usual fields, for its first denial or else its first error.
http::Response apply_response(const ApplyResult& result) {
    http::Response out;
    JsonWriter json;
    json.begin_object();
    if (!result.errors.empty()) {
        const auto denial = std::ranges::find(result.errors, true, &Problem::is_denied);
        const Problem& first = denial != result.errors.end() ? *denial : result.errors.front();
        const std::string text = first.field.empty() ? first.message : first.field + ": " + first.message;
        out = first.is_denied ? http::error_response(403, "forbidden", text)
                              : http::error_response(Error(first.code, text));
        const JsonView usual = json_view(out.body);
        for (const std::string& name : usual.keys())
            json.key(name).raw(usual.get(name).dump());
    }
    json.field("written", result.has_written).key("changes").begin_array();
    for (const Difference& change : result.changes) {
        json.begin_object().field("kind", change.kind).field("tenant", change.tenant).field("name", change.name);
        json.field("operation", change.operation).key("fields").begin_array();
        for (const FieldChange& field : change.fields) {
            json.begin_object()
                .field("field", field.field)
                .key("before")
                .raw(field.before.empty() ? "null" : field.before);
            json.key("after").raw(field.after.empty() ? "null" : field.after).end_object();
        }
        json.end_array().end_object();
    }
    write_problems(json.end_array(), "warnings", result.warnings);
    write_problems(json, "errors", result.errors);
    out.body = json.end_object().take();
    return out;
}

Result<JsonView> object_body(const http::Request& request) {
    JsonView body = TRY(JsonView::parse(request.body).context("the body is not JSON"));
    if (!body.is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    return body;
}

/// Strict, because a mistyped dry_run would write.
Result<JsonView> checked_options(const std::vector<Field>& fields, const JsonView& given) {
    std::vector<FieldError> errors;
    JsonView out = check_fields(fields, given, errors);
    if (errors.empty()) return out;
    return make_error(Code::invalid, "{}: {}", errors.front().field, errors.front().message);
}

Result<JsonView> query_options(const std::vector<Field>& fields, const http::Request& request) {
    FieldEdits given;
    for (const auto& [name, value] : request.query.items()) {
        const auto number = parse_int(value);
        given.emplace_back(name, number ? std::to_string(*number) : json_string(value.empty() ? "true" : value));
    }
    return checked_options(fields, with_fields({}, given)).context("query string");
}

http::Response get_kinds(const Service* service, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("kinds").begin_array();
    for (const auto& kind : service->kinds()) {
        json.begin_object().field("name", kind->name).field("description", kind->help);
        json.field("action", kind->write.action().name).field("state", kind->is_state);
        json.field("readable", service->may_read(*kind, request.identity));
        json.field("writable", service->may_write(*kind, request.identity)).key("secret_fields").begin_array();
        for (const Field& field : kind->fields)
            if (field.secret) json.string(field.name);
        json.end_array().end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

http::Response get_resource_schema(const Service* service, const http::Request& /*request*/) {
    return http::json_response(json_schema(service->kinds()));
}

/// The kind `all` selects the tenant's definitions of every kind that the caller may read.
Result<http::Response> list_resources(const Service* service, const http::Request& request) {
    const http::Identity& caller = request.identity;
    const bool is_all = request.path_params.at("kind") == "all";
    Kinds kinds = service->kinds();
    if (!is_all) kinds.assign(1, TRY(service->kind(request.path_params.at("kind"))));
    std::vector<Exported> resources;
    for (const auto& kind : kinds) {
        const bool may_read = service->may_read(*kind, caller);
        if (is_all && (!may_read || kind->is_state || tenant_of(*kind, caller.tenant) != caller.tenant)) continue;
        if (!may_read) return kind_denial(request, *kind, kind->read);
        std::vector<Exported> listed = TRY(service->list(*kind, caller));
        std::ranges::move(listed, std::back_inserter(resources));
    }
    if (TRY(wants_yaml(request))) return yaml_response(kinds, resources);
    JsonWriter json;
    json.begin_object().key("resources").begin_array();
    for (const Exported& one : resources)
        json.raw(one.json);
    json.end_array().key("metadata").begin_array();
    for (const Exported& one : resources)
        write_metadata(json, one, service->may_write(*find_kind(kinds, one.kind), caller));
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> get_resource(const Service* service, const http::Request& request) {
    const auto kind = TRY(service->kind(request.path_params.at("kind")));
    if (!service->may_read(*kind, request.identity)) return kind_denial(request, *kind, kind->read);
    const Exported one = TRY(service->get(*kind, request.path_params.at("name"), request.identity));
    if (TRY(wants_yaml(request))) return yaml_response({kind}, {one});
    JsonWriter json;
    write_metadata(json.begin_object().key("resource").raw(one.json).key("metadata"), one,
                   service->may_write(*kind, request.identity));
    return http::json_response(json.end_object().take());
}

Result<http::Response> change_resource(const Service* service, const http::Request& request) {
    const auto kind = TRY(service->kind(request.path_params.at("kind")));
    const std::vector<Field> parameters = {{"dry_run", Type::boolean}, {"revision", Type::integer}};
    const JsonView options = TRY(query_options(parameters, request));
    const bool deletes = request.method == "DELETE";
    JsonView body;
    if (!deletes) body = TRY(object_body(request));
    FieldEdits identity = {{"kind", json_string(kind->name)},
                           {"name", json_string(request.path_params.at("name"))},
                           {"tenant", json_string(tenant_of(*kind, request.identity.tenant))}};
    for (const auto& [field, value] : identity)
        if (body.has(field) && body.get(field).dump() != json_view(value).dump())
            return make_error(Code::invalid, "{}: must be {}, as in the request, or be omitted", field, value);
    if (options.has("revision")) identity.emplace_back("revision", options.get("revision").dump());
    const ApplyRequest apply{.resources = {{with_fields(body, identity), "", deletes}},
                             .dry_run = options.bool_or("dry_run", false)};
    return apply_response(service->apply(apply, request.identity));
}

Result<http::Response> apply_resources(const Service* service, const http::Request& request) {
    const std::vector<Field> fields = {
        {.name = "resources", .type = Type::list, .required = true},
        {"set"},
        {"dry_run", Type::boolean},
        {"prune", Type::boolean},
        {"force", Type::boolean},
        {"confirm_prune", Type::boolean},
        {"incomplete_files", Type::strings},
    };
    if (!request.query.items().empty()) return make_error(Code::invalid, "options such as dry_run belong in the body");
    const JsonView given = TRY(object_body(request));
    const JsonView resources = given.get("resources");
    // The service validates the resources, so they are not copied here.
    const JsonView options = resources.is_array() ? with_fields(given, {{"resources", "[]"}}) : given;
    const JsonView body = TRY(checked_options(fields, options));
    ApplyRequest apply{.set = body.string_or("set", ""),
                       .dry_run = body.bool_or("dry_run", false),
                       .prune = body.bool_or("prune", false),
                       .force = body.bool_or("force", false),
                       .confirm_prune = body.bool_or("confirm_prune", false)};
    const JsonView incomplete = body.get("incomplete_files");
    for (size_t i = 0; i < incomplete.size(); ++i)
        apply.incomplete_files.emplace_back(incomplete.at(i).as_string().value_or(""));
    for (size_t i = 0; i < resources.size(); ++i) {
        const JsonView one = resources.at(i);
        apply.resources.push_back(one.has("resource") && !one.has("kind")
                                      ? Input{one.get("resource"), one.string_or("file", "")}
                                      : Input{one});
    }
    return apply_response(service->apply(apply, request.identity));
}

Result<http::Response> release_resource(const Service* service, const http::Request& request) {
    const JsonView body = TRY(object_body(request));
    const auto kind = TRY(service->kind(body.string_or("kind", "")));
    if (!service->may_write(*kind, request.identity)) return kind_denial(request, *kind, kind->write);
    TRY(service->release(*kind, body.string_or("name", ""), request.identity));
    return http::empty_response();
}

}  // namespace

void add_resource_routes(http::Router& router, const Service& service) {
    using http::Access;
    const http::RouteTable<const Service*> rows = {
        {"GET", "/api/v1/belfry/resources", Access::read, get_kinds},
        {"GET", "/api/v1/belfry/resources/schema", Access::read, get_resource_schema},
        {"POST", "/api/v1/belfry/resources/apply", "resources.write", apply_resources},
        {"POST", "/api/v1/belfry/resources/release", "resources.write", release_resource},
        {"GET", "/api/v1/belfry/resources/:kind", Access::read, list_resources},
        {"GET", "/api/v1/belfry/resources/:kind/*name", Access::read, get_resource},
        {"PUT DELETE", "/api/v1/belfry/resources/:kind/*name", "resources.write", change_resource},
    };
    http::add_routes(router, &service, rows, {.plain_body = true});
}

}  // namespace belfry::resource
