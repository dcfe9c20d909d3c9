#pragma once

#include "ingest/metric/wire_batch.h"

#include <span>

namespace belfry::ingest {

/// A row of a batch and the series that it resolved to.
struct ResolvedRow {
    model::HeadId id = 0;
    uint32_t row = 0;  // in WireBatch::series
};

/// Normalization turns buckets whose `le` differs only in spelling (0.2, 2e-1) into one series. Prometheus stores them
/// separately and histogram_quantile adds their counts. To return the same quantile, this sets every sample of such a
/// series in `record` to the sum over the spellings at its timestamp. Repeated rows with one spelling count once.
void merge_respelled_buckets(const WireBatch& batch, std::span<const ResolvedRow> rows, model::MetricBatch& record);

}  // namespace belfry::ingest
