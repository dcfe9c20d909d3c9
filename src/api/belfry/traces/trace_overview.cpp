#include "api/belfry/traces/trace_list.h"
#include "api/query_context.h"
#include "base/number.h"
#include "model/span_text.h"
#include "query/traceql/parser.h"

#include <cmath>
#include <map>

namespace belfry::api {
namespace {

constexpr uint32_t COLUMNS_DEFAULT = 120;
constexpr uint32_t COLUMNS_MAX = 1'000;
constexpr int ROWS_PER_DECADE = 8;  // a row is a third longer than the one below it

/// Row 0 is 1 µs and all below.
uint32_t row_of(int64_t duration_ns) {
    constexpr double NS_PER_US = 1'000;
    const double us = std::max(1.0, static_cast<double>(duration_ns) / NS_PER_US);
    return static_cast<uint32_t>(std::log10(us) * ROWS_PER_DECADE + 1e-9);
}

struct Cell {
    uint64_t count = 0;
    uint64_t errors = 0;
    int64_t longest_ns = -1;
    model::TraceId example{};  // the longest, and of those with an error if there are any
    bool example_failed = false;
};

class Overview {
  public:
    Overview(RangeNs range, uint32_t columns)
        : range_(range), column_ns_(std::max<int64_t>(1, width(range, columns))) {}

    struct Counted {
        int64_t start_ns = 0;
        int64_t duration_ns = 0;
        bool failed = false;
    };
    void add(const Counted& counted, const model::TraceId& id) {
        const int64_t at = std::clamp(counted.start_ns, range_.from_ns, range_.to_ns - 1) - range_.from_ns;
        Cell& cell = cells_[{static_cast<uint32_t>(at / column_ns_), row_of(counted.duration_ns)}];
        ++cell.count;
        cell.errors += counted.failed ? 1 : 0;
        ++count_;
        errors_ += counted.failed ? 1 : 0;
        if (std::pair(counted.failed, counted.duration_ns) <= std::pair(cell.example_failed, cell.longest_ns)) return;
        cell.longest_ns = counted.duration_ns;
        cell.example_failed = counted.failed;
        cell.example = id;
    }
    [[nodiscard]] std::string to_json(int64_t complete_from_ns) const {
        constexpr double NS_PER_MS = 1e6;
        JsonWriter json;
        json.begin_object()
            .field("from_ms", static_cast<double>(range_.from_ns) / NS_PER_MS)
            .field("column_ms", static_cast<double>(column_ns_) / NS_PER_MS)
            .field("rows_per_decade", ROWS_PER_DECADE)
            .field("complete_from_ms", static_cast<double>(complete_from_ns) / NS_PER_MS)
            .field("count", count_)
            .field("errors", errors_)
            .key("cells")
            .begin_array();
        for (const auto& [place, cell] : cells_)
            json.begin_array()
                .unsigned_integer(place.first)
                .unsigned_integer(place.second)
                .unsigned_integer(cell.count)
                .unsigned_integer(cell.errors)
                .string(model::hex_of(cell.example))
                .end_array();
        json.end_array().end_object();
        return json.take();
    }

  private:
    static int64_t width(RangeNs range, uint32_t columns) {
        return (range.to_ns - range.from_ns + columns - 1) / columns;
    }

    const RangeNs range_;
    const int64_t column_ns_;
    std::map<std::pair<uint32_t, uint32_t>, Cell> cells_;  // by column and row
    uint64_t count_ = 0;
    uint64_t errors_ = 0;
};

void add_spans(Overview& overview, const traceql::Match& match) {
    const model::SpanBatch& trace = match.trace.batch();
    traceql::SpanSet matched;
    for (const traceql::SetOfSpans& set : match.sets)
        matched = traceql::unite(matched, set.spans);
    for (const uint32_t index : matched) {
        const model::Span& span = trace.spans[index];
        overview.add({span.start_ns, duration_ns_of(span), span.status == model::SpanStatus::error}, span.trace_id);
    }
}

void add_trace(Overview& overview, const traceql::Match& match) {
    const std::vector<model::Span>& spans = match.trace.batch().spans;
    const bool failed = std::any_of(spans.begin(), spans.end(),
                                    [](const model::Span& span) { return span.status == model::SpanStatus::error; });
    overview.add({match.trace.start_ns(), match.trace.duration_ns(), failed}, spans[0].trace_id);
}

Result<uint32_t> columns_param(const http::Request& request) {
    const std::string text = request.param("columns").value_or("");
    if (text.empty()) return COLUMNS_DEFAULT;
    const auto value = parse_uint(text);
    if (!value || *value == 0 || *value > COLUMNS_MAX)
        return make_error(Code::invalid, "columns must be from 1 to {}, not {}", COLUMNS_MAX, text);
    return static_cast<uint32_t>(*value);
}

}  // namespace

Result<bool> of_spans_param(const http::Request& request) {
    const std::string of = request.param("of").value_or("traces");
    if (of != "traces" && of != "spans")
        return make_error(Code::invalid, "parameter 'of' must be traces or spans, not {}", of);
    return of == "spans";
}

Result<http::Response> trace_overview(const TraceApiParts& parts, const http::Request& request) {
    const std::string text = request.param("q").value_or("");
    const traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    const bool of_spans = TRY(of_spans_param(request));
    if (!request.param("start") || !request.param("end"))
        return make_error(Code::invalid, "an overview requires start and end");
    const RangeNs range = TRY(range_ns_params(request));
    int64_t length_ns = 0;
    if (range.to_ns <= range.from_ns || __builtin_sub_overflow(range.to_ns, range.from_ns, &length_ns) ||
        length_ns > INT64_MAX - COLUMNS_MAX)
        return make_error(Code::invalid, "end must be after start, and the range must not span centuries");
    Overview overview(range, TRY(columns_param(request)));
    query::Context context = query_context(request, parts.limits, parts.clock);
    int64_t complete_from_ns = range.from_ns;
    const model::SpanNeeds times{.ids = false, .events = false, .keys = std::vector<std::string>()};
    TRY(traceql::search(parts.source, query, {range.from_ns, range.to_ns, times}, context,
                        [&](const traceql::Match& match) {
                            of_spans ? add_spans(overview, match) : add_trace(overview, match);
                            if (context.elapsed_ms() < COUNTING_MS) return true;
                            complete_from_ns = std::clamp(match.trace.start_ns(), range.from_ns, range.to_ns);
                            return false;
                        }));
    return http::json_response(overview.to_json(complete_from_ns));
}

}  // namespace belfry::api
