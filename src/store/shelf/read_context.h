#pragma once

#include "base/result.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

namespace belfry::store {

struct Manifest;

/// Corruption that a read has met. The views are valid during the call that gets it.
struct Damage {
    enum class Effect {
        skipped,   // the block's data is missing from the result
        bypassed,  // an index was unusable; the result is complete
        lost,      // the data was found corrupt earlier and is gone
    };
    Effect effect = Effect::skipped;
    std::string_view file;   // name in the store's directory
    std::string_view block;  // which part of the file; empty if it is `lost`
    std::string_view reason;
};

[[nodiscard]] inline bool is_corruption(const Error& error) {
    return error.code == Code::damaged || error.code == Code::corrupt;
}

/// What the caller of a read supplies. With the default, a corrupt block fails the read and memory is not accounted for. The
/// functions may be called from several threads at once.
struct ReadContext {
    /// The read continues without the data, unless this returns an error.
    std::function<Status(const Damage& damage)> on_damage;
    std::function<Status(uint64_t bytes)> charge_memory;
    std::function<void(uint64_t bytes)> release_memory;
    /// The limit of the whole query. A read that can trade time for memory stays within `buffer_bytes_max`.
    uint64_t memory_bytes_max = UINT64_MAX;
    /// Calls `part` with each number below `parts`, on up to `threads` threads at once. Null: the caller reads alone.
    std::function<void(size_t parts, const std::function<void(size_t)>& part)> run_parts;
    size_t threads = 1;

    /// How many blocks are read at once: one per thread, as far as the memory limit allows.
    [[nodiscard]] size_t lanes() const;
    /// Calls `work` for the items below `count` in parallel, starting them in order, until a call returns false. Calls with the
    /// same lane do not overlap. Returns how many were started.
    size_t for_each(size_t count, const std::function<bool(size_t item, size_t lane)>& work) const;
    /// The same until an item fails. Returns the error of the first such item.
    [[nodiscard]] Status try_each(size_t count, const std::function<Status(size_t item, size_t lane)>& work) const;

    [[nodiscard]] uint64_t buffer_bytes_max() const { return memory_bytes_max / 4; }
    /// Succeeds if `error` is corruption and the read may continue without the block. Otherwise returns the error.
    [[nodiscard]] Status skip(std::string_view file, std::string_view block, const Error& error) const;
    /// Succeeds if `error` is corruption: the read continues without the index.
    [[nodiscard]] Status bypass(std::string_view file, std::string_view block, const Error& error) const;
    /// Reports the data between these times, inclusive, that the store has lost.
    [[nodiscard]] Status report_losses(const Manifest& manifest, int64_t min_ms, int64_t max_ms) const;

    /// The default context, for those that keep a reference.
    [[nodiscard]] static const ReadContext& strict();
};

/// The memory that one read holds, charged to its query until this is destroyed. One thread.
class HeldMemory {
  public:
    explicit HeldMemory(const ReadContext& context) : context_(context) {}
    ~HeldMemory();
    HeldMemory(const HeldMemory&) = delete;
    HeldMemory& operator=(const HeldMemory&) = delete;

    /// Only growth beyond the previous peak is charged, so most calls cost a comparison.
    [[nodiscard]] Status grow_to(uint64_t bytes);

  private:
    const ReadContext& context_;  // outlives this
    uint64_t charged_bytes_ = 0;
};

}  // namespace belfry::store
