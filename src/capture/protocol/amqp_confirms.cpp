#include "capture/protocol/amqp_confirms.h"

#include <algorithm>

namespace belfry::capture {

void AmqpConfirms::forget_if_full() {
    constexpr size_t BYTES_MAX = 64 << 10;
    if (memory_bytes() >= BYTES_MAX) *this = {};
}

void AmqpConfirms::start(uint64_t channel) {
    forget_if_full();
    settled_early_.erase(settled_early_.lower_bound({channel, 0}), settled_early_.lower_bound({channel + 1, 0}));
    settled_up_to_[channel] = 0;
}

uint64_t AmqpConfirms::settle(uint64_t channel, uint64_t tag, bool multiple) {
    forget_if_full();
    uint64_t& up_to = settled_up_to_.try_emplace(channel, tag).first->second;
    if (tag <= up_to) return 1;
    uint64_t count = 1;
    if (multiple) {
        const auto begin = settled_early_.lower_bound({channel, 0});
        const auto end = settled_early_.upper_bound({channel, tag});
        count = tag - std::exchange(up_to, tag) - static_cast<uint64_t>(std::distance(begin, end));
        settled_early_.erase(begin, end);
    } else {
        settled_early_.emplace(channel, tag);
    }
    while (settled_early_.erase({channel, up_to + 1}) > 0)
        ++up_to;
    return std::max<uint64_t>(count, 1);
}

}  // namespace belfry::capture
