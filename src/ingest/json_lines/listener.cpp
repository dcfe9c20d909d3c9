#include "ingest/json_lines/listener.h"

#include "http/route_table.h"
#include "ingest/dry_run.h"
#include "ingest/extra_labels.h"
#include "ingest/json_lines/map.h"

namespace belfry::ingest::json_lines {
namespace {

struct Handler {
    Clock& clock;
    MetricSink sink;
    ReceiverStats& stats;
    MetricConfig limits;

    http::Response take(const http::Request& request) const {
        Result<ExtraLabels> extra_labels = extra_labels_of(request);
        if (!extra_labels.ok()) return refuse_write(extra_labels.error(), "parameter", stats);
        LineMapper mapper(request.body, *std::move(extra_labels), request.block.lines_before);
        const auto fill = [&mapper](WireBatch& batch) { return mapper.fill(batch, TEXT_BATCH_SAMPLES); };
        if (is_dry_run(request))
            return DryRun::run(request, limits, clock.now_ms(), TimestampUnit::milliseconds, fill,
                               [&mapper]() -> const BadLines& { return mapper.bad_lines(); });
        const TextWritten written = write_text(sink, request.identity.tenant, TimestampUnit::milliseconds, fill);
        return render(judge_text(written, mapper.bad_lines(), request, stats));
    }
};

}  // namespace

void register_routes(
    http::Router& router, Clock& clock, MetricSink sink, ReceiverStats& stats, const MetricConfig& limits) {
    using http::Access;
    const http::RouteTable<Handler> rows = {
        {"POST", "/api/v1/import", Access::ingest, &Handler::take, {.long_body = true}},
    };
    http::add_routes(router, {clock, std::move(sink), stats, limits}, rows);
}

}  // namespace belfry::ingest::json_lines
