#pragma once

#include "base/result.h"

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::query {

/// A mergeable distribution with a relative error below 1 %: a log-linear histogram with 64 buckets per power of two. The
/// minimum, the maximum and integers up to 128 are exact. One thread.
class QuantileSketch {
  public:
    /// Counts a finite number `weight` times. Returns the bytes by which the sketch grew.
    size_t add(double value, double weight) {
        if (value < smallest_) [[unlikely]]
            smallest_ = value;
        if (value > greatest_) [[unlikely]]
            greatest_ = value;
        // The sign bit puts a negative value beyond the dense range.
        return add_dense(rounded_bits(value), weight) ? 0 : add_sparse(number_of(value), weight);
    }
    [[nodiscard]] bool empty() const { return smallest_ > greatest_; }
    /// The smallest number that at least the share `q` of all does not exceed. The sketch must not be empty.
    [[nodiscard]] double quantile(double q) const;
    /// Several quantiles in one pass. `shares` is ascending.
    [[nodiscard]] std::vector<double> quantiles(std::span<const double> shares) const;

    /// Appends nothing for an empty sketch. Otherwise: minimum and maximum (f64), then number (i32) and weight (f64) of each
    /// bucket, all little-endian.
    void serialize(std::string& out) const;
    /// Adds a serialized sketch. Malformed input changes nothing.
    [[nodiscard]] Status merge(std::string_view serialized);
    /// Without the object itself.
    [[nodiscard]] size_t memory_bytes() const {
        return sparse_.capacity() * sizeof(Bucket) + dense_.capacity() * sizeof(double);
    }

  private:
    struct Bucket {
        int32_t number = 0;
        double weight = 0;
    };
    static constexpr int DROPPED_BITS = 52 - 6;  // of the mantissa

    static int32_t rounded_bits(double value) {
        return static_cast<int32_t>((std::bit_cast<uint64_t>(value) + (uint64_t{1} << (DROPPED_BITS - 1))) >>
                                    DROPPED_BITS);
    }
    /// The value rounded to six bits of mantissa. It ascends with the value, and is 0 for zero.
    static int32_t number_of(double value) { return rounded_bits(std::fabs(value)) * (value < 0 ? -1 : 1); }
    static double value_of(int32_t number);
    /// False if the bucket is outside the dense range.
    bool add_dense(int32_t number, double weight) {
        const auto index = static_cast<uint32_t>(number - dense_first_);
        if (index >= dense_.size()) return false;
        dense_[index] += weight;
        return true;
    }
    size_t add_sparse(int32_t number, double weight);
    void extend_dense_range();
    /// The sparse and dense buckets, ascending.
    [[nodiscard]] std::vector<Bucket> buckets() const;

    std::vector<double> dense_;  // the weights of consecutive positive buckets
    int32_t dense_first_ = 0;
    double smallest_ = std::numeric_limits<double>::infinity();
    double greatest_ = -std::numeric_limits<double>::infinity();
    std::vector<Bucket> sparse_;  // ascending, and outside the dense range
};

}  // namespace belfry::query
