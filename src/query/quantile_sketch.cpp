#include "query/quantile_sketch.h"

#include "base/bytes.h"

#include <algorithm>
#include <cmath>
#include <numeric>

namespace belfry::query {
namespace {

// Sparse buckets become dense once there are this many, and at least one in eight of the added range is in use.
constexpr size_t SPARSE_BUCKETS_MIN = 8;
constexpr size_t DENSE_BUCKETS_PER_SPARSE = 8;
// The search for a quantile passes dense buckets in blocks of this size.
constexpr size_t SKIPPED_BUCKETS = 16;

}  // namespace

double QuantileSketch::value_of(int32_t number) {
    const auto magnitude = std::bit_cast<double>(static_cast<uint64_t>(std::abs(number)) << DROPPED_BITS);
    return number < 0 ? -magnitude : magnitude;
}

size_t QuantileSketch::add_sparse(int32_t number, double weight) {
    // A binary search without branches, which would be unpredictable.
    auto at = sparse_.begin();
    for (ptrdiff_t count = std::ssize(sparse_); count > 0; count /= 2)
        at += (count - count / 2) & -static_cast<ptrdiff_t>(at[count / 2].number < number);
    if (at != sparse_.end() && at->number == number) {
        at->weight += weight;
        return 0;
    }
    const size_t before = memory_bytes();
    sparse_.insert(at, {number, weight});
    extend_dense_range();
    return memory_bytes() - before;
}

void QuantileSketch::extend_dense_range() {
    const auto positive = sparse_.front().number > 0
                              ? sparse_.begin()
                              : std::partition_point(sparse_.begin(), sparse_.end(),
                                                     [](const Bucket& bucket) { return bucket.number <= 0; });
    const auto count = static_cast<size_t>(sparse_.end() - positive);
    if (count < SPARSE_BUCKETS_MIN) return;
    if (dense_.empty()) dense_first_ = positive->number;
    int32_t first = std::min(dense_first_, positive->number);
    int32_t end = std::max(dense_first_ + static_cast<int32_t>(dense_.size()), sparse_.back().number + 1);
    const size_t added = static_cast<size_t>(end - first) - dense_.size();
    if (added > count * DENSE_BUCKETS_PER_SPARSE) return;

    // A margin on both sides takes most of the later outliers.
    const auto margin = static_cast<int32_t>(added / 4);
    first = std::max(first - margin, 1);
    end = std::min(end + margin, number_of(std::numeric_limits<double>::max()) + 1);
    std::vector<double> weights(static_cast<size_t>(end - first));
    std::copy(dense_.begin(), dense_.end(), weights.begin() + (dense_first_ - first));
    for (auto bucket = positive; bucket != sparse_.end(); ++bucket)
        weights[static_cast<size_t>(bucket->number - first)] = bucket->weight;
    sparse_.erase(positive, sparse_.end());
    dense_ = std::move(weights);
    dense_first_ = first;
}

std::vector<QuantileSketch::Bucket> QuantileSketch::buckets() const {
    const auto above = std::partition_point(sparse_.begin(), sparse_.end(),
                                            [&](const Bucket& bucket) { return bucket.number < dense_first_; });
    std::vector<Bucket> out;
    out.reserve(sparse_.size() + dense_.size());
    out.insert(out.end(), sparse_.begin(), above);
    for (size_t index = 0; index < dense_.size(); ++index)
        if (dense_[index] != 0) out.push_back({dense_first_ + static_cast<int32_t>(index), dense_[index]});
    out.insert(out.end(), above, sparse_.end());
    return out;
}

double QuantileSketch::quantile(double q) const {
    return quantiles({&q, 1}).front();
}

std::vector<double> QuantileSketch::quantiles(std::span<const double> shares) const {
    // Buckets are indexed in ascending order: the lower sparse ones, the dense ones, and the upper sparse ones.
    const auto dense_begin = static_cast<size_t>(
        std::ranges::partition_point(sparse_, [&](const Bucket& bucket) { return bucket.number < dense_first_; }) -
        sparse_.begin());
    const size_t dense_end = dense_begin + dense_.size();
    const size_t count = sparse_.size() + dense_.size();
    const auto bucket_at = [&](size_t index) -> Bucket {
        if (index < dense_begin) return sparse_[index];
        if (index >= dense_end) return sparse_[index - dense_.size()];
        return {dense_first_ + static_cast<int32_t>(index - dense_begin), dense_[index - dense_begin]};
    };
    double total = std::reduce(dense_.begin(), dense_.end());
    for (const Bucket& bucket : sparse_)
        total += bucket.weight;

    std::vector<double> out;
    out.reserve(shares.size());
    size_t next = 0;
    double seen = 0;
    for (const double q : shares) {
        const double wanted = q * total * (1 - 1e-12);  // 0.9 of ten are nine, whatever rounding says
        for (; next < dense_begin && seen < wanted; ++next)
            seen += sparse_[next].weight;
        for (; next >= dense_begin && next + SKIPPED_BUCKETS <= dense_end; next += SKIPPED_BUCKETS) {
            const double* block = dense_.data() + (next - dense_begin);
            const double after = seen + std::reduce(block, block + SKIPPED_BUCKETS);
            if (after >= wanted) break;
            seen = after;
        }
        for (; next < count && seen < wanted; ++next)
            seen += bucket_at(next).weight;
        if (q >= 1 && count != 0)
            out.push_back(greatest_);
        else
            out.push_back(next == 0 ? smallest_
                                    : std::clamp(value_of(bucket_at(next - 1).number), smallest_, greatest_));
    }
    return out;
}

void QuantileSketch::serialize(std::string& out) const {
    if (empty()) return;
    put_le(out, smallest_);
    put_le(out, greatest_);
    for (const Bucket& bucket : buckets()) {
        put_le(out, bucket.number);
        put_le(out, bucket.weight);
    }
}

Status QuantileSketch::merge(std::string_view serialized) {
    if (serialized.empty()) return {};
    ByteReader reader(serialized);
    double low = 0;
    double high = 0;
    bool valid = reader.le(&low) && reader.le(&high) && std::isfinite(low) && std::isfinite(high) && low <= high;
    std::vector<Bucket> added;
    while (valid && !reader.done()) {
        Bucket& bucket = added.emplace_back();
        valid = reader.le(&bucket.number) && reader.le(&bucket.weight) && bucket.number >= number_of(low) &&
                bucket.number <= number_of(high) && std::isfinite(bucket.weight) && bucket.weight >= 0;
    }
    if (!valid) return make_error(Code::corrupt, "malformed quantile sketch");
    smallest_ = std::min(smallest_, low);
    greatest_ = std::max(greatest_, high);
    for (const Bucket& bucket : added)
        if (!add_dense(bucket.number, bucket.weight)) add_sparse(bucket.number, bucket.weight);
    return {};
}

}  // namespace belfry::query
