#include "api/query_warnings.h"

#include "base/json.h"
#include "base/warnings.h"
#include "codec/protobuf.h"

// Warnings are rare, so they are inserted into the finished body, and no handler has to know about them.

namespace belfry::api {
namespace {

using Texts = std::vector<std::string>;

std::string json_list(const Texts& warnings) {
    JsonWriter json;
    json.begin_array();
    for (const std::string& warning : warnings)
        json.string(warning);
    json.end_array();
    return json.take();
}

std::string json_string(std::string_view text) {
    JsonWriter json;
    json.string(text);
    return json.take();
}

void add_field(std::string& object, std::string_view name, std::string_view json) {
    object.insert(object.size() - 1, fmt::format("{}\"{}\":{}", object.size() > 2 ? "," : "", name, json));
}

// Prometheus, Loki and Belfry's own API.
void put_in_warnings(const Texts& warnings, std::string& body) {
    constexpr std::string_view FIELD = R"("warnings":[)";
    const std::string list = json_list(warnings);
    const Result<JsonView> parsed = JsonView::parse(body);
    const size_t field = parsed && parsed->has("warnings") ? body.rfind(FIELD) : std::string::npos;
    if (field == std::string::npos) return add_field(body, "warnings", list);
    const size_t first = field + FIELD.size();
    body.insert(first, list.substr(1, list.size() - 2) + (body[first] == ']' ? "" : ","));
}

// Jaeger's UI shows the warnings of a trace. Without a trace there is only `errors`.
void put_in_jaeger(const Texts& warnings, std::string_view message, std::string& body) {
    constexpr std::string_view END_OF_TRACE = R"(},"warnings":null})";
    const std::string with_warnings = fmt::format(R"(}},"warnings":{}}})", json_list(warnings));
    std::string out;
    size_t copied = 0;
    for (size_t at = body.find(END_OF_TRACE); at != std::string::npos; at = body.find(END_OF_TRACE, copied)) {
        out.append(body, copied, at - copied).append(with_warnings);
        copied = at + END_OF_TRACE.size();
    }
    if (copied > 0)
        body = out + body.substr(copied);
    else
        body.replace(body.rfind("null"), 4, fmt::format(R"([{{"code":500,"msg":{}}}])", json_string(message)));
}

// Tempo's clients reject unknown fields, and only some responses have `status` and `message`.
void put_in_tempo(std::string_view message, http::Response& response) {
    if (response.content_type == "application/protobuf") {
        codec::ProtoWriter fields(response.body);
        fields.varint(3, 1);  // PARTIAL
        fields.bytes(4, message);
    } else if (response.body.ends_with('}')) {
        if (!response.body.ends_with(R"("status":"PARTIAL"})")) add_field(response.body, "status", R"("PARTIAL")");
        add_field(response.body, "message", json_string(message));
    }
}

// The spellings that Thanos accepts.
bool wants_partial_response(const http::Request& request) {
    constexpr std::array<std::string_view, 6> ENABLED = {"1", "t", "T", "true", "True", "TRUE"};
    return std::ranges::count(ENABLED, request.param("partial_response").value_or("")) > 0;
}

std::string joined(const Texts& warnings) {
    std::string message;
    for (const std::string& warning : warnings)
        message += (message.empty() ? "" : "; ") + warning;
    return message;
}

}  // namespace

void put_warning_header(const Texts& warnings, http::Response& response) {
    response.headers.emplace_back("Warning", "199 belfry " + json_string(joined(warnings)));
}

void put_warnings(std::string_view pattern, const Texts& warnings, http::Response& response) {
    put_warnings(http::Route{.pattern = std::string(pattern)}, warnings, response);
}

void put_warnings(const http::Route& route, const Texts& warnings, http::Response& response) {
    if (warnings.empty()) return;
    put_warning_header(warnings, response);
    const std::string message = joined(warnings);
    if (response.status != 200 || response.more) return;
    if (route.options.warnings == http::WarningField::tempo_status) return put_in_tempo(message, response);
    std::string& body = response.body;
    if (!response.content_type.starts_with("application/json") || !body.starts_with('{') || !body.ends_with('}'))
        return;
    if (body.ends_with(R"("errors":null})"))
        put_in_jaeger(warnings, message, body);
    else if (body.starts_with(R"({"status":"success")") || route.is_native() ||
             route.options.warnings == http::WarningField::always)
        put_in_warnings(warnings, body);
}

void add_query_warnings(http::Router& router) {
    router.wrap_handlers([](const http::Route& route) -> http::Handler {
        if (route.access != http::Access::read) return route.handler;
        return [handler = route.handler, &route](const http::Request& request) {
            http::Request collecting = request;
            collecting.warnings = std::make_shared<Warnings>(wants_partial_response(request));
            http::Response response = handler(collecting);
            put_warnings(route, collecting.warnings->finish(), response);
            return response;
        };
    });
}

}  // namespace belfry::api
