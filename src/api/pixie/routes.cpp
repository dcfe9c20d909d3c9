// The HTTP routes for running and saving PxL scripts.
#include "api/pixie/pixie_api.h"
#include "api/pixie/schema_json.h"
#include "api/pixie/script_request.h"
#include "api/pixie/visibility.h"
#include "http/access.h"
#include "http/permission.h"
#include "http/roles.h"
#include "http/route_table.h"
#include "resource/field.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

constexpr std::string_view NDJSON = "application/x-ndjson";

Result<http::Response> post_script(const PxlParts& parts, const http::Request& request) {
    RunRequest run = TRY(parse_script_request(request.body, [&](std::string_view name) {
        return find_script(*parts.catalog.snapshot(), request.identity.tenant, name);
    }));
    const bool is_ndjson = request.header("accept").find(NDJSON) != std::string_view::npos;
    run.allows_streams = is_ndjson;
    http::Response response;
    response.set_header("Cache-Control", "no-store");
    if (is_ndjson) {
        response.content_type = NDJSON;
        response.set_header("X-Accel-Buffering", "no");  // nginx would hold back the rows of a stream
    }
    std::optional<pxl::SourcePosition> position;
    const Status ran =
        run_script(parts, request, run, is_ndjson ? ndjson_encoder() : json_encoder(), response, position);
    if (ran.ok()) return response;
    return position ? compile_error_response(ran.error(), *position) : http::error_response(ran.error());
}

void write_script_head(JsonWriter& json, const NamedScript& script) {
    json.field("name", script.name).field("title", script.title).field("description", script.description);
    json.field("saved", script.saved);
}

Result<http::Response> get_scripts(const PxlParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("scripts").begin_array();
    for (const NamedScript& script : list_scripts(*parts.catalog.snapshot(), request.identity.tenant)) {
        write_script_head(json.begin_object(), script);
        json.end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

/// A viewer can neither edit nor run a script that exports, and its endpoint can hold credentials.
bool is_script_masked(const NamedScript& script, const http::Identity& reader) {
    const bool is_viewer = reader.role == http::Role::read && std::ranges::count(reader.roles, http::VIEWER_ROLE) > 0;
    return is_viewer && script.saved && !http::may(reader, "pxl.export") &&
           script.text.find("otel.Endpoint") != std::string::npos;
}

Result<http::Response> script_response(const PxlParts& parts, const http::Identity& reader, std::string_view name) {
    NamedScript script = TRY(find_script(*parts.catalog.snapshot(), reader.tenant, name));
    if (is_script_masked(script, reader)) script.text = resource::SECRET_MASK;
    JsonWriter json;
    write_script_head(json.begin_object(), script);
    if (script.version) json.field("version", *script.version);
    json.field("script", script.text).key("vis").raw(script.vis);
    return http::json_response(json.end_object().take());
}

Result<std::string> name_parameter(const http::Request& request) {
    if (auto name = request.query.get("name")) return *std::move(name);
    return make_error(Code::invalid, "the parameter name is required");
}

Result<http::Response> get_script(const PxlParts& parts, const http::Request& request) {
    const std::string name = TRY(name_parameter(request));
    return script_response(parts, request.identity, name);
}

Result<http::Response> put_script(const PxlParts& parts, const http::Request& request) {
    const Result<JsonView> body = JsonView::parse(request.body);
    if (!body.ok() || !body->get("script").is_string())
        return make_error(Code::invalid, "the body must be a JSON object with the string \"script\"");
    const JsonView vis = body->get("vis");
    if (!vis.is_null() && !vis.is_object()) return make_error(Code::invalid, "\"vis\" must be an object");
    const std::string name = request.query.get("name").value_or(body->string_or("name", ""));
    TRY(save_script(parts.changes, request.identity, name, *body));
    return script_response(parts, request.identity, name);
}

Result<http::Response> delete_script(const PxlParts& parts, const http::Request& request) {
    const std::string name = TRY(name_parameter(request));
    TRY(remove_script(parts.changes, request.identity.tenant, name, request.identity.user));
    return http::empty_response();
}

Result<http::Response> get_schema(const PxlParts& parts, const http::Request& request) {
    return http::json_response(schema_json(environment_for(parts, request.identity)));
}

}  // namespace

void add_pxl_routes(http::Router& router, const PxlParts& parts) {
    // With `read`, a script waits in the query queue and runs on the node that received it.
    http::RouteTable<PxlParts> rows = {
        {"POST", "/api/v1/pxl", "pxl.run", post_script},
        {"GET", "/api/v1/pxl/scripts", "pxl.read", get_scripts},
        {"GET", "/api/v1/pxl/script", "pxl.read", get_script},
        {"PUT", "/api/v1/pxl/script", "pxl.write", put_script},
        {"DELETE", "/api/v1/pxl/script", "pxl.write", delete_script},
        {"GET", "/api/v1/pxl/schema", "pxl.read", get_schema},
    };
    http::add_routes(router, parts, rows, {.plain_body = true});
}

}  // namespace belfry::pixie
