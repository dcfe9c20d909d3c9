#pragma once

#include "config/load.h"

#include <cstdint>
#include <memory>
#include <string>

namespace belfry::app {

/// What this process may use: the machine's memory, or less where a control group (version 1 or 2, its own or one above)
/// or `ulimit -v` says so. `root` stands before /proc and /sys.
[[nodiscard]] uint64_t memory_limit_bytes(const std::string& root = "");

/// Reduces budgets that are not configured where there is little memory, and sets that of all queries together. Reports
/// name "memory of this machine" as the source of these values.
[[nodiscard]] config::Loaded fit_to_memory(config::Loaded loaded, uint64_t memory_bytes);

/// Sheds queries, large requests and connections before the process reaches `memory_bytes`. Process-wide.
void shed_load_below(uint64_t memory_bytes);

/// Charges `pool` until the result is destroyed. Null: the pool does not have that much.
[[nodiscard]] std::shared_ptr<void> reserve_from(const std::shared_ptr<query::MemoryPool>& pool, uint64_t bytes);

/// Keeps the freed memory that glibc retains for each thread small in relation to the limit of all queries.
/// Process-wide.
void limit_allocator_retention(const config::Config& config);

/// Unmaps the program's code and constants, much of which only startup needs. What runs again comes back
/// from the file's cache, page by page.
void release_start_code();

/// Gives freed memory back to the kernel. The C library keeps it for each thread, hundreds of megabytes after some queries. One
/// thread.
class FreedMemory {
  public:
    explicit FreedMemory(uint64_t growth_bytes_min = 32ULL << 20) : growth_bytes_min_(growth_bytes_min) {}

    /// Does nothing unless the process has grown by `growth_bytes_min` since the last time. May take some milliseconds.
    /// `is_in_use` says that queries hold memory now, which a later call must return.
    void release(bool is_in_use = false);

  private:
    uint64_t growth_bytes_min_;
    uint64_t last_bytes_ = 0;  // the least since the last time
};

}  // namespace belfry::app
