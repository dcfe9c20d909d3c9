#pragma once

#include "base/clock.h"
#include "codec/compress.h"
#include "http/router.h"
#include "ingest/metric_sink.h"
#include "ingest/otlp/delta.h"
#include "ingest/otlp/export_call.h"
#include "ingest/otlp/map.h"
#include "ingest/otlp/otlp_config.h"
#include "ingest/receiver_stats.h"

#include <memory>
#include <string>
#include <string_view>

namespace belfry::ingest::otlp {

/// Takes metrics of OTLP, whichever way they come. Any thread.
class MetricsReceiver {
  public:
    MetricsReceiver(Clock& clock,
                    const OtlpConfig& config,
                    MetricSink sink,
                    ReceiverStats& stats,
                    codec::DecompressLimits limits,
                    codec::BytesFilter redact = {},
                    bool has_partial_writes = false);

    /// An ExportMetricsServiceRequest in its protobuf form; `wire_bytes` is what it took on the wire.
    [[nodiscard]] ExportOutcome take(std::string_view message, const http::Request& request, size_t wire_bytes);

    /// For a follower in sharded mode: from now on, it stores nothing of a request that needs the leader's state.
    void leave_state_to_leader() { is_follower_ = true; }

    [[nodiscard]] const codec::DecompressLimits& limits() const { return limits_; }
    [[nodiscard]] ReceiverStats& stats() { return stats_; }

  private:
    ExportOutcome judge(const WriteOutcome& written, const MappedCounts& counts);

    Clock& clock_;  // outlives this
    const OtlpConfig config_;
    const OtlpLabels labels_;
    MetricSink sink_;
    ReceiverStats& stats_;  // outlives this
    const codec::DecompressLimits limits_;
    const codec::BytesFilter redact_;
    const bool has_partial_writes_;  // a write that fails may have stored samples
    bool is_follower_ = false;
    SeenMetadata seen_;
    StartTimes starts_;
    DeltaStreams deltas_;
};

/// POST /v1/metrics and, as Prometheus has it, /api/v1/otlp/v1/metrics; the method Export of gRPC's MetricsService.
void register_routes(http::Router& router, const std::shared_ptr<MetricsReceiver>& receiver);
/// Runs a handler of those routes. Nothing if its receiver has left the request to the leader.
[[nodiscard]] std::optional<http::Response> try_at_follower(const http::Handler& handler, const http::Request& request);

}  // namespace belfry::ingest::otlp
