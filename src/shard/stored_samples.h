#pragma once

#include "base/clock.h"
#include "ingest/metric/wire_batch.h"
#include "query/metric_source.h"
#include "store/metric/metric_store.h"

namespace belfry::shard {

/// Empty if `stored` has no series with exactly these labels.
[[nodiscard]] Result<model::SampleColumns> read_series(const query::SeriesSet& stored,
                                                       model::LabelsView labels,
                                                       model::TimeRange range,
                                                       query::Context& context);

/// The float samples of `batch`, whose labels are canonical, at timestamps that their series lacks in the store. A store ignores a
/// repeated sample, but the threshold engine would count it again. The result refers to the labels of `batch`.
[[nodiscard]] Result<ingest::WireBatch> without_stored_samples(const ingest::WireBatch& batch,
                                                               const store::MetricStore& store,
                                                               const Clock& clock);

}  // namespace belfry::shard
