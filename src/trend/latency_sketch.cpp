#include "trend/latency_sketch.h"

#include <algorithm>
#include <cmath>

namespace belfry::trend {
namespace {

constexpr double NS_PER_S = 1e9;
constexpr int64_t INDEX_MAX = 64 << LatencySketch::SCHEMA;  // beyond any duration

}  // namespace

void LatencySketch::add(int64_t duration_ns) {
    if (duration_ns <= 0) {
        ++zeros_;
        return;
    }
    sum_ns_ += static_cast<uint64_t>(duration_ns);
    const auto index =
        static_cast<int32_t>(std::ceil(std::log2(static_cast<double>(duration_ns) / NS_PER_S) * (1 << SCHEMA)));
    if (!buckets_.empty()) {
        const auto distance = static_cast<size_t>(index - buckets_.front().index);
        if (distance < buckets_.size() && buckets_[distance].index == index) {
            used_ += buckets_[distance].count++ == 0;
            return;
        }
    }
    auto at = std::lower_bound(buckets_.begin(), buckets_.end(), index,
                               [](const Bucket& bucket, int32_t wanted) { return bucket.index < wanted; });
    if (at == buckets_.end() || at->index != index) at = buckets_.insert(at, {index, 0});
    used_ += at->count++ == 0;
    fill_gaps();
}

// Without gaps, `add` finds a bucket without a search.
void LatencySketch::fill_gaps() {
    constexpr size_t GROWTH_MAX = 4;
    const int32_t first = buckets_.front().index;
    const size_t width = static_cast<size_t>(buckets_.back().index - first) + 1;
    if (width == buckets_.size() || width > GROWTH_MAX * used_) return;
    std::vector<Bucket> all(width);
    for (int32_t index = first; Bucket & bucket : all)
        bucket.index = index++;
    for (const Bucket& bucket : buckets_)
        all[static_cast<size_t>(bucket.index - first)] = bucket;
    buckets_ = std::move(all);
}

uint64_t LatencySketch::count() const {
    uint64_t out = zeros_;
    for (const Bucket& bucket : buckets_)
        out += bucket.count;
    return out;
}

bool LatencySketch::is_nearly_full() const {
    return sum_ns_ > UINT64_MAX / 2 ||
           std::any_of(buckets_.begin(), buckets_.end(), [](const Bucket& b) { return b.count > UINT32_MAX / 2; });
}

void LatencySketch::merge(const LatencySketch& other, int8_t schema) {
    zeros_ += other.zeros_;
    sum_ns_ += other.sum_ns_;
    const int32_t low_bits = (1 << (SCHEMA - schema)) - 1;
    auto at = buckets_.begin();
    for (const Bucket& bucket : other.buckets_) {
        if (bucket.count == 0) continue;
        const int32_t index = ((bucket.index - 1) | low_bits) + 1;  // has the upper bound of the wider bucket
        while (at != buckets_.end() && at->index < index)
            ++at;
        if (at == buckets_.end() || at->index != index) at = buckets_.insert(at, {index, 0});
        used_ += at->count == 0;
        at->count += bucket.count;
    }
}

void LatencySketch::cancel(LatencySketch& other) {
    if (other.empty()) return;
    const auto cancel_counts = [](auto& a, auto& b) {
        const auto common = std::min(a, b);
        a -= common;
        b -= common;
    };
    cancel_counts(zeros_, other.zeros_);
    cancel_counts(sum_ns_, other.sum_ns_);
    auto at = buckets_.begin();
    for (Bucket& bucket : other.buckets_) {
        while (at != buckets_.end() && at->index < bucket.index)
            ++at;
        if (at != buckets_.end() && at->index == bucket.index) cancel_counts(at->count, bucket.count);
    }
    for (LatencySketch* sketch : {this, &other}) {
        std::erase_if(sketch->buckets_, [](const Bucket& bucket) { return bucket.count == 0; });
        sketch->used_ = sketch->buckets_.size();
    }
}

model::Histogram LatencySketch::histogram(int8_t schema) const {
    for (int shift = SCHEMA - schema;; ++shift) {
        model::Histogram out;
        out.schema = static_cast<int8_t>(SCHEMA - shift);
        out.reset_hint = model::Histogram::ResetHint::gauge;
        out.count = out.zero_count = static_cast<double>(zeros_);
        out.sum = static_cast<double>(sum_ns_) / NS_PER_S;
        int32_t end = 0;  // the index after the last bucket
        for (const Bucket& bucket : buckets_) {
            if (bucket.count == 0) continue;
            const int32_t index = ((bucket.index - 1) >> shift) + 1;
            if (out.positive_spans.empty() || index > end) out.positive_spans.push_back({index - end, 0});
            if (out.positive_spans.back().length == 0 || index == end) {
                ++out.positive_spans.back().length;
                out.positive_buckets.push_back(0);
            }
            out.positive_buckets.back() += bucket.count;
            out.count += bucket.count;
            end = index + 1;
        }
        if (out.positive_buckets.size() <= BUCKETS_MAX) return out;
    }
}

void LatencySketch::save(std::string& out) const {
    put_varint(out, zeros_);
    put_varint(out, sum_ns_);
    put_varint(out, buckets_.size() - static_cast<size_t>(std::ranges::count(buckets_, 0U, &Bucket::count)));
    for (const Bucket& bucket : buckets_) {
        if (bucket.count == 0) continue;
        put_zigzag(out, bucket.index);
        put_varint(out, bucket.count);
    }
}

bool LatencySketch::load(ByteReader& in) {
    uint64_t buckets = 0;
    if (!in.varint(&zeros_) || !in.varint(&sum_ns_) || !in.varint(&buckets)) return false;
    for (; buckets > 0; --buckets) {
        int64_t index = 0;
        uint64_t count = 0;
        if (!in.zigzag64(&index) || !in.varint(&count) || index < -INDEX_MAX || index > INDEX_MAX ||
            count > UINT32_MAX || (!buckets_.empty() && index <= buckets_.back().index))
            return false;
        buckets_.push_back({static_cast<int32_t>(index), static_cast<uint32_t>(count)});
    }
    used_ = buckets_.size();
    return true;
}

}  // namespace belfry::trend
