#pragma once

#include "base/bytes.h"
#include "model/span.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::trend {

/// Recognizes retried spans, however the sender batches them, by 64-bit fingerprints. It keeps two generations of them; a
/// generation ends when it is full or old. One thread.
class SpanDedup {
  public:
    static constexpr size_t GENERATION_SPANS = 1 << 19;  // 8 MiB
    static constexpr int64_t GENERATION_MS = 15 * 60'000;

    /// Remembers the spans, and sets `skipped` to a byte for each: 1 if it was seen before, has not ended or only adds tags.
    /// As in the trace store, reports with the same IDs, service, kind and start time are one span.
    /// Returns the number of those that were seen before.
    uint64_t mark(std::string_view tenant,
                  const model::SpanBatch& batch,
                  int64_t time_ms,
                  std::vector<uint8_t>& skipped);

    void save(std::string& out) const;
    [[nodiscard]] bool load(ByteReader& in);

  private:
    /// A hash set with linear probing; 0 is a free slot.
    struct Generation {
        std::vector<uint64_t> slots;  // a power of two, at most half of them used
        size_t count = 0;

        [[nodiscard]] size_t home(uint64_t fingerprint) const { return fingerprint >> 1 & (slots.size() - 1); }
        [[nodiscard]] bool contains(uint64_t fingerprint) const;
        /// False when it was there.
        bool insert(uint64_t fingerprint);
        void reserve(size_t total);
    };
    void rotate(int64_t time_ms);

    Generation current_;
    Generation previous_;
    int64_t since_ms_ = 0;                // of `current_`
    std::vector<uint64_t> fingerprints_;  // of one batch; keeps its memory
};

}  // namespace belfry::trend
