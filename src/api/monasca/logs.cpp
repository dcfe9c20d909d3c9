#include "api/monasca/logs.h"

#include "api/monasca/monasca_api.h"
#include "api/monasca/page.h"
#include "api/monasca/params.h"
#include "api/query_context.h"
#include "codec/alarm_record.h"

namespace belfry::api::monasca {
namespace {

constexpr size_t LINES_DEFAULT = 10;
constexpr int64_t MS_NS = 1'000'000;

struct Line {
    int64_t time_ns = 0;
    std::string message;
    model::Dimensions dimensions;
};

void write_line(JsonWriter& json, const Line& line) {
    json.begin_object().field("timestamp", iso_ms(line.time_ns / MS_NS)).field("message", line.message);
    json.key("dimensions");
    codec::write_dimensions(json, line.dimensions);
    json.end_object();
}

/// Dimensions are the labels of the line's source.
Result<http::Response> lines(const LogParts& parts, const http::Request& request) {
    const DimensionFilter filter = TRY(dimension_param(request, "dimensions"));
    const auto start_ms = TRY(time_param(request, "start_time"));
    const auto end_ms = TRY(time_param(request, "end_time"));
    const size_t offset = TRY(row_offset_param(request));
    const size_t limit = request.query.has("limit") ? TRY(limit_param(request)) : LINES_DEFAULT;
    const std::vector<SortKey> order = TRY(sort_param(request, {"timestamp"}));
    const bool newest_first = !order.empty() && order[0].descending;
    model::Matchers streams = TRY(matchers_of("", filter));
    const query::LogScan scan{.from_ns = start_ms.value_or(0) * MS_NS,
                              .to_ns = (end_ms.value_or(parts.clock.now_ms()) + 1) * MS_NS,
                              .streams = std::move(streams),
                              .contained = {},
                              .contained_in_any_case = {}};
    if (scan.to_ns <= scan.from_ns) return make_error(Code::invalid, "start_time must be before end_time");
    query::Context context = query_context(request, parts.limits, parts.clock);
    std::vector<Line> found;
    size_t passed = 0;
    bool more = false;
    Status charged;
    TRY(parts.source.scan(context, scan, newest_first ? query::LogOrder::newest_first : query::LogOrder::oldest_first,
                          [&](const query::LogLine& line) {
                              if (passed++ < offset) return true;
                              more = found.size() == limit;
                              if (more) return false;
                              constexpr uint64_t COPIES = 3;  // the line, its JSON and the response
                              charged = context.charge_memory(
                                  COPIES * (sizeof(Line) + line.text.size() + line.stream.bytes().size()));
                              if (!charged.ok()) return false;
                              Line& next = found.emplace_back();
                              next.time_ns = line.time_ns;
                              next.message = line.text;
                              for (const model::Label& label : line.stream)
                                  next.dimensions.emplace_back(label.name, label.value);
                              return true;
                          }));
    TRY(std::move(charged));
    JsonWriter elements;
    elements.begin_array();
    for (const Line& line : found)
        write_line(elements, line);
    elements.end_array();
    const std::string text = elements.take();
    return list_response(request, more ? std::optional(std::to_string(offset + limit)) : std::nullopt,
                         std::string_view(text).substr(1, text.size() - 2));
}

}  // namespace

void add_log_routes(http::Router& router, const LogParts& parts) {
    const http::RouteTable<LogParts> rows = {
        {"GET", "/monasca/v2.0/logs", http::Access::read, lines},
        {"GET", "/monasca/v3.0/logs", http::Access::read, lines},
    };
    http::add_routes(router, parts, rows, STYLE);
}

}  // namespace belfry::api::monasca
