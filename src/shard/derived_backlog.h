#pragma once

#include "base/result.h"

#include <deque>
#include <functional>
#include <mutex>
#include <string>

namespace belfry::shard {

/// The batches of span metrics and log counts that a shard has yet to give the threshold engine, as during a leader election. It is
/// part of the checkpoint. Any thread.
class DerivedBacklog {
  public:
    explicit DerivedBacklog(size_t bytes_max = 16 << 20) : bytes_max_(bytes_max) {}

    /// Past the limit, the oldest batches are dropped and logged.
    void add(std::string batch);
    /// Sends the batches in order, and stops at a transient error. Returns whether all are done. One thread.
    bool flush(const std::function<Status(std::string_view batch)>& send);
    void clear();

    [[nodiscard]] std::string encode() const;
    /// Adds the batches of `encode`.
    [[nodiscard]] Status restore(std::string_view bytes);

  private:
    void remove_oldest();

    const size_t bytes_max_;
    mutable std::mutex mutex_;  // guards everything below
    std::deque<std::string> batches_;
    size_t bytes_ = 0;
    uint64_t removed_ = 0;  // batches
};

}  // namespace belfry::shard
