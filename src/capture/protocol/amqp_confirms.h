#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

namespace belfry::capture {

/// Follows the publisher confirms of a connection, in which one frame can settle all publications up to its delivery tag.
class AmqpConfirms {
  public:
    /// The next publication on the channel has tag 1.
    void start(uint64_t channel);
    /// The number of publications that an ack or a nack settles; 1 if the earlier confirms are unknown.
    [[nodiscard]] uint64_t settle(uint64_t channel, uint64_t tag, bool multiple);
    [[nodiscard]] size_t memory_bytes() const { return (settled_up_to_.size() + settled_early_.size()) * ENTRY_BYTES; }

  private:
    static constexpr size_t ENTRY_BYTES = 64;
    void forget_if_full();

    std::map<uint64_t, uint64_t> settled_up_to_;             // by channel
    std::set<std::pair<uint64_t, uint64_t>> settled_early_;  // channel and tag
};

}  // namespace belfry::capture
