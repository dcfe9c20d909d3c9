#pragma once

#include "store/shelf/read_context.h"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

namespace belfry::store {

/// The most blocks that a lane reads in one round. Short rounds let concurrent scans take turns on the threads.
inline constexpr size_t LANE_BLOCKS_MAX = 32;

/// Reads the blocks of a scan in parallel, shortly before the scan needs them. The scan still consumes them in order on its own
/// thread, so its result does not depend on the number of threads. Reading ahead is speculative: the scan reads a block that
/// failed again and reports the error then, and it counts a block against its limits only when it takes it. One thread.
///
/// `Block` has a member `memory_bytes`.
template <typename Block>
class ReadAhead {
  public:
    /// Called by several threads at once, but only during `take`, and by one at a time for each lane.
    using Read = std::function<Result<Block>(size_t position, size_t lane)>;

    /// `context` outlives this.
    ReadAhead(const ReadContext& context, size_t block_count, Read read)
        : context_(context), block_count_(block_count), read_(std::move(read)) {}

    /// Nothing: the caller has to read this block itself. Positions should ascend.
    [[nodiscard]] std::optional<Block> take(size_t position) {
        if (position >= first_ + round_.size()) read_round(position);
        if (position < first_ || position >= first_ + round_.size()) return std::nullopt;
        std::optional<Block> out = std::exchange(round_[position - first_], std::nullopt);
        if (out) waiting_bytes_ -= out->memory_bytes;
        return out;
    }
    /// Of the blocks that are not taken yet.
    [[nodiscard]] uint64_t waiting_bytes() const { return waiting_bytes_; }

  private:
    static constexpr uint64_t LANE_WAITING_BYTES_MAX = 4ULL << 20;

    // Rounds grow with the blocks consumed so far, so a scan that stops early has wasted at most a third of its work.
    void read_round(size_t position) {
        const size_t lanes = context_.lanes();
        const size_t count = std::min({position / 2, lanes * LANE_BLOCKS_MAX, block_count_ - position});
        first_ = position;
        round_.clear();
        waiting_bytes_ = 0;
        if (lanes < 2 || count < 2) return;
        round_.resize(count);
        round_.resize(context_.for_each(count, [&](size_t i, size_t lane) {
            Result<Block> block = read_(position + i, lane);
            if (!block) return false;
            const uint64_t bytes = round_[i].emplace(*std::move(block)).memory_bytes;
            return (waiting_bytes_ += bytes) < lanes * LANE_WAITING_BYTES_MAX;
        }));
    }

    const ReadContext& context_;
    const size_t block_count_;
    const Read read_;
    size_t first_ = 0;  // the position of `round_[0]`
    std::vector<std::optional<Block>> round_;
    std::atomic<uint64_t> waiting_bytes_{0};
};

/// Whether a filter that the scan's reader applies again is still worth applying to the rest of a block.
[[nodiscard]] constexpr bool is_selective(size_t seen, size_t accepted) {
    constexpr size_t SAMPLE = 16;
    return accepted <= SAMPLE + seen / 2;
}

}  // namespace belfry::store
