#pragma once

#include "query/vector/histogram.h"

namespace belfry::query {

/// The sum or the mean of any number of histograms, in the memory of a few.
class HistogramTotal {
  public:
    /// Returns an estimate of the bytes by which this or its result has grown.
    size_t add(HistogramPtr histogram);
    /// The total of what `add` has returned.
    [[nodiscard]] size_t estimated_bytes() const { return peak_bytes_; }
    void merge(HistogramTotal&& later);
    /// Null if the histograms are incompatible. Call it once, after at least one `add`.
    [[nodiscard]] HistogramPtr finish(bool as_mean, HistogramNotes& notes);

  private:
    void fold();
    void scale_down();

    std::vector<HistogramPtr> pending_;  // a short list is smaller than a builder
    std::unique_ptr<HistogramBuilder> folded_;
    double factor_ = 1;  // of `folded_`; a power of two that keeps it from overflowing
    size_t count_ = 0;
    size_t pending_bytes_ = 0;
    size_t peak_bytes_ = 0;
};

}  // namespace belfry::query
