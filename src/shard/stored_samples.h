#pragma once

#include "base/clock.h"
#include "ingest/metric/wire_batch.h"
#include "store/metric/metric_store.h"

namespace belfry::shard {

/// The float samples of `batch`, whose labels are canonical, at timestamps that their series lacks in the store. A store ignores a
/// repeated sample, but the threshold engine would count it again. The result refers to the labels of `batch`.
[[nodiscard]] Result<ingest::WireBatch> without_stored_samples(const ingest::WireBatch& batch,
                                                               const store::MetricStore& store,
                                                               const Clock& clock);

}  // namespace belfry::shard
