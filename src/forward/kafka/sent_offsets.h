#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::forward {

// How `kafka.send` stores its offsets in the metadata of a committed offset on the external cluster: "12,0,7", by source
// partition. A final "," says that the local checkpoint covers them. A final ",+" says that they continue in the next
// consumer group, because a broker limits the size of the metadata.

struct SentOffsets {
    std::vector<uint64_t> positions;
    bool is_checkpointed = false;
};

inline constexpr size_t OFFSET_METADATA_BYTES_MAX = 4'000;

/// One text for each consumer group.
[[nodiscard]] std::vector<std::string> encode_sent_offsets(const SentOffsets& offsets);
/// Appends one of these texts. True: another one follows. Nothing: it is malformed.
[[nodiscard]] std::optional<bool> decode_sent_offsets(std::string_view text, SentOffsets& to);

}  // namespace belfry::forward
