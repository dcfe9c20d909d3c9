#include "ingest/otlp/delta.h"

#include "base/seeded_hash.h"
#include "codec/protobuf.h"
#include "ingest/otlp/stats.h"

#include <bit>
#include <random>

namespace belfry::ingest::otlp {
namespace {

constexpr int64_t SWEEP_MS = 60'000;
constexpr int64_t SHIFT_AHEAD_MS_MAX = 60'000;

uint64_t random_seed() {
    std::random_device source;
    return static_cast<uint64_t>(source()) << 32 | source();
}

}  // namespace

DeltaStreams::DeltaStreams(Clock& clock, uint64_t streams_max, int64_t idle_ms)
    : clock_(clock), streams_max_(streams_max), idle_ms_(idle_ms), seeds_{random_seed(), random_seed()} {}

size_t DeltaStreams::size() const {
    const std::lock_guard lock(mutex_);
    return streams_.size();
}

Hash128 DeltaStreams::key_of(std::string_view tenant, std::string_view series_head, const Point& point) const {
    const uint64_t low = seeds_[0] ^ hash64(tenant);
    const uint64_t high = seeds_[1] ^ hash64(tenant);
    Hash128 out = hash128(series_head, {low, high});
    const auto add = [&](std::string_view fields) {
        codec::ProtoReader reader(fields);
        while (reader.next()) {
            out.low += hash64(reader.bytes(), low);
            out.high += hash64(reader.bytes(), high);
        }
    };
    add(point.attributes);
    for (const std::string_view field : point.loose)
        add(field);
    return out;
}

void DeltaStreams::forget_idle(int64_t now_ms) {
    next_sweep_ms_ = now_ms + SWEEP_MS;
    const size_t before = streams_.size();
    std::erase_if(streams_, [&](const auto& row) {
        return row.second.owner == nullptr && now_ms - row.second.seen_ms >= idle_ms_;
    });
    delta_streams_forgotten.add(before - streams_.size());
    delta_streams_now.set(static_cast<double>(streams_.size()));
}

void DeltaStreams::remember(const RecentPoint& point) {
    if (!fingerprints_.insert(point.fingerprint).second) return;
    recent_.push_back(point);
    if (recent_.size() <= RECENT_POINTS_MAX) return;
    forgotten_ms_ = std::max(forgotten_ms_, recent_.front().time_ms);
    fingerprints_.erase(recent_.front().fingerprint);
    unconfirmed_.erase(recent_.front().fingerprint);
    recent_.pop_front();
}

DeltaVerdict DeltaStreams::Transaction::begin(
    const Hash128& key, const Point& point, double value, Stream** stream, Sum* sum) {
    const std::lock_guard lock(streams_.mutex_);
    const int64_t now_ms = streams_.clock_.now_ms();
    if (now_ms >= streams_.next_sweep_ms_) streams_.forget_idle(now_ms);
    const uint64_t identity[] = {key.low,        key.high,      source_,
                                 point.start_ns, point.time_ns, std::bit_cast<uint64_t>(value)};
    const uint64_t fingerprint = hash64({reinterpret_cast<const char*>(identity), sizeof identity});
    fingerprint_ = fingerprint;
    if (const auto failed = streams_.unconfirmed_.find(fingerprint); failed != streams_.unconfirmed_.end()) {
        const SavedSum& saved = saved_[fingerprint] = failed->second;
        *sum = saved.sum;
        sum->distribution = &saved.distribution;
        return DeltaVerdict::taken;
    }
    if (streams_.fingerprints_.contains(fingerprint)) return DeltaVerdict::repeated;
    auto at = streams_.streams_.find(key);
    if (at == streams_.streams_.end()) {
        if (streams_.streams_.size() >= streams_.streams_max_) return DeltaVerdict::full;
        at = streams_.streams_.try_emplace(key).first;
        delta_streams_now.set(static_cast<double>(streams_.streams_.size()));
    }
    Stream& s = at->second;
    if (s.owner != nullptr && s.owner != this) return DeltaVerdict::busy;
    if (s.owner == nullptr) {
        s.pending = s.state;
        s.owner = this;
        touched_.push_back(&*at);
    }
    s.seen_ms = now_ms;
    State& p = s.pending;
    const int64_t limit_ms = now_ms + AHEAD_MS_MAX;
    if (p.last_ms > limit_ms && point.time_ms() <= limit_ms) p = {};
    const bool first = p.last_ms == 0;
    const bool is_late = !first && point.time_ms() <= p.last_ms;
    if (is_late && point.time_ms() <= std::max(streams_.forgotten_ms_, p.last_ms - streams_.idle_ms_))
        return DeltaVerdict::out_of_order;
    *sum = {};
    if (first) {
        // behind the last sample of an earlier life, which may stand exactly at this one's start
        const int64_t after_start_ms = point.start_ns == 0 ? point.time_ms() - 1 : point.start_ms() + 1;
        p.start_ms = std::max(std::min(after_start_ms, point.time_ms() - 1), point.time_ms() - streams_.idle_ms_);
    }
    if (std::exchange(p.lacks_zero, false) || first) sum->zero_ms = p.start_ms;
    // Late points take the following milliseconds, unless that would push the stream into the future.
    const int64_t late_ms = p.last_ms + (p.last_ms < now_ms + SHIFT_AHEAD_MS_MAX ? 1 : 0);
    p.previous_ms = std::exchange(p.last_ms, is_late ? late_ms : point.time_ms());
    // A point from the future is rejected by the writer, and its retry must not be acknowledged.
    if (point.time_ms() <= limit_ms) taken_.push_back({fingerprint, std::min(point.time_ms(), now_ms)});
    sum->time_ms = p.last_ms;
    sum->start_ms = p.start_ms;
    *stream = &s;
    return DeltaVerdict::taken;
}

DeltaVerdict DeltaStreams::Transaction::add_number(const Hash128& key, const Point& point, double value, Sum* sum) {
    Stream* stream = nullptr;
    if (const DeltaVerdict verdict = begin(key, point, value, &stream, sum); stream == nullptr) return verdict;
    stream->pending.number += value;
    sum->number = stream->pending.number;
    save(*sum);
    return DeltaVerdict::taken;
}

DeltaVerdict DeltaStreams::Transaction::add_distribution(const Hash128& key,
                                                         const Point& point,
                                                         const Distribution& value,
                                                         Sum* sum) {
    Stream* stream = nullptr;
    const DeltaVerdict verdict = begin(key, point, static_cast<double>(value.count) + value.sum, &stream, sum);
    if (stream == nullptr) return verdict;
    State& p = stream->pending;
    if (p.previous_ms == 0) {
        p.distribution = value;
    } else if (Distribution both = p.distribution; both.add(value)) {
        p.distribution = std::move(both);
    } else {
        // other buckets than before: counting begins anew
        p.distribution = value;
        p.last_ms = sum->time_ms = std::max(p.last_ms, p.previous_ms + 2);  // room for the zero
        p.start_ms = std::clamp(point.start_ms() + 1, p.previous_ms + 1, p.last_ms - 1);
        sum->start_ms = p.start_ms;
        sum->zero_ms = p.start_ms;
    }
    sum->distribution = &p.distribution;
    save(*sum);
    return DeltaVerdict::taken;
}

void DeltaStreams::Transaction::save(const Sum& sum) {
    if (saves_sums_) saved_[fingerprint_] = {sum, sum.distribution != nullptr ? *sum.distribution : Distribution()};
}

void DeltaStreams::Transaction::commit() {
    const std::lock_guard lock(streams_.mutex_);
    for (const auto& [fingerprint, sum] : saved_)
        streams_.unconfirmed_.erase(fingerprint);
    publish();
}

void DeltaStreams::Transaction::commit_unconfirmed() {
    const std::lock_guard lock(streams_.mutex_);
    for (Map::value_type* at : touched_) {
        Stream& s = at->second;
        s.pending.lacks_zero = s.state.lacks_zero || s.pending.start_ms != s.state.start_ms;
    }
    for (const RecentPoint& point : taken_)
        streams_.unconfirmed_.insert(saved_.extract(point.fingerprint));
    publish();
}

void DeltaStreams::Transaction::publish() {
    for (Map::value_type* at : touched_) {
        Stream& s = at->second;
        s.state = std::move(s.pending);
        s.owner = nullptr;
        s.fresh = false;
    }
    touched_.clear();
    for (const RecentPoint& point : std::exchange(taken_, {}))
        streams_.remember(point);
}

DeltaStreams::Transaction::~Transaction() {
    const std::lock_guard lock(streams_.mutex_);
    for (Map::value_type* at : touched_) {
        at->second.owner = nullptr;
        at->second.pending = {};
        if (at->second.fresh) streams_.streams_.erase(Hash128(at->first));
    }
}

}  // namespace belfry::ingest::otlp
