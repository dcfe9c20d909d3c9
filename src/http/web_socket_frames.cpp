#include "http/web_socket_frames.h"

#include "base/utf8.h"

namespace belfry::http {
namespace {

using Kind = SocketMessage::Kind;

constexpr uint8_t LAST = 0x80;      // of the first byte
constexpr uint8_t RESERVED = 0x70;  // of extensions, which are not offered
constexpr uint8_t MASKED = 0x80;    // of the second
constexpr uint8_t CONTINUES = 0;    // the kind of all frames of a message but the first
constexpr uint64_t IN_TWO_BYTES = 126;
constexpr uint64_t IN_EIGHT_BYTES = 127;

uint8_t byte_of(std::string_view bytes, size_t i) {
    return static_cast<uint8_t>(bytes[i]);
}

/// Codes that may stand in a frame: the registered ones but those that only describe, and those of libraries and programs.
bool may_be_sent(uint16_t code) {
    return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) || (code >= 3000 && code <= 4999);
}

std::optional<SocketFault> read_close(std::string_view payload, SocketMessage& out) {
    if (payload.empty()) return std::nullopt;
    if (payload.size() == 1) return SocketFault{SocketEnd::protocol_error, "close frame with a truncated status code"};
    const auto code = static_cast<uint16_t>(byte_of(payload, 0) << 8 | byte_of(payload, 1));
    if (!may_be_sent(code)) return SocketFault{SocketEnd::protocol_error, "close frame with an unknown status code"};
    out.end = static_cast<SocketEnd>(code);
    out.bytes = payload.substr(2);
    if (!is_utf8(out.bytes)) return SocketFault{SocketEnd::not_text, "the close reason is not UTF-8"};
    return std::nullopt;
}

}  // namespace

size_t SocketReader::head_bytes() const {
    if (head_.size() < 2 || ((byte_of(head_, 1) & MASKED) != 0) != is_masked_) return 2;
    const uint64_t length = byte_of(head_, 1) & ~MASKED;
    return 2 + (length == IN_TWO_BYTES ? 2 : length == IN_EIGHT_BYTES ? 8 : 0) + (is_masked_ ? sizeof mask_ : 0);
}

std::optional<SocketFault> SocketReader::begin_frame() {
    const auto fault = [](std::string_view reason) { return SocketFault{SocketEnd::protocol_error, reason}; };
    const uint8_t first = byte_of(head_, 0);
    if ((first & RESERVED) != 0) return fault("frame uses an extension that was not negotiated");
    if (((byte_of(head_, 1) & MASKED) != 0) != is_masked_)
        return fault(is_masked_ ? "client frames must be masked" : "server frames must not be masked");
    left_ = byte_of(head_, 1) & ~MASKED;
    size_t at = 2;
    if (left_ >= IN_TWO_BYTES) {
        const size_t count = left_ == IN_TWO_BYTES ? 2 : 8;
        left_ = 0;
        for (size_t i = 0; i < count; ++i)
            left_ = left_ << 8 | byte_of(head_, at++);
        if (left_ < IN_TWO_BYTES || (count == 8 && left_ <= UINT16_MAX))
            return fault("frame length is not minimally encoded");
    }
    for (uint8_t& part : mask_)
        part = is_masked_ ? byte_of(head_, at++) : uint8_t{0};
    mask_at_ = 0;
    is_last_ = (first & LAST) != 0;
    const uint8_t kind = first & 0x0f;
    is_control_ = kind >= static_cast<uint8_t>(Kind::close);
    if (is_control_) {
        if (kind > static_cast<uint8_t>(Kind::pong)) return fault("unknown frame opcode");
        if (!is_last_ || left_ > CONTROL_BYTES_MAX)
            return fault("a control frame must be unfragmented and at most 125 bytes");
        control_kind_ = static_cast<Kind>(kind);
        return std::nullopt;
    }
    if (kind > static_cast<uint8_t>(Kind::binary)) return fault("unknown frame opcode");
    if ((kind == CONTINUES) != message_.has_value()) return fault("frames of two messages are interleaved");
    if (!message_) message_ = SocketMessage{.kind = static_cast<Kind>(kind), .bytes = {}};
    if (left_ > message_bytes_max_ - message_->bytes.size())
        return SocketFault{SocketEnd::too_large, "the message is too long"};
    return std::nullopt;
}

std::optional<SocketFault> SocketReader::end_frame(std::vector<SocketMessage>& out) {
    if (is_control_) {
        SocketMessage message{.kind = control_kind_, .bytes = {}};
        if (control_kind_ != Kind::close) {
            message.bytes = std::exchange(control_, {});
        } else if (auto fault = read_close(std::exchange(control_, {}), message)) {
            return fault;
        }
        out.push_back(std::move(message));
        return std::nullopt;
    }
    if (!is_last_) return std::nullopt;
    if (message_->kind == Kind::text && !is_utf8(message_->bytes))
        return SocketFault{SocketEnd::not_text, "a text message is not UTF-8"};
    out.push_back(std::move(*message_));
    message_.reset();
    return std::nullopt;
}

std::optional<SocketFault> SocketReader::read(std::string_view bytes, std::vector<SocketMessage>& out) {
    while (!bytes.empty()) {
        if (!in_payload_) {
            head_ += bytes.front();
            bytes.remove_prefix(1);
            if (head_.size() < 2 || head_.size() < head_bytes()) continue;
            if (auto fault = begin_frame()) return fault;
            head_.clear();
            in_payload_ = true;
        }
        const size_t taken = std::min<uint64_t>(bytes.size(), left_);
        std::string& payload = is_control_ ? control_ : message_->bytes;
        const size_t begin = payload.size();
        payload.append(bytes.substr(0, taken));
        for (size_t i = begin; i < payload.size(); ++i)
            payload[i] = static_cast<char>(byte_of(payload, i) ^ mask_[mask_at_++ % sizeof mask_]);
        bytes.remove_prefix(taken);
        left_ -= taken;
        if (left_ > 0) continue;
        in_payload_ = false;
        if (auto fault = end_frame(out)) return fault;
    }
    return std::nullopt;
}

void append_frame(std::string& out, Kind kind, std::string_view payload) {
    out += static_cast<char>(LAST | static_cast<uint8_t>(kind));
    const uint64_t length = payload.size();
    const int length_bytes = length < IN_TWO_BYTES ? 0 : length <= UINT16_MAX ? 2 : 8;
    out += static_cast<char>(length_bytes == 0 ? length : length_bytes == 2 ? IN_TWO_BYTES : IN_EIGHT_BYTES);
    for (int i = length_bytes - 1; i >= 0; --i)
        out += static_cast<char>(length >> (8 * i));
    out += payload;
}

void append_masked_frame(std::string& out, Kind kind, std::string_view payload, std::string_view mask) {
    const size_t begin = out.size();
    append_frame(out, kind, payload);
    out[begin + 1] = static_cast<char>(byte_of(out, begin + 1) | MASKED);
    out.insert(out.size() - payload.size(), mask);
    for (size_t i = 0, at = out.size() - payload.size(); i < payload.size(); ++i)
        out[at + i] = static_cast<char>(payload[i] ^ mask[i % mask.size()]);
}

void append_close_frame(std::string& out, SocketEnd end, std::string_view reason) {
    std::string payload;
    if (end != SocketEnd::none_given) {
        payload += static_cast<char>(static_cast<uint16_t>(end) >> 8);
        payload += static_cast<char>(static_cast<uint16_t>(end));
        reason = reason.substr(0, SocketReader::CONTROL_BYTES_MAX - payload.size());
        payload += reason.substr(0, utf8_prefix(reason));
    }
    append_frame(out, Kind::close, payload);
}

}  // namespace belfry::http
