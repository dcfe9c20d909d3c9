#pragma once

#include "base/result.h"

#include <atomic>
#include <cstddef>
#include <functional>

namespace belfry::kv {

// How a thread's reads of cached files (cached_file.h) wait for the origin. Each class applies to its thread while it exists.

/// Lets the origin retry throttled requests until `check` fails.
class ReadDeadline {
  public:
    explicit ReadDeadline(std::function<Status()> check);
    ~ReadDeadline();
    ReadDeadline(const ReadDeadline&) = delete;
    ReadDeadline& operator=(const ReadDeadline&) = delete;

    /// False without a deadline.
    [[nodiscard]] static bool has_time_left();

  private:
    const std::function<Status()> check_;
    const ReadDeadline* const outer_;
};

/// Calls a function before each request to the origin, so that a reader that finds its pages cached pays nothing for prefetching.
class MissHandler {
  public:
    explicit MissHandler(std::function<void()> handle);
    ~MissHandler();
    MissHandler(const MissHandler&) = delete;
    MissHandler& operator=(const MissHandler&) = delete;

    /// Runs the innermost handler. Misses within it run none.
    static void notify();

  private:
    const std::function<void()> handle_;
    const MissHandler* const outer_;
};

/// Reads an item only to load its pages. Called by several threads at once.
using Touch = std::function<Status(size_t item)>;

/// Touches the items in [begin, end) with concurrent requests, until one fails. The real read then meets that error, if it needs the item.
void fetch_concurrently(size_t begin, size_t end, const Touch& touch);

/// For a reader of `count` items in order: a miss fetches the next ones concurrently. The window grows with each miss, so a reader
/// that stops early wastes little.
class Prefetcher {
  public:
    static constexpr size_t FIRST_WINDOW = 32;
    static constexpr size_t WINDOW_MAX = 8'192;

    Prefetcher(size_t count, Touch touch, size_t window = FIRST_WINDOW);
    /// Before an item is read. Any thread.
    void at(size_t item) { position_.store(item, std::memory_order_relaxed); }
    [[nodiscard]] size_t position() const { return position_.load(std::memory_order_relaxed); }

  private:
    void fetch_window() const;

    const size_t count_;
    const Touch touch_;
    mutable size_t window_;
    mutable size_t fetched_end_ = 0;
    std::atomic<size_t> position_{0};
    const MissHandler handler_{[this] { fetch_window(); }};
};

}  // namespace belfry::kv
