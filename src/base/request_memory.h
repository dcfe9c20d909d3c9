#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace belfry {

/// Bounds the bytes of requests that are processed at once. A request waits until it fits or is the only one. Small ones never
/// wait, so that heartbeats are not delayed.
class RequestMemory {
  public:
    static constexpr uint64_t SMALL_BYTES = 64ULL << 10;

    explicit RequestMemory(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    class Hold {
      public:
        Hold(RequestMemory& of, uint64_t bytes) : of_(of), bytes_(bytes) {
            std::unique_lock lock(of_.mutex_);
            of_.freed_.wait(lock, [&] {
                return bytes_ <= SMALL_BYTES || of_.bytes_ == 0 || of_.bytes_ + bytes_ <= of_.bytes_max_;
            });
            of_.bytes_ += bytes_;
        }
        ~Hold() {
            const std::lock_guard lock(of_.mutex_);
            of_.bytes_ -= bytes_;
            of_.freed_.notify_all();
        }
        Hold(const Hold&) = delete;
        Hold& operator=(const Hold&) = delete;

      private:
        RequestMemory& of_;
        const uint64_t bytes_;
    };

  private:
    const uint64_t bytes_max_;
    std::mutex mutex_;  // guards bytes_
    std::condition_variable freed_;
    uint64_t bytes_ = 0;
};

}  // namespace belfry
