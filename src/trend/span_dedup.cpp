#include "trend/span_dedup.h"

#include "base/hash.h"
#include "base/prefetch.h"
#include "model/span_parts.h"
#include "model/span_text.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>

namespace belfry::trend {
namespace {

/// Never 0. `seed` stands for the tenant and the service.
uint64_t fingerprint_of(const model::Span& span, uint64_t seed) {
    std::array<int64_t, 5> words{};
    std::memcpy(words.data(), span.trace_id.data(), sizeof span.trace_id);
    std::memcpy(&words[2], span.span_id.data(), sizeof span.span_id);
    words[3] = (span.flags & model::SPAN_UNTIMED) != 0 ? 0 : span.start_ns;
    words[4] = static_cast<int64_t>(span.kind);
    return hash64({reinterpret_cast<const char*>(words.data()), sizeof words}, seed) | 1;
}

}  // namespace

bool SpanDedup::Generation::contains(uint64_t fingerprint) const {
    if (slots.empty()) return false;
    for (size_t at = home(fingerprint); slots[at] != 0; at = (at + 1) & (slots.size() - 1))
        if (slots[at] == fingerprint) return true;
    return false;
}

void SpanDedup::Generation::reserve(size_t total) {
    constexpr size_t SLOTS_MIN = 256;
    if (2 * total <= slots.size()) return;
    const std::vector<uint64_t> old =
        std::exchange(slots, std::vector<uint64_t>(std::bit_ceil(std::max(SLOTS_MIN, 2 * total))));
    count = 0;
    for (const uint64_t fingerprint : old)
        if (fingerprint != 0) insert(fingerprint);
}

bool SpanDedup::Generation::insert(uint64_t fingerprint) {
    reserve(count + 1);
    size_t at = home(fingerprint);
    for (; slots[at] != 0; at = (at + 1) & (slots.size() - 1))
        if (slots[at] == fingerprint) return false;
    slots[at] = fingerprint;
    ++count;
    return true;
}

void SpanDedup::rotate(int64_t time_ms) {
    previous_ = std::exchange(current_, {});
    current_.reserve(previous_.count);
    since_ms_ = time_ms;
}

uint64_t SpanDedup::mark(std::string_view tenant,
                         const model::SpanBatch& batch,
                         int64_t time_ms,
                         std::vector<uint8_t>& skipped) {
    // Only once for a gap of any length, so that a retry after a long outage is still recognized.
    if (time_ms - GENERATION_MS >= since_ms_ || time_ms + GENERATION_MS <= since_ms_) rotate(time_ms);
    fingerprints_.clear();
    uint32_t scope = UINT32_MAX;
    uint64_t seed = 0;
    for (const model::Span& span : batch.spans) {
        if (std::exchange(scope, span.scope) != span.scope)
            seed = hash64(model::service_of(batch, span), hash64(tenant));
        fingerprints_.push_back(fingerprint_of(span, seed));
    }
    constexpr size_t AHEAD = 8;  // the sets are larger than the cache
    uint64_t repeats = 0;
    skipped.assign(batch.spans.size(), 0);
    for (size_t i = 0; i < batch.spans.size(); ++i) {
        for (const Generation* set : {&current_, &previous_})
            if (i + AHEAD < batch.spans.size() && !set->slots.empty())
                prefetch_line(&set->slots[set->home(fingerprints_[i + AHEAD])]);
        const model::Span& span = batch.spans[i];
        if ((span.flags & (model::SPAN_UNTIMED | model::SPAN_UNFINISHED)) != 0 && span.end_ns <= span.start_ns) {
            skipped[i] = 1;
            continue;
        }
        if (current_.count >= GENERATION_SPANS) rotate(time_ms);
        if (current_.insert(fingerprints_[i]) && !previous_.contains(fingerprints_[i])) continue;
        skipped[i] = 1;
        ++repeats;
    }
    return repeats;
}

void SpanDedup::save(std::string& out) const {
    put_zigzag(out, since_ms_);
    for (const Generation* set : {&current_, &previous_}) {
        put_varint(out, set->count);
        for (const uint64_t fingerprint : set->slots)
            if (fingerprint != 0) put_le(out, fingerprint);
    }
}

bool SpanDedup::load(ByteReader& in) {
    if (!in.zigzag64(&since_ms_)) return false;
    for (Generation* set : {&current_, &previous_}) {
        uint64_t count = 0;
        if (!in.varint(&count) || count > GENERATION_SPANS) return false;
        set->reserve(count);  // in slot order, they would cluster in a smaller table
        for (uint64_t fingerprint = 0; count > 0; --count)
            if (!in.le(&fingerprint) || fingerprint == 0 || !set->insert(fingerprint)) return false;
    }
    return true;
}

}  // namespace belfry::trend
