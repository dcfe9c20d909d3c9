#include "ingest/agent/memory_uplink.h"

#include "forward/stats.h"
#include "forward/write_request.h"
#include "ingest/metric/standalone.h"

namespace belfry::ingest::agent {

Result<std::unique_ptr<MemoryUplink>> MemoryUplink::open(const SenderConfig& config, Clock& clock) {
    std::unique_ptr<MemoryUplink> out(new MemoryUplink(clock, config.backlog_bytes_max));
    forward::DestinationConfig samples = forward::destinations_at(config.url, {config.key, ""}).front();
    samples.tls = config.connection.tls;
    samples.proxy = config.connection.proxy;
    samples.samples_per_send = config.batch_max;
    out->name_ = samples.name;
    const auto make_builder = [&names = out->names_](const forward::DestinationConfig& to) {
        return std::make_unique<forward::WriteRequestBuilder>(to, model::Labels(), names, 0);
    };
    out->uplink_ = TRY(forward::Uplink::open({out->spool_, clock, {samples}, make_builder}));
    out->uplink_->start();
    return out;
}

void MemoryUplink::add(Measurements measurements) {
    WireBatch batch;
    std::deque<std::string> storage;
    to_batch(measurements, batch, storage);
    added_ += measurements.size();
    for (std::string& record : standalone_records(batch, all_rows(batch)))
        spool_.append(std::move(record));
}

void MemoryUplink::stop() {
    constexpr int64_t DRAIN_MS = 10'000;
    uplink_->stop(DRAIN_MS);
    is_stopped_ = true;
}

MeasurementSender::Totals MemoryUplink::totals() const {
    Totals out;
    out.sent = forward::samples_sent.at({name_}).value();
    for (const char* reason : {"refused", "too_large"})
        out.refused += forward::samples_dropped.at({name_, reason}).value();
    if (is_stopped_) out.dropped = added_ - std::min(added_.load(), out.sent + out.refused);
    out.waiting = status().backlog.value_or(forward::DestinationStatus::Backlog()).records;
    return out;
}

}  // namespace belfry::ingest::agent
