#include "app/gauge_writer.h"

#include "model/sample.h"

namespace belfry::app {

ingest::WireBatch gauge_batch(const std::string& tenant,
                              const GaugeValues& current,
                              const GaugeValues& previous,
                              int64_t now_ms) {
    ingest::WireBatch batch;
    batch.decoder = &ingest::canonical_label_decoder();
    batch.tenant = tenant;
    for (const auto& [labels, value] : current) {
        batch.add_series(labels);
        batch.add_sample(now_ms, value);
    }
    for (const auto& entry : previous) {
        if (current.contains(entry.first)) continue;
        batch.add_series(entry.first);
        batch.add_sample(now_ms, model::stale_nan());
    }
    return batch;
}

Status GaugeWriter::write(fleet::Gauges gauges, int64_t now_ms) {
    for (const auto& entry : written_.by_tenant)
        gauges.by_tenant.try_emplace(entry.first);
    Status out;
    for (auto& [tenant, values] : gauges.by_tenant) {
        GaugeValues& before = written_.by_tenant[tenant];
        if (const auto sent = sink_(gauge_batch(tenant, values, before, now_ms)); sent.ok())
            before = std::move(values);
        else
            out = sent.error();
    }
    std::erase_if(written_.by_tenant, [](const auto& entry) { return entry.second.empty(); });
    return out;
}

}  // namespace belfry::app
