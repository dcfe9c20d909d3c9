#include "api/tempo/mcp.h"

#include "api/otlp_json.h"
#include "api/query_context.h"
#include "api/tempo/metrics.h"
#include "api/tempo/search.h"
#include "api/tempo/tag_values.h"
#include "api/tempo/tags.h"
#include "api/trace_memory.h"
#include "base/rfc3339.h"

namespace belfry::tempo {
namespace {

using api::TraceApiParts;
using Answer = Result<http::Response>;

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

constexpr std::string_view LANGUAGE =
    R"({ span.http.status_code >= 500 && resource.service.name = "shop" } finds traces with a span that matches every condition.
Attributes: span.a, resource.a, event.a, link.a, instrumentation.a; .a is the span's or its resource's.
Fields: name, kind, status (error, ok, unset), duration, statusMessage, rootName, rootServiceName, traceDuration, childCount.
Operators: = != < <= > >= =~ !~ && || ! and + - * / % ^; durations are 10ms, 1.5s, 2m; a = nil matches a missing attribute.
Spanset operators: {a} && {b}, {a} || {b}; {a} > {b} children, {a} >> {b} descendants, {a} ~ {b} siblings.
Pipeline stages after |: count() > 2, avg(duration) > 1s, min, max, sum; by(resource.service.name); select(span.http.url).
Metrics end with rate(), count_over_time(), min_over_time(duration), max_over_time, avg_over_time, sum_over_time,
quantile_over_time(duration, 0.5, 0.99), histogram_over_time(duration), each with by(span.http.route), | topk(5).
Example: { status = error } | rate() by(resource.service.name))";

Answer language(const TraceApiParts&, const http::Request&) {
    http::Response out;
    out.body = LANGUAGE;
    return out;
}

Answer whole_trace(const TraceApiParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("resourceSpans").begin_array();
    TRY(with_trace(parts, request, request.param("trace_id").value_or(""),
                   [&](const model::SpanBatch& trace, query::Budget& budget) {
                       return api::charge_serialization(budget, trace, [&] {
                           append_resource_spans(json, trace, api::OtlpJson::standard);
                           return json.text().size();
                       });
                   }));
    json.end_array().end_object();
    return http::json_response(json.take());
}

struct Argument {
    std::string_view name;
    std::string_view param;  // of the handler
    std::string_view description;
    bool required = false;
};
struct Tool {
    std::string_view name;
    std::string_view description;
    std::vector<Argument> arguments;
    Answer (*run)(const TraceApiParts& parts, const http::Request& request);
    bool in_range = false;  // of time; the last hour without start and end
};

const std::vector<Tool>& tools() {
    constexpr std::string_view QUERY = "query";
    constexpr std::string_view START = "Start time in RFC 3339 format. Default: one hour before the end.";
    constexpr std::string_view END = "End time in RFC 3339 format. Default: now.";
    static const std::vector<Tool> all = {
        {"traceql-search",
         "Find traces with a TraceQL query.",
         {{QUERY, "q", "A TraceQL query: { status = error }", true}, {"start", "start", START}, {"end", "end", END}},
         search,
         true},
        {"traceql-metrics-instant",
         "Run an instant TraceQL metrics query: one value per series over the whole range. Sufficient for most "
         "questions.",
         {{QUERY, "q", "{ status = error } | count_over_time()", true}, {"start", "start", START}, {"end", "end", END}},
         query_instant,
         true},
        {"traceql-metrics-range",
         "Run a TraceQL metrics range query: the values of each series over time.",
         {{QUERY, "q", "{} | rate() by(resource.service.name)", true}, {"start", "start", START}, {"end", "end", END}},
         query_range,
         true},
        {"get-trace",
         "Get all spans of a trace as OTLP JSON.",
         {{"trace_id", "trace_id", "The trace ID, in hex.", true}},
         whole_trace},
        {"get-attribute-names",
         "List the attributes and intrinsics available in queries.",
         {{"scope", "scope", "Filter by scope: span, resource, event, link, instrumentation or intrinsic."}},
         scoped_tags},
        {"get-attribute-values",
         "List the values of an attribute, most frequent first.",
         {{"name", "tag", "The attribute name with its scope, such as resource.service.name", true},
          {"filter-query", "q", "Only include spans that match this query, such as { status = error }"}},
         typed_tag_values},
        {"docs-traceql",
         "Get a one-page TraceQL syntax reference.",
         {{"name", "name", "basic, aggregates, structural or metrics; all return the same page."}},
         language},
    };
    return all;
}

void write_tools(JsonWriter& json) {
    json.key("tools").begin_array();
    for (const Tool& tool : tools()) {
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

/// Seconds since 1970, which all handlers take.
Result<int64_t> seconds_of(const http::Request& asked, std::string_view name, int64_t fallback) {
    const std::string text = asked.param(name).value_or("");
    if (text.empty()) return fallback;
    const auto ms = parse_rfc3339_ms(text);
    if (!ms) return make_error(Code::invalid, "{} is not an RFC 3339 timestamp: {}", name, text);
    return *ms / 1'000;
}

Result<std::string> run(const TraceApiParts& parts,
                        const http::Request& request,
                        const Tool& tool,
                        const JsonView& given) {
    http::Request asked = api::subrequest_of(request);
    for (const Argument& argument : tool.arguments) {
        const std::string value = given.string_or(argument.name, "");
        if (value.empty() && argument.required) return make_error(Code::invalid, "{} is missing", argument.name);
        if (argument.param == "tag") asked.path_params["tag"] = value;
        if (!value.empty()) asked.query.add(std::string(argument.param), value);
    }
    if (tool.in_range) {
        const int64_t end_s = TRY(seconds_of(asked, "end", parts.clock.now_ms() / 1'000));
        const int64_t start_s = TRY(seconds_of(asked, "start", end_s - std::min(end_s, HOUR_S)));
        http::Params params;
        params.add("q", asked.param("q").value_or(""));
        params.add("start", std::to_string(start_s));
        params.add("end", std::to_string(end_s));
        asked.query = std::move(params);
    }
    return TRY(tool.run(parts, asked)).body;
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

Answer mcp(const TraceApiParts& parts, const http::Request& request) {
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
        write_tools(json);
        if (stateless) write_lifetime(json);
    } else if (method == "tools/call") {
        const std::string name = params.string_or("name", "");
        const auto tool = std::find_if(tools().begin(), tools().end(), [&](const Tool& t) { return t.name == name; });
        if (tool == tools().end()) return failure(id, 200, INVALID_PARAMS, "unknown tool " + name);
        const auto found = run(parts, request, *tool, params.get("arguments"));
        json.key("content").begin_array().begin_object().field("type", "text");
        json.field("text", found ? *found : found.error().message).end_object().end_array();
        json.field("isError", !found.ok());
    } else if (method != "ping") {
        return failure(id, stateless ? 404 : 200, NO_SUCH_METHOD, "unknown method " + method);
    }
    json.end_object().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::tempo
