#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::http {

// Frames of the WebSocket protocol (RFC 6455, section 5) in both directions. Pure; no extension is offered.

/// Why a socket ends (section 7.4.1).
enum class SocketEnd : uint16_t {
    normal = 1000,
    going_away = 1001,
    protocol_error = 1002,
    none_given = 1005,  // never sent
    not_text = 1007,
    policy_violation = 1008,
    too_large = 1009,
    internal = 1011,
};

struct SocketMessage {
    enum class Kind : uint8_t { text = 1, binary = 2, close = 8, ping = 9, pong = 10 };  // as on the wire
    Kind kind = Kind::text;
    std::string bytes;                      // of a close its reason
    SocketEnd end = SocketEnd::none_given;  // of a close
};

struct SocketFault {
    SocketEnd end = SocketEnd::protocol_error;
    std::string_view reason;
};

enum class SocketPeer : uint8_t { client, server };

/// What the peer sends. Memory grows with what has arrived, not with the length that a frame claims.
class SocketReader {
  public:
    explicit SocketReader(size_t message_bytes_max, SocketPeer peer = SocketPeer::client)
        : message_bytes_max_(message_bytes_max), is_masked_(peer == SocketPeer::client) {}

    /// Takes all of `bytes` and appends the messages that they complete. After a fault nothing more can be read.
    [[nodiscard]] std::optional<SocketFault> read(std::string_view bytes, std::vector<SocketMessage>& out);

    static constexpr size_t CONTROL_BYTES_MAX = 125;

  private:
    [[nodiscard]] size_t head_bytes() const;
    [[nodiscard]] std::optional<SocketFault> begin_frame();
    [[nodiscard]] std::optional<SocketFault> end_frame(std::vector<SocketMessage>& out);

    const size_t message_bytes_max_;
    const bool is_masked_;
    std::string head_;  // of the frame that begins
    bool in_payload_ = false;
    bool is_control_ = false;
    bool is_last_ = false;  // of its message
    uint64_t left_ = 0;     // of the payload
    uint8_t mask_[4] = {};
    size_t mask_at_ = 0;
    std::string control_;
    std::optional<SocketMessage> message_;  // under way
    SocketMessage::Kind control_kind_ = SocketMessage::Kind::ping;
};

/// One whole frame; servers do not mask.
void append_frame(std::string& out, SocketMessage::Kind kind, std::string_view payload);
/// As a client sends it. `mask` has four random bytes.
void append_masked_frame(std::string& out, SocketMessage::Kind kind, std::string_view payload, std::string_view mask);
void append_close_frame(std::string& out, SocketEnd end, std::string_view reason);

}  // namespace belfry::http
