#include "api/belfry/traces/span_groups.h"

#include "api/query_context.h"
#include "base/json.h"
#include "http/route_table.h"
#include "model/span_text.h"
#include "query/span_groups.h"

namespace belfry::api {
namespace {

using query::SpanGrouping;

constexpr size_t LIMIT_DEFAULT = 100;
constexpr size_t LIMIT_MAX = 10'000;

struct List {
    std::string_view path;
    SpanGrouping by;
    std::array<std::string_view, query::GROUP_PARTS_MAX> parts;  // their names in the answer
    std::string_view detail;
};
constexpr List LISTS[] = {
    {"exceptions", SpanGrouping::exceptions, {"type", "message", ""}, "stacktrace"},
    {"databases", SpanGrouping::databases, {"system", "database", "query"}, ""},
    {"queues", SpanGrouping::queues, {"system", "queue", "does"}, ""},
    {"outside", SpanGrouping::outside, {"address", "", ""}, ""},
};

void write_group(JsonWriter& json, const List& list, const query::SpanGroup& group) {
    json.begin_object().field("service", group.service);
    const auto quantile = [&](double q) { return group.durations.quantile(q) / 1e6; };
    for (size_t i = 0; i < list.parts.size(); ++i)
        if (!list.parts[i].empty()) json.field(list.parts[i], group.parts[i]);
    json.field("count", group.count)
        .field("errors", group.errors)
        .field("total_ms", ms_of(group.total_ns))
        .field("p50_ms", quantile(0.5))
        .field("p95_ms", quantile(0.95))
        .field("p99_ms", quantile(0.99))
        .field("max_ms", ms_of(group.max_ns))
        .field("first_ms", ms_of(group.first_ns))
        .field("last_ms", ms_of(group.last_ns))
        .field("trace", group.trace_id == model::TraceId{} ? "" : model::hex_of(group.trace_id))
        .field("span", group.span_id == model::SpanId{} ? "" : model::hex_of(group.span_id));
    if (!list.detail.empty()) json.field(list.detail, group.detail);
    json.end_object();
}

Result<http::Response> answer(const TraceApiParts& parts, const List& list, const http::Request& request) {
    const RangeNs range = TRY(range_ns_params(request));
    const size_t limit = TRY(limit_up_to(request, LIMIT_DEFAULT, LIMIT_MAX));
    query::Context context = query_context(request, parts.limits, parts.clock);
    const std::vector<query::SpanGroup> groups =
        TRY(query::group_spans(parts.source,
                               {.by = list.by,
                                .service = request.param("service").value_or(""),
                                .from_ns = range.from_ns,
                                .to_ns = range.to_ns,
                                .environment = request.param("environment").value_or("")},
                               context, parts.logs));
    JsonWriter json;
    json.begin_object().key(list.path).begin_array();
    for (size_t i = 0; i < std::min(limit, groups.size()); ++i)
        write_group(json, list, groups[i]);
    json.end_array().field("more", groups.size() > limit).end_object();
    return http::json_response(json.take());
}

}  // namespace

void add_span_group_routes(http::Router& router, const TraceApiParts& parts) {
    http::RouteTable<TraceApiParts> rows;
    for (const List& list : LISTS)
        rows.push_back(
            {"GET",
             fmt::format("/api/v1/belfry/traces/{}", list.path),
             http::Access::read,
             [&list](const TraceApiParts& of, const http::Request& request) { return answer(of, list, request); },
             {.warnings = http::WarningField::always}});
    http::add_routes(router, parts, rows);
}

}  // namespace belfry::api
