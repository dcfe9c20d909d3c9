#pragma once

#include "base/clock.h"
#include "ingest/metric/wire_batch.h"
#include "query/metric_source.h"

#include <unordered_map>

namespace belfry::shard {

/// A selection, indexed by labels.
class IndexedSeries {
  public:
    explicit IndexedSeries(std::unique_ptr<query::SeriesSet> set);

    /// Empty if no series has exactly these labels.
    [[nodiscard]] Result<model::SampleColumns> read(model::LabelsView labels,
                                                    model::TimeRange range,
                                                    query::Context& context) const;

  private:
    std::unique_ptr<query::SeriesSet> set_;
    std::unordered_map<std::string_view, size_t> positions_;
};

/// The float samples of `batches` at timestamps that their series lacks in `source`. A store ignores a repeated sample, but the
/// threshold engine would count it again. The batches have one tenant and canonical labels, to which the result refers.
[[nodiscard]] Result<std::vector<ingest::WireBatch>> without_stored_samples(std::span<const ingest::WireBatch> batches,
                                                                            const query::MetricSource& source,
                                                                            const Clock& clock);

}  // namespace belfry::shard
