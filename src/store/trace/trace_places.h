#pragma once

#include "base/growing_array.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "store/trace/span_table.h"

#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::store {

/// Finds the traces of a table by their ids.
class TracePlaces {
  public:
    using Traces = GrowingArray<SpanTable::Trace>;

    [[nodiscard]] std::optional<uint32_t> find(const Traces& traces, const model::TraceId& id) const {
        if (slots_.empty()) return std::nullopt;
        const uint32_t place = slots_[slot_of(traces, id, hash_of(id))].place;
        return place == SpanTable::NONE ? std::nullopt : std::optional(place);
    }
    /// The last trace, whose id is not in here yet.
    void add_last(const Traces& traces);
    /// Asks for the memory that `find` begins with.
    void prefetch(const model::TraceId& id) const {
        if (!slots_.empty()) prefetch_line(&slots_[hash_of(id) & (slots_.size() - 1)]);
    }
    [[nodiscard]] uint64_t memory_bytes() const { return slots_.capacity() * sizeof(Slot); }
    void clear() {
        std::fill(slots_.begin(), slots_.end(), Slot());
        count_ = 0;
    }

  private:
    /// Open addressing, a power of two. The tag spares looks at other traces.
    struct Slot {
        uint32_t tag = 0;
        uint32_t place = SpanTable::NONE;  // NONE: free
    };
    static constexpr size_t SLOTS_MIN = 256;

    [[nodiscard]] static uint64_t hash_of(const model::TraceId& id) {
        return hash64({reinterpret_cast<const char*>(id.data()), id.size()});
    }
    [[nodiscard]] static uint32_t tag_of(uint64_t hash) { return static_cast<uint32_t>(hash >> 32); }
    /// Where it stands or would stand.
    [[nodiscard]] size_t slot_of(const Traces& traces, const model::TraceId& id, uint64_t hash) const;

    std::vector<Slot> slots_;
    size_t count_ = 0;
};

}  // namespace belfry::store
