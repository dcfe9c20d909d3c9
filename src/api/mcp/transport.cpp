#include "api/mcp/transport.h"

#include "base/json.h"
#include "base/rfc3339.h"
#include "base/time.h"

#include <algorithm>

namespace belfry::api::mcp {
namespace {

constexpr std::string_view STATELESS = "2026-07-28";
constexpr std::string_view VERSIONS[] = {STATELESS, "2025-11-25", "2025-06-18", "2025-03-26"};
constexpr std::string_view VERSION_KEY = "io.modelcontextprotocol/protocolVersion";
constexpr int64_t HOUR_S = 3'600;

// codes of JSON-RPC and of the protocol
constexpr int PARSE_ERROR = -32'700;
constexpr int INVALID_REQUEST = -32'600;
constexpr int NO_SUCH_METHOD = -32'601;
constexpr int INVALID_PARAMS = -32'602;
constexpr int UNSUPPORTED_VERSION = -32'022;

void write_tools(JsonWriter& json, std::span<const Tool> tools) {
    json.key("tools").begin_array();
    for (const Tool& tool : tools) {
        json.begin_object().field("name", tool.name).field("description", tool.description).key("inputSchema");
        json.begin_object().field("type", "object").key("properties").begin_object();
        for (const Argument& argument : tool.arguments)
            json.key(argument.name)
                .begin_object()
                .field("type", "string")
                .field("description", argument.description)
                .end_object();
        json.end_object().key("required").begin_array();
        for (const Argument& argument : tool.arguments)
            if (argument.required) json.string(argument.name);
        json.end_array().end_object().key("annotations").begin_object();
        json.field("readOnlyHint", true).field("destructiveHint", false).field("openWorldHint", false).end_object();
        json.end_object();
    }
    json.end_array();
}

Result<int64_t> seconds_of(const http::Params& given, std::string_view name, int64_t now_ms, int64_t fallback) {
    const std::optional<std::string> text = given.get(name);
    if (!text) return fallback;
    if (const auto exact_ms = parse_rfc3339_ms(*text)) return *exact_ms / 1'000;
    const Result<int64_t> ms = read_time_ms(*text, {.now_ms = now_ms, .is_end = name == END.param});
    if (!ms.ok())
        return make_error(Code::invalid, "{} is not an RFC 3339 timestamp or a time such as now-1h: {}", name, *text);
    return *ms / 1'000;
}

Result<std::string> call_tool(const Tool& tool, const JsonView& arguments) {
    http::Params given;
    for (const Argument& argument : tool.arguments) {
        const JsonView json = arguments.get(argument.name);
        const std::string value = json.is_number() ? json.dump() : json.as_string().value_or("");
        if (value.empty() && argument.required) return make_error(Code::invalid, "{} is missing", argument.name);
        if (!value.empty()) given.add(std::string(argument.param), value);
    }
    return tool.run(std::move(given));
}

/// Without this warning, an assistant would take an unfiltered result for a filtered one. Unknown arguments are no
/// error, because some clients add their own to every call.
void write_ignored_arguments(JsonWriter& json, const Tool& tool, const JsonView& arguments) {
    std::string ignored;
    for (const std::string& name : arguments.keys()) {
        const JsonView value = arguments.get(name);
        const bool is_known =
            std::ranges::any_of(tool.arguments, [&](const Argument& one) { return one.name == name; });
        if (value.is_null() || (is_known && (value.is_number() || value.as_string().has_value()))) continue;
        ignored += fmt::format(" {} ({})", name, is_known ? "not a string" : "unknown");
    }
    if (ignored.empty()) return;
    json.begin_object().field("type", "text").field("text", "Warning: ignored arguments:" + ignored).end_object();
}

http::Response failure(const std::string& id, int status, int code, std::string_view message) {
    JsonWriter json;
    json.begin_object().field("jsonrpc", "2.0").key("id").raw(id).key("error").begin_object();
    json.field("code", code).field("message", message);
    if (code == UNSUPPORTED_VERSION) {
        json.key("data").begin_object().key("supported").begin_array();
        for (const std::string_view version : VERSIONS)
            json.string(version);
        json.end_array().end_object();
    }
    json.end_object().end_object();
    http::Response out = http::json_response(json.take());
    out.status = status;
    return out;
}

void write_server(JsonWriter& json) {
    json.begin_object().field("name", "belfry").field("version", "1").end_object();
}

/// An answer that the client may keep for a while: that is said since the revision without a handshake.
void write_lifetime(JsonWriter& json) {
    constexpr int64_t LIFETIME_MS = 3'600'000;
    json.field("ttlMs", LIFETIME_MS).field("cacheScope", "public");
}

}  // namespace

Result<Seconds> resolve_range(http::Params& given, int64_t now_ms, int64_t per_second) {
    const int64_t end_s = TRY(seconds_of(given, END.param, now_ms, now_ms / 1'000));
    const int64_t start_s = TRY(seconds_of(given, START.param, now_ms, end_s - std::min(end_s, HOUR_S)));
    http::Params out;
    for (const auto& [name, value] : given.items())
        if (name != START.param && name != END.param) out.add(name, value);
    out.add("start", std::to_string(start_s * per_second));
    out.add("end", std::to_string(end_s * per_second));
    given = std::move(out);
    return Seconds{start_s, end_s};
}

http::Response respond(std::span<const Tool> tools, const http::Request& request) {
    const auto message = JsonView::parse(request.body);
    if (!message) return failure("null", 400, PARSE_ERROR, message.error().message);
    const std::string method = message->string_or("method", "");
    if (!message->is_object() || method.empty())
        return failure("null", 400, INVALID_REQUEST, "expected a single JSON-RPC request");
    if (!message->has("id")) return http::empty_response(202);  // a notification
    const std::string id = message->get("id").dump();
    const JsonView params = message->get("params");
    const std::string version = params.get("_meta").string_or(VERSION_KEY, "");
    const bool stateless = !version.empty();
    if (stateless && version != STATELESS) return failure(id, 400, UNSUPPORTED_VERSION, "Unsupported protocol version");

    JsonWriter json;
    json.begin_object().field("jsonrpc", "2.0").key("id").raw(id).key("result").begin_object();
    if (stateless) json.field("resultType", "complete");
    if (method == "initialize") {
        const std::string wanted = params.string_or("protocolVersion", "");
        const bool known = std::find(std::begin(VERSIONS) + 1, std::end(VERSIONS), wanted) != std::end(VERSIONS);
        json.field("protocolVersion", known ? std::string_view(wanted) : VERSIONS[1]);
        json.key("capabilities").begin_object().key("tools").begin_object().end_object().end_object();
        json.key("serverInfo");
        write_server(json);
    } else if (method == "server/discover") {
        json.key("supportedVersions").begin_array().string(STATELESS).end_array();
        json.key("capabilities").begin_object().key("tools").begin_object().end_object().end_object();
        write_lifetime(json);
        json.key("_meta").begin_object().key("io.modelcontextprotocol/serverInfo");
        write_server(json);
        json.end_object();
    } else if (method == "tools/list") {
        write_tools(json, tools);
        if (stateless) write_lifetime(json);
    } else if (method == "tools/call") {
        const std::string name = params.string_or("name", "");
        const auto tool = std::find_if(tools.begin(), tools.end(), [&](const Tool& t) { return t.name == name; });
        if (tool == tools.end()) return failure(id, 200, INVALID_PARAMS, "unknown tool " + name);
        const auto found = call_tool(*tool, params.get("arguments"));
        json.key("content").begin_array().begin_object().field("type", "text");
        json.field("text", found ? *found : found.error().message).end_object();
        write_ignored_arguments(json, *tool, params.get("arguments"));
        json.end_array().field("isError", !found.ok());
    } else if (method != "ping") {
        return failure(id, stateless ? 404 : 200, NO_SUCH_METHOD, "unknown method " + method);
    }
    json.end_object().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::api::mcp
