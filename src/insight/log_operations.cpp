#include "insight/log_operations.h"

#include "base/hash.h"
#include "insight/trace_requests.h"
#include "insight/trace_sample.h"
#include "model/span_text.h"

namespace belfry::insight {

std::map<model::EntityRef, LoggedOperations> read_logged_operations(const CollectorInput& input,
                                                                    query::Context& context,
                                                                    std::vector<Omission>& omissions) {
    constexpr uint64_t SPANS_PER_WINDOW = 40'000;
    std::map<model::EntityRef, LoggedOperations> out;
    bool is_complete = true;
    TraceRequests splitter(input.entities.graph);
    for (const size_t window : {LOG_BASELINE, LOG_INCIDENT}) {
        const PeriodNs period =
            window == LOG_BASELINE ? baseline_period(input.windows) : incident_period(input.windows);
        const auto add = [&](const model::SpanBatch& trace) {
            splitter.split(trace);
            const uint64_t id = hash64(model::hex_of(trace.spans.front().trace_id));
            for (const TraceRequest& request : splitter.requests())
                if (!request.failed && period.contains(request.span->start_ns) && period.contains(request.span->end_ns))
                    out[request.service->ref][request.name->label()][window].push_back(
                        {.time_ns = request.span->end_ns, .request = id, .has_trace_id = true});
        };
        const auto read =
            read_trace_sample(input.sources.traces, context,
                              {period, trace_slices(period), SPANS_PER_WINDOW, TraceRequests::needs()}, add);
        is_complete = is_complete && read.ok() && read->gaps.empty();
    }
    if (!is_complete) omissions.push_back({"logs", "Only some traces were checked for missing log lines"});
    return out;
}

}  // namespace belfry::insight
