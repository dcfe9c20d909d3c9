#pragma once

#include <condition_variable>
#include <cstdint>
#include <mutex>

namespace belfry {

/// Bounds the bytes of requests that are processed at once. Requests wait in order until they fit or are alone. Small ones neither
/// wait nor count, so that heartbeats are not delayed and cannot starve a large request.
class RequestMemory {
  public:
    static constexpr uint64_t SMALL_BYTES = 64ULL << 10;

    explicit RequestMemory(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    class Hold {
      public:
        Hold(RequestMemory& of, uint64_t bytes) : of_(of), bytes_(bytes > SMALL_BYTES ? bytes : 0) {
            if (bytes_ == 0) return;
            std::unique_lock lock(of_.mutex_);
            const uint64_t ticket = of_.arrived_++;
            of_.freed_.wait(lock, [&] {
                return ticket == of_.admitted_ && (of_.bytes_ == 0 || of_.bytes_ + bytes_ <= of_.bytes_max_);
            });
            of_.bytes_ += bytes_;
            if (++of_.admitted_ < of_.arrived_) of_.freed_.notify_all();
        }
        ~Hold() {
            if (bytes_ == 0) return;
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
    std::mutex mutex_;  // guards what follows
    std::condition_variable freed_;
    uint64_t bytes_ = 0;
    uint64_t arrived_ = 0;
    uint64_t admitted_ = 0;
};

}  // namespace belfry
