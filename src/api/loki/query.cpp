#include "api/loki/handlers.h"
#include "api/loki/line_streams.h"
#include "api/loki/log_params.h"
#include "api/prometheus/render.h"
#include "api/query_context.h"
#include "base/json.h"
#include "base/number.h"
#include "query/logql/cached_series.h"
#include "query/logql/parser.h"
#include "query/logql/print.h"
#include "query/logql/search.h"
#include "query/logql/series.h"

namespace belfry::loki {
namespace {

constexpr uint64_t LINES_DEFAULT = 100;

/// What the answer says of its cost; clients show it.
void append_stats(std::string& out, const query::Budget& budget, uint64_t returned) {
    const double seconds = std::max<double>(static_cast<double>(budget.elapsed_ms()) / 1e3, 1e-3);
    const auto per_second = [seconds](uint64_t count) {
        return static_cast<uint64_t>(static_cast<double>(count) / seconds);
    };
    out += fmt::format(
        R"("stats":{{"summary":{{"bytesProcessedPerSecond":{},"linesProcessedPerSecond":{},"totalBytesProcessed":{},)"
        R"("totalLinesProcessed":{},"execTime":{:.6f},"queueTime":0,"subqueries":0,"totalEntriesReturned":{},"splits":0,)"
        R"("shards":0}}}})",
        per_second(budget.bytes_read()), per_second(budget.samples()), budget.bytes_read(), budget.samples(), seconds,
        returned);
}

Answer answer_lines(const LokiParts& parts, const http::Request& request, const logql::LineQuery& query) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    const uint64_t limit = TRY(limit_of(request, LINES_DEFAULT, LINES_MAX));
    const query::LogOrder order = TRY(order_of(request));
    const int64_t interval_ns = TRY(length_of(request, "interval"));
    const std::optional<uint64_t> skip = parse_uint(request.param("skip").value_or("0"));
    if (!skip) return make_error(Code::invalid, "skip must be a number of lines");
    const logql::LineRequest wanted{.from_ns = range.from_ns,
                                    .to_ns = range.to_ns,
                                    .limit = limit,
                                    .order = order,
                                    .interval_ns = interval_ns,
                                    .skip = *skip};
    const bool categorized = wants_categories(request);
    LineStreams streams(categorized);
    TRY(logql::keep_lines(parts.source, query, wanted, context,
                          [&](const logql::Entry& entry) { return RESPONSE_COPIES * streams.add(entry); }));
    std::string out = "{\"resultType\":\"streams\",";
    if (categorized) out += "\"encodingFlags\":[\"categorize-labels\"],";
    out += "\"result\":";
    streams.append(out);
    append_stats(out += ',', context, streams.lines());
    return success(out += '}');
}

/// Presents every line as `shift_ns` older. Queries are evaluated at whole milliseconds, so this evaluates them in between.
class ShiftedLogs final : public query::LogSource {
  public:
    ShiftedLogs(const query::LogSource& source, int64_t shift_ns) : source_(source), shift_ns_(shift_ns) {}

    Status scan(query::Context& context,
                const query::LogScan& lines,
                query::LogOrder order,
                const Visit& visit) const override {
        return source_.scan(context, shifted(lines), order, [&](query::LogLine line) {
            line.time_ns -= shift_ns_;
            return visit(line);
        });
    }
    Status measure(query::Context& context, const query::LogScan& lines, const VisitExtent& visit) const override {
        return source_.measure(context, shifted(lines), [&](model::LogExtent extent, const ReadColumns& read) {
            extent.begin_ns -= shift_ns_;
            extent.end_ns -= shift_ns_;
            return visit(extent, [&](model::LogColumns& out) -> Status {
                TRY(read(out));
                for (int64_t& time_ns : out.times_ns)
                    time_ns -= shift_ns_;
                return {};
            });
        });
    }
    Result<std::vector<model::Labels>> streams(query::Context& context, const query::LogScan& lines) const override {
        return source_.streams(context, shifted(lines));
    }
    Result<std::vector<query::LogVolume>> volumes(query::Context& context, const query::LogScan& lines) const override {
        return source_.volumes(context, shifted(lines));
    }

  private:
    [[nodiscard]] query::LogScan shifted(query::LogScan lines) const {
        lines.from_ns = std::min(lines.from_ns, INT64_MAX - shift_ns_) + shift_ns_;
        lines.to_ns = std::min(lines.to_ns, INT64_MAX - shift_ns_) + shift_ns_;
        return lines;
    }

    const query::LogSource& source_;
    const int64_t shift_ns_;
};

Answer answer_series(const LokiParts& parts,
                     const query::LogSource& source,
                     const http::Request& request,
                     const logql::Series& query,
                     const query::Grid& grid,
                     bool instant) {
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    query::Workspace space(context, parts.workers);
    logql::SeriesAnswer answer =
        TRY(logql::run_cached(source, query, request.param("query").value_or(""), {grid, instant}, space));
    promql::QueryResult result;
    result.time_ms = grid.start_ms;
    result.kind = instant ? promql::QueryResult::Kind::vector : promql::QueryResult::Kind::matrix;
    if (answer.number && instant) {
        result.kind = promql::QueryResult::Kind::scalar;
        result.scalar = *answer.number;
    } else if (answer.number) {
        query::ResultSeries& all = result.series.emplace_back();
        for (size_t i = 0; i < grid.count; ++i) {
            all.samples.times_ms.push_back(grid.at(i));
            all.samples.values.push_back(*answer.number);
        }
    } else {
        result.series = std::move(answer.series);
    }
    std::string out;
    api::append_result(out, result, 0);
    append_stats(out += ',', context, result.series.size());
    return success(out += '}');
}

}  // namespace

Answer query_range(const LokiParts& parts, const http::Request& request) {
    const logql::Query query = TRY(logql::parse(request.param("query").value_or("")));
    if (query.lines()) return answer_lines(parts, request, *query.lines());
    const RangeNs range = TRY(range_of(request, parts.clock));
    return answer_series(parts, parts.source, request, *query.series(), TRY(grid_of(request, range)), false);
}

Answer query_instant(const LokiParts& parts, const http::Request& request) {
    const logql::Query query = TRY(logql::parse(request.param("query").value_or("")));
    if (query.lines())
        return make_error(Code::invalid,
                          "log queries are not supported as an instant query type, please change your query to a range "
                          "query type");
    constexpr int64_t MS_NS = 1'000'000;
    const std::string text = request.param("time").value_or("");
    // the current time is rounded up, to include the lines that have just arrived
    const int64_t time_ns =
        text.empty() ? (parts.clock.now_ns() + MS_NS - 1) / MS_NS * MS_NS : TRY(parse_time_ns(text));
    const ShiftedLogs shifted(parts.source, time_ns % MS_NS);
    const query::LogSource& source = time_ns % MS_NS > 0 ? shifted : parts.source;
    return answer_series(parts, source, request, *query.series(), {.start_ms = time_ns / MS_NS}, true);
}

Answer format_query(const LokiParts& /*parts*/, const http::Request& request) {
    JsonWriter json;
    json.string(logql::print(TRY(logql::parse(request.param("query").value_or("")))));
    return success(json.text());
}

}  // namespace belfry::loki
