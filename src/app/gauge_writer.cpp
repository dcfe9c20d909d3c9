#include "app/gauge_writer.h"

#include "model/sample.h"

namespace belfry::app {

Status GaugeWriter::write(fleet::Gauges gauges, int64_t now_ms) {
    for (const auto& entry : written_.by_tenant)
        gauges.by_tenant.try_emplace(entry.first);
    Status out;
    for (auto& [tenant, values] : gauges.by_tenant) {
        std::map<std::string, double>& before = written_.by_tenant[tenant];
        ingest::WireBatch batch;
        batch.decoder = &ingest::canonical_label_decoder();
        batch.tenant = tenant;
        for (const auto& [labels, value] : values) {
            batch.add_series(labels);
            batch.add_sample(now_ms, value);
        }
        for (const auto& entry : before) {
            if (values.contains(entry.first)) continue;
            batch.add_series(entry.first);
            batch.add_sample(now_ms, model::stale_nan());
        }
        if (const auto sent = sink_(batch); sent.ok())
            before = std::move(values);
        else
            out = sent.error();
    }
    std::erase_if(written_.by_tenant, [](const auto& entry) { return entry.second.empty(); });
    return out;
}

}  // namespace belfry::app
