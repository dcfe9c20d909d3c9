#include "forward/direct_sender.h"

#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "model/external_labels.h"

namespace belfry::forward {
namespace {

DestinationConfig with_short_timeout(DestinationConfig config) {
    config.timeout_ms = 4'000;  // a collector waits for the request, and a shutdown for the collector
    return config;
}

}  // namespace

DirectSender::DirectSender(DestinationConfig config, model::Labels external, Clock& clock, const MakePost& make_post)
    : config_(with_short_timeout(std::move(config))),
      external_(std::move(external)),
      sender_(config_, clock, make_post) {}

bool DirectSender::send(std::span<const Row> rows) {
    std::string message;
    std::string series;
    for (const Row& row : rows) {
        series.clear();
        codec::append_prometheus_labels(series, 1, model::with_external(row.labels, external_));
        codec::append_prometheus_sample(series, 2, row.sample.time_ms, row.sample.value);
        codec::ProtoWriter(message).bytes(1, series);
    }
    const std::lock_guard lock(mutex_);
    return sender_.send_once(message);
}

}  // namespace belfry::forward
