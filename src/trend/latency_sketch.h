#pragma once

#include "base/bytes.h"
#include "model/histogram.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::trend {

/// Durations in the buckets of a native histogram whose bounds are 1.1% apart. Memory is proportional to the buckets in use.
class LatencySketch {
  public:
    static constexpr int8_t SCHEMA = 6;
    /// The default of metric.histogram_buckets_max. Only durations that densely cover nine orders of magnitude exceed it.
    static constexpr size_t BUCKETS_MAX = 2'000;

    void add(int64_t duration_ns);
    [[nodiscard]] bool empty() const { return buckets_.empty() && zeros_ == 0; }
    /// A gauge histogram in seconds. Past BUCKETS_MAX it has a lower resolution.
    [[nodiscard]] model::Histogram histogram(int8_t schema = SCHEMA) const;
    [[nodiscard]] uint64_t count() const;
    /// Whether a bucket or the sum has used half of its range.
    [[nodiscard]] bool is_nearly_full() const;
    /// Adds `other` at the resolution of `schema`, which takes fewer buckets.
    void merge(const LatencySketch& other, int8_t schema);
    /// Removes from both sketches what they have in common.
    void cancel(LatencySketch& other);

    void save(std::string& out) const;
    [[nodiscard]] bool load(ByteReader& in);

  private:
    struct Bucket {
        int32_t index = 0;
        uint32_t count = 0;
    };
    void fill_gaps();

    std::vector<Bucket> buckets_;  // by index
    size_t used_ = 0;              // buckets with a count
    uint64_t zeros_ = 0;
    uint64_t sum_ns_ = 0;
};

}  // namespace belfry::trend
