#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>

namespace belfry::kafka {

/// The memory of the fetch responses of all connections, until they are sent. Fetches never wait for it, because consumers
/// that stop reading would then block all others. Instead, responses get smaller as the memory runs out. Any thread.
class FetchMemory {
  public:
    static constexpr uint64_t RESPONSE_BYTES_MIN = 64ULL << 10;

    explicit FetchMemory(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    /// The share of one response.
    class Hold {
      public:
        Hold() = default;
        ~Hold() { resize(0); }
        Hold(const Hold&) = delete;
        Hold& operator=(const Hold&) = delete;

        /// Replaces the share. Returns how many of the `wanted` record bytes the response may have.
        [[nodiscard]] uint64_t reserve(FetchMemory& of, uint64_t wanted) {
            resize(0);
            of_ = &of;
            const uint64_t free_bytes = of.bytes_max_ - std::min(of.bytes_max_, of.bytes_.load());
            resize(std::min(wanted, std::max(RESPONSE_BYTES_MIN, free_bytes / FREE_DIVISOR)));
            return bytes_;
        }
        /// To the record bytes that the response really has.
        void resize(uint64_t bytes) {
            if (of_ == nullptr || bytes == bytes_) return;
            of_->bytes_ += COPIES * (bytes - bytes_);  // wraps around to subtract
            bytes_ = bytes;
        }

      private:
        FetchMemory* of_ = nullptr;  // outlives this
        uint64_t bytes_ = 0;
    };

  private:
    static constexpr uint64_t COPIES = 2;  // the records as read, and the encoded response
    static constexpr uint64_t FREE_DIVISOR = 8;

    const uint64_t bytes_max_;
    std::atomic<uint64_t> bytes_ = 0;
};

}  // namespace belfry::kafka
