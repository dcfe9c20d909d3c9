#include "ingest/metric/host_sampler.h"

#include <doctest/doctest.h>

namespace belfry::ingest {

TEST_CASE("only current host metrics are selected from a rejected batch, once per interval and tenant") {
    constexpr int64_t REJECTED_MS = 1'700'000'000'000;
    const auto host = model::Labels::from({{"__name__", "node_load1"}, {"instance", "db-1"}});
    const auto other = model::Labels::from({{"__name__", "requests"}, {"job", "node_exporter"}});
    HostSampler sampler;
    const auto selected = [&](const model::Labels& labels, int64_t age_ms, std::string_view tenant = "default") {
        WireBatch batch{.decoder = &canonical_label_decoder(), .tenant = tenant};
        batch.add_series(labels.bytes());
        batch.add_sample(REJECTED_MS - age_ms, 1);
        const WireBatch out = sampler.select(batch, REJECTED_MS);
        CHECK(out.tenant == tenant);
        return out.samples.size();
    };
    CHECK(selected(other, 0) == 0);
    CHECK(selected(host, HostSampler::AGE_MS_MAX) == 0);
    CHECK(selected(host, HostSampler::INTERVAL_MS) == 1);
    CHECK(selected(host, HostSampler::INTERVAL_MS) == 0);
    CHECK(selected(host, 1) == 0);
    CHECK(selected(host, 0) == 1);
    CHECK(selected(host, 0, "shop") == 1);
}

}  // namespace belfry::ingest
