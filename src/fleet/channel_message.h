#pragma once

#include "base/bytes.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::fleet {

inline constexpr std::string_view CHANNEL_PATH = "/api/v1/belfry/agents/channel";
/// A response is split into messages that a server's WebSocket accepts.
inline constexpr size_t CHANNEL_CHUNK_BYTES = 60 << 10;

/// A binary WebSocket message between a server and an agent. The format is in docs/internals/fleet.md.
struct ChannelMessage {
    enum class Kind : uint8_t { task = 1, cancel, chunk, done, failed };  // the server sends the first two

    Kind kind = Kind::task;
    uint64_t call = 0;
    std::string_view payload;

    [[nodiscard]] std::string encode() const {
        std::string out(1, static_cast<char>(kind));
        put_varint(out, call);
        return out.append(payload);
    }

    /// The payload points into `bytes`. The kind may be one that this version does not know.
    [[nodiscard]] static std::optional<ChannelMessage> decode(std::string_view bytes) {
        ByteReader reader(bytes);
        ChannelMessage out;
        if (!reader.le(&out.kind) || !reader.varint(&out.call)) return std::nullopt;
        out.payload = {reader.position(), reader.left()};
        return out;
    }
};

}  // namespace belfry::fleet
