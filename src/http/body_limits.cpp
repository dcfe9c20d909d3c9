#include "http/body_limits.h"

#include "base/request_budget.h"
#include "http/stats.h"

#include <algorithm>
#include <optional>

namespace belfry::http {
namespace {

constexpr uint64_t SIGN_IN_BODY_BYTES = 64 << 10;
constexpr uint64_t DEFINITION_BODY_BYTES = 1 << 20;
constexpr uint64_t DOCUMENT_BODY_BYTES = 4 << 20;  // holds a query or file of 1 MiB, however it is escaped
constexpr uint64_t BULK_BODY_BYTES = UINT64_MAX;   // http.body_bytes_max and http.decoded_bytes_max

constexpr BodyLimitRule BODY_LIMIT_RULES[] = {
    {"resources.write", BULK_BODY_BYTES},
    {"monitors.ping", BULK_BODY_BYTES},   // jobs attach their output, and the ping must count
    {"/api/transform", BULK_BODY_BYTES},  // a trace file that Jaeger's UI uploads
    {"/jaeger/api/transform", BULK_BODY_BYTES},
    {"notifications.write", DOCUMENT_BODY_BYTES},
    {"pxl.write", DOCUMENT_BODY_BYTES},
    {"rules.write", DOCUMENT_BODY_BYTES},
    {"scrape.write", DOCUMENT_BODY_BYTES},
    {"telemetry.delete", DOCUMENT_BODY_BYTES},
    {"/api/v1/belfry/demo/inbox", DEFINITION_BODY_BYTES},
    {"/api/v1/belfry/events", DOCUMENT_BODY_BYTES},
};

uint64_t default_body_bytes(Access access) {
    switch (access) {
        case Access::open: return SIGN_IN_BODY_BYTES;
        case Access::ingest: return BULK_BODY_BYTES;
        case Access::read: return DOCUMENT_BODY_BYTES;
        case Access::edit:
        case Access::change: break;
    }
    return DEFINITION_BODY_BYTES;
}

bool has_input_to_decode(const Request& request) {
    return !request.body.empty() || request.param("query") || request.param("match[]");
}

}  // namespace

BodyLimit body_limit_of(const Route& route, const HttpConfig& config, std::span<const BodyLimitRule> configured) {
    uint64_t bytes = default_body_bytes(route.access);
    const auto applies = [&route](const BodyLimitRule& rule) {
        return rule.routes == route.access.action().name || route.pattern.starts_with(rule.routes);
    };
    for (const BodyLimitRule& rule : BODY_LIMIT_RULES)
        if (applies(rule)) bytes = rule.bytes_max;
    for (const BodyLimitRule& rule : configured)
        if (applies(rule)) bytes = std::max(bytes, rule.bytes_max);
    return {.sent_bytes = std::max(std::min(bytes, config.body_bytes_max), route.options.body_bytes_max),
            .decoded_bytes = std::min(std::max(bytes, route.options.body_bytes_max), config.decoded_bytes_max)};
}

Handler metered_handler(const Route& route) {
    return [handler = route.handler, is_grpc = route.options.grpc](const Request& request) {
        if (!has_input_to_decode(request)) return handler(request);
        const RequestMeter meter(request.body.size());
        Response response = handler(request);
        const std::optional<Error> error = request_memory_error();
        if (!error) return response;
        stop_request_meter();
        refused_total.at({"memory"}).add();
        Response rejection = error_response(*error);
        // The handler's own response has its protocol's format.
        return !is_grpc && response.status == rejection.status ? response : rejection;
    };
}

}  // namespace belfry::http
