#pragma once

#include "query/promql/engine.h"
#include "query/workers.h"
#include "support/memory_source.h"
#include "trend/engine.h"
#include "trend/span_maker.h"

#include <doctest/doctest.h>

namespace belfry::tests {

/// The metrics that are made of a shop's spans: in the first minute it works, in the second `cart` fails.
struct CountedShop {
    static constexpr int64_t BASE_MS = 1'700'000'000'000;

    test::MemorySource source;
    query::Workers workers{0};
    promql::Engine engine{source, workers};
    ManualClock clock{BASE_MS + 600'000};

    /// `duration_ns` is that of the server spans of `web`.
    explicit CountedShop(int64_t duration_ns = 30'000'000) {
        trend::TrendEngine trends({}, [this](const ingest::WireBatch& batch) { return keep(batch); });
        SpanMaker maker;
        uint64_t id = 1;
        for (int64_t second = 1; second < 120; ++second) {
            const auto status = second < 60 ? model::SpanStatus::unset : model::SpanStatus::error;
            maker.add({.service = "web", .name = "GET /", .duration_ns = duration_ns, .id = id});
            maker.add({.service = "web", .name = "POST", .kind = model::SpanKind::client, .id = id + 1, .parent = id});
            maker.add({.service = "cart", .name = "POST /cart", .status = status, .id = id + 2, .parent = id + 1});
            maker.add({.service = "cart",
                       .name = "SELECT",
                       .kind = model::SpanKind::client,
                       .id = id + 3,
                       .parent = id + 2,
                       .attributes = {{"db.system", "postgresql"}}});
            id += 4;
            trends.apply("default", maker.take(), BASE_MS + second * 1'000);
        }
        trends.advance(BASE_MS + 130'000);
    }

    /// The sink of a trend engine. It stores the metrics whose names have the prefix.
    Result<ingest::WriteOutcome> keep(const ingest::WireBatch& batch, std::string_view prefix = "") {
        size_t sample = 0;
        size_t histogram = 0;
        for (const ingest::WireBatch::Series& series : batch.series) {
            std::vector<model::Label> labels;
            std::vector<std::string> arena;
            REQUIRE(batch.decoder->decode(series.wire, labels, arena).ok());
            const model::Labels all = model::Labels::from(std::move(labels));
            for (; sample < series.samples_end; ++sample) {
                const bool is_histogram =
                    histogram < batch.histograms.size() && batch.histogram_rows[histogram] == sample;
                if (!all.view().metric_name().starts_with(prefix))
                    histogram += is_histogram ? 1 : 0;
                else if (is_histogram)
                    source.add(all, batch.samples[sample].time_ms, batch.histograms[histogram++]);
                else
                    source.add(all, batch.samples[sample].time_ms, batch.samples[sample].value);
            }
        }
        return ingest::WriteOutcome();
    }
};

}  // namespace belfry::tests
