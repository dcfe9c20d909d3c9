#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <type_traits>
#include <vector>

namespace belfry::store {

/// Memory for the columns of a block: taken piece by piece, given back all at once, and then there for the next block
/// without the work of the kernel for new pages. One thread.
class ColumnMemory {
  public:
    /// Not initialised; valid until `clear`.
    template <typename T>
    [[nodiscard]] std::span<T> take(size_t count) {
        static_assert(std::is_trivially_copyable_v<T> && alignof(T) <= ALIGNMENT);
        return {reinterpret_cast<T*>(take_bytes(count * sizeof(T))), count};
    }
    void clear() {
        size_t kept = 0;
        while (kept < chunks_.size() && kept * CHUNK_BYTES < KEPT_BYTES_MAX && chunks_[kept].bytes == CHUNK_BYTES)
            ++kept;
        chunks_.resize(kept);
        next_ = 0;
        free_ = nullptr;
        free_bytes_ = 0;
    }

    /// False: `take` would allocate.
    [[nodiscard]] bool has_room(size_t bytes) const {
        return bytes <= free_bytes_ || (next_ < chunks_.size() && bytes <= chunks_[next_].bytes);
    }

    /// What it holds, in use or not.
    [[nodiscard]] size_t bytes() const {
        size_t out = 0;
        for (const Chunk& chunk : chunks_)
            out += chunk.bytes;
        return out;
    }

  private:
    static constexpr size_t ALIGNMENT = 16;
    static constexpr size_t CHUNK_BYTES = 1UL << 20;
    static constexpr size_t KEPT_BYTES_MAX = 32UL << 20;  // a block of 8,192 ordinary spans takes a tenth of it

    struct Chunk {
        std::unique_ptr<std::byte[]> memory;
        size_t bytes = 0;
    };

    std::byte* take_bytes(size_t bytes) {
        bytes = (bytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
        if (bytes > free_bytes_) {
            if (next_ == chunks_.size() || chunks_[next_].bytes < bytes) {
                const size_t size = std::max(bytes, CHUNK_BYTES);
                chunks_.insert(chunks_.begin() + static_cast<ptrdiff_t>(next_),
                               {std::make_unique_for_overwrite<std::byte[]>(size), size});
            }
            free_ = chunks_[next_].memory.get();
            free_bytes_ = chunks_[next_++].bytes;
        }
        std::byte* const out = free_;
        free_ += bytes;
        free_bytes_ -= bytes;
        return out;
    }

    std::vector<Chunk> chunks_;
    size_t next_ = 0;  // the chunk after the one that is being used
    std::byte* free_ = nullptr;
    size_t free_bytes_ = 0;
};

}  // namespace belfry::store
