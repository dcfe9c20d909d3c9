#pragma once

#include "base/result.h"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace belfry::forward {

inline constexpr uint64_t OPEN_END = UINT64_MAX;

/// Records that are not delivered yet. Those below `batch_end` are a batch, which always yields the same messages.
struct UnsentRange {
    uint64_t from = 0;
    uint64_t to = OPEN_END;
    uint64_t batch_end = 0;  // 0: no batch has begun
    uint64_t message = 0;    // the batch's next message
    uint64_t piece = 1;      // its next piece: 1 is the whole message, and the halves of n are 2n and 2n + 1
    bool in_doubt = false;   // the server may have stored that piece

    [[nodiscard]] bool is_untouched() const { return !in_doubt && message == 0 && piece == 1; }
};

using TopicOffsets = std::array<uint64_t, 3>;  // of metrics, spans and logs

/// Records that were written while the clock was wrong and showed `from_ms` to `to_ms`.
struct ClockCorrection {
    TopicOffsets from{};
    TopicOffsets to{OPEN_END, OPEN_END, OPEN_END};
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int64_t shift_ms = 0;  // 0: not known yet
};

/// What an uplink needs to continue after a restart. Every number is a varint, in the order of the members:
///
///     version = 1 | id | count x (name sized | count x UnsentRange) | count x ClockCorrection |
///     until the end: name sized | count
struct Checkpoint {
    uint64_t id = 0;  // random; the server tells streams apart by it
    std::map<std::string, std::vector<UnsentRange>> streams;
    std::vector<ClockCorrection> corrections;
    /// Until the server is reachable: dropped items under "STREAM@items", and unreadable records under the stream's name.
    std::map<std::string, uint64_t> unreported_losses = {};

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<Checkpoint> decode(std::string_view bytes);
};

}  // namespace belfry::forward
