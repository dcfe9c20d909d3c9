#include "api/dependencies.h"

#include "api/query_context.h"
#include "base/number.h"
#include "model/span_text.h"
#include "query/promql/engine.h"

namespace belfry::api {
namespace {

using Found = std::map<std::pair<std::string, std::string>, Dependency>;

Result<Found> counted(const TraceApiParts& parts, RangeNs range, query::Context& context) {
    constexpr int64_t MS_NS = 1'000'000;
    const int64_t to_ms = std::min((range.to_ns - 1) / MS_NS, parts.clock.now_ms());
    const int64_t length_ms = to_ms - std::max<int64_t>(range.from_ns / MS_NS, 0);
    Found out;
    if (parts.metrics == nullptr || length_ms <= 0) return out;
    for (const auto& [metric, count] :
         {std::pair<std::string_view, uint64_t Dependency::*>{"request_total", &Dependency::calls},
          {"request_failed_total", &Dependency::errors}}) {
        // Anchored: the difference of the counts at both ends. Users send no spans, so they are no service.
        const std::string text = fmt::format(
            "sum by (client, server) (increase(traces_service_graph_{}{{client!=\"user\"}}[{}ms] anchored))", metric,
            length_ms);
        const promql::QueryResult sums = TRY(parts.metrics->run_instant(text, to_ms, {}, context));
        for (const query::ResultSeries& series : sums.series) {
            const std::string client(series.labels.get("client"));
            const std::string server(series.labels.get("server"));
            const double value = series.samples.values.at(0);
            if (!client.empty() && !server.empty() && value >= 0.5)
                out[{client, server}].*count = static_cast<uint64_t>(std::llround(value));
        }
    }
    return out;
}

Result<Found> read(const TraceApiParts& parts, RangeNs range, query::Context& context) {
    Found found;
    const query::TraceScan scan{range.from_ns, range.to_ns, {}};
    TRY(parts.source.scan(context, scan, [&](const model::SpanBatch& trace) {
        const traceql::TraceTree tree(trace);
        for (uint32_t i = 0; i < trace.spans.size(); ++i) {
            if (tree.parent(i) == traceql::TraceTree::NONE) continue;
            const model::Span& span = trace.spans[i];
            const model::Span& caller = trace.spans[tree.parent(i)];
            const std::string_view parent = service_of(trace, caller);
            const std::string_view child = service_of(trace, span);
            if (parent == child || parent.empty() || child.empty()) continue;
            Dependency& one = found[{std::string(parent), std::string(child)}];
            ++one.calls;
            const bool caller_failed =
                caller.kind == model::SpanKind::client && caller.status == model::SpanStatus::error;
            if (caller_failed || span.status == model::SpanStatus::error) ++one.errors;
        }
        return true;
    }));
    return found;
}

}  // namespace

Result<std::vector<Dependency>> dependencies(const TraceApiParts& parts, const http::Request& request, RangeNs range) {
    query::Context context = query_context(request, parts.limits, parts.clock);
    Found found = TRY(counted(parts, range, context));
    if (found.empty()) found = TRY(read(parts, range, context));
    std::vector<Dependency> out;
    for (auto& [names, one] : found) {
        one.parent = names.first;
        one.child = names.second;
        out.push_back(std::move(one));
    }
    return out;
}

Result<RangeNs> lookback_params(const TraceApiParts& parts, const http::Request& request) {
    constexpr int64_t DAY_MS = 86'400'000;
    int64_t end_ms = parts.clock.now_ms();
    int64_t lookback_ms = DAY_MS;
    for (const auto& [name, value] :
         {std::pair<std::string_view, int64_t*>{"endTs", &end_ms}, {"lookback", &lookback_ms}}) {
        const std::string text = request.param(name).value_or("");
        if (text.empty()) continue;
        const auto number = parse_int(text);
        if (!number || *number < 0) return make_error(Code::invalid, "{} must be in milliseconds, not {}", name, text);
        *value = *number;
    }
    return RangeNs{ns_of(end_ms - std::min(end_ms, lookback_ms)), ns_of(end_ms + 1)};
}

}  // namespace belfry::api
