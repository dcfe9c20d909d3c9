#include "ingest/otlp/listener.h"

#include "base/request_budget.h"
#include "codec/otlp_schema.h"
#include "ingest/http_answer.h"

namespace belfry::ingest::otlp {
namespace {

constexpr size_t KEPT_BYTES_MAX = 4UL << 20;
constexpr int64_t DAY_MS = 86'400'000;

struct Scratch {
    WireBatch batch;
    MetricsMapper mapper;
    bool was_left_to_leader = false;

    void shrink() {
        if (is_large_request() || batch.samples.capacity() * sizeof(model::Sample) > KEPT_BYTES_MAX) {
            batch = WireBatch();
            (void)std::exchange(mapper, {});
        }
    }
};

Scratch& scratch() {
    thread_local Scratch own;
    return own;
}

}  // namespace

MetricsReceiver::MetricsReceiver(Clock& clock,
                                 const OtlpConfig& config,
                                 MetricSink sink,
                                 ReceiverStats& stats,
                                 codec::DecompressLimits limits,
                                 codec::BytesFilter redact,
                                 bool has_partial_writes)
    : clock_(clock),
      config_(config),
      labels_(config.translation),
      sink_(std::move(sink)),
      stats_(stats),
      limits_(limits),
      redact_(std::move(redact)),
      has_partial_writes_(has_partial_writes),
      deltas_(clock, config.delta_streams_max, config.delta_idle_ms) {}

ExportOutcome MetricsReceiver::take(std::string_view message, const http::Request& request, size_t wire_bytes) {
    Scratch& own = scratch();
    own.batch.clear();
    MappedCounts counts;
    DeltaStreams::Transaction deltas(deltas_, has_partial_writes_);
    const int64_t now_ms = clock_.now_ms();
    const MetricsMapper::Parts parts{.config = config_,
                                     .labels = labels_,
                                     .seen = seen_,
                                     .starts = starts_,
                                     .series_bytes_max = limits_.bytes_max,
                                     .redact = redact_,
                                     .skips_deltas = is_follower_};
    if (Status status =
            own.mapper.map(message, request.identity.tenant, now_ms, parts, deltas, deltas_, own.batch, counts);
        !status) {
        const Code code = status.error().code;
        return refuse_export(std::move(status).error(),
                             code == Code::too_large     ? "too_large"
                             : code == Code::unavailable ? "busy_delta"
                                                         : "malformed",
                             stats_);
    }
    if (Status whole = check_request_memory(); !whole.ok())
        return refuse_export(std::move(whole).error(), "too_large", stats_);
    own.was_left_to_leader = is_follower_ && counts.needs_state;
    if (own.was_left_to_leader) return {};
    WriteOutcome written;
    if (!own.batch.series.empty() || !own.batch.metadata.empty()) {
        Result<WriteOutcome> outcome = sink_(own.batch);
        if (!outcome.ok()) {
            if (has_partial_writes_) deltas.commit_unconfirmed();
            const std::string_view reason = refusal_reason(outcome.error());
            return refuse_export(std::move(outcome).error(), reason, stats_);
        }
        written = *std::move(outcome);
    }
    deltas.commit();
    if (!own.mapper.metadata_keys().empty()) seen_.add(own.mapper.metadata_keys(), now_ms / DAY_MS);
    stats_.accepted(written.accepted_samples, wire_bytes, request.remote_address);
    return judge(written, counts);
}

ExportOutcome MetricsReceiver::judge(const WriteOutcome& written, const MappedCounts& counts) {
    for (size_t i = 0; i < POINT_REFUSALS; ++i)
        if (counts.by_reason[i] > 0)
            stats_.refused(to_string(static_cast<PointRefusal>(i)), counts.by_reason[i], counts.first_message,
                           counts.first_metric);
    report_refusals(written, stats_);
    if (counts.refused == 0 && written.rejected_samples == 0) return {};
    // a point may be several samples
    const uint64_t refused = std::min(counts.points, counts.refused + written.rejected_samples);
    std::string text = counts.first_message.empty() ? written.first_message : counts.first_message;
    text = fmt::format("{} of {} data points rejected, the rest were stored; first error: {}", refused, counts.points,
                       text);
    if (written.accepted_samples > 0) return {.refused = refused, .message = std::move(text)};
    // Nothing at all was taken. A limit does not pass by itself either: an exporter that repeats keeps its newer points.
    return {.error = Error{Code::invalid, std::move(text)}, .reason = "refused"};
}

void register_routes(http::Router& router, const std::shared_ptr<MetricsReceiver>& receiver) {
    register_export(router, {"/v1/metrics", "/api/v1/otlp/v1/metrics"},
                    "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export",
                    {.request = codec::export_metrics_request(),
                     .refused_name = "rejectedDataPoints",
                     .limits = receiver->limits(),
                     .stats = receiver->stats(),
                     .take = [receiver](std::string_view message, const http::Request& request, size_t wire_bytes) {
                         ExportOutcome outcome = receiver->take(message, request, wire_bytes);
                         scratch().shrink();
                         return outcome;
                     }});
}

std::optional<http::Response> try_at_follower(const http::Handler& handler, const http::Request& request) {
    scratch().was_left_to_leader = false;
    http::Response response = handler(request);
    return scratch().was_left_to_leader ? std::nullopt : std::optional(std::move(response));
}

}  // namespace belfry::ingest::otlp
