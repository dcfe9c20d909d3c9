#include "insight/trace_sample.h"

namespace belfry::insight {
namespace {

/// Sources order traces by the start of their last span.
int64_t last_start_before(const model::SpanBatch& trace, int64_t end_ns) {
    int64_t out = INT64_MIN;
    for (const model::Span& span : trace.spans)
        if (span.start_ns < end_ns) out = std::max(out, span.start_ns);
    return out;
}

}  // namespace

std::vector<PeriodNs> trace_slices(PeriodNs window) {
    std::vector<PeriodNs> out;
    int64_t from_ns = window.from_ns;
    for (const double end : {0.137, 0.311, 0.463, 0.659, 0.821}) {
        const int64_t to_ns = window.from_ns + static_cast<int64_t>(end * static_cast<double>(window.length_ns()));
        out.push_back({std::exchange(from_ns, to_ns), to_ns});
    }
    out.push_back({from_ns, window.to_ns});
    return out;
}

model::SpanCondition service_condition(std::string_view service) {
    return {.field = model::SpanField::service, .value = {.kind = model::ValueKind::text, .text = service}};
}

Result<TraceCoverage> read_trace_sample(const query::TraceSource& source,
                                        query::Context& context,
                                        const TraceSample& sample,
                                        const query::TraceSource::Visit& visit) {
    int64_t total_ns = 0;
    for (const PeriodNs slice : sample.slices)
        total_ns += slice.length_ns();
    const double spans_per_ns =
        Proportion{static_cast<double>(sample.spans_max), static_cast<double>(total_ns)}.value();
    TraceCoverage out;
    double quota = 0;  // what a slice leaves over goes to the next
    for (const PeriodNs slice : sample.slices) {
        quota = std::max(0.0, quota) + spans_per_ns * static_cast<double>(slice.length_ns());
        int64_t read_from_ns = slice.from_ns;
        const model::TraceScan scan{slice.from_ns, slice.to_ns, sample.conditions, sample.needs};
        TRY(source.scan(context, scan, [&](const model::SpanBatch& trace) {
            const int64_t time_ns = std::max(sample.window.from_ns, last_start_before(trace, sample.window.to_ns));
            if (!slice.contains(time_ns)) return true;
            visit(trace);
            quota -= static_cast<double>(trace.spans.size());
            if (quota <= 0) read_from_ns = time_ns;
            return quota > 0;
        }));
        out.read_ns += slice.to_ns - read_from_ns;
        if (read_from_ns > slice.from_ns) out.gaps.push_back({slice.from_ns, read_from_ns});
    }
    return out;
}

}  // namespace belfry::insight
