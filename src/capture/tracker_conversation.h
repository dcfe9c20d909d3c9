#pragma once

#include "capture/protocol/parser.h"
#include "capture/tracker_stats.h"

#include <array>
#include <memory>
#include <optional>
#include <span>
#include <string>

namespace belfry::capture {

/// What all conversations of a tracker share.
struct ConversationContext {
    std::span<const ProtocolSpec> specs;
    ParserOptions options;
    ExchangeSink& sink;
    TrackerStats& stats;  // `sink` increments `exchanges`
};

/// Both directions of one layer of a connection: the bytes on the wire, or the plaintext within TLS. It infers the
/// protocol and the role from the content and feeds the protocol's parser.
class Conversation {
  public:
    /// The role is known from `connect` or `accept`, so messages that contradict it are not used for inference.
    void fix_role(Role role) { role_ = fixed_role_ = role; }
    /// The connection was opened during capture, so its first bytes begin a message.
    void mark_opened() { saw_start_ = true; }
    void feed(bool sent, const Chunk& chunk, const ConversationContext& context);
    /// The observed process has closed the socket, before its peer if `closed_first`. `close` follows.
    void fail_unanswered(int64_t time_ns, std::optional<bool> closed_first, const ConversationContext& context);
    /// The peer of a datagram socket has caused an ICMP error.
    void fail_unreachable(int64_t time_ns, const ConversationContext& context);
    void expire(int64_t now_ns, const ConversationContext& context);
    void close(int64_t time_ns, const ConversationContext& context);
    /// Frees the parser and all buffers. The role and the protocol stay, and inference resumes with the next bytes.
    void release(int64_t time_ns, const ConversationContext& context);

    [[nodiscard]] Role role() const { return role_; }
    /// The most recently inferred protocol.
    [[nodiscard]] Protocol protocol() const { return protocol_; }
    /// True once further bytes are of no use: they are encrypted, or inference has given up.
    [[nodiscard]] bool finished() const { return finished_; }
    [[nodiscard]] bool has_parser() const { return parser_ != nullptr; }
    [[nodiscard]] size_t memory_bytes() const;

  private:
    /// Bytes that may begin a message but are too few to tell.
    struct Prefix {
        std::string bytes;
        int64_t time_ns = 0;
    };
    enum class Outcome : uint8_t { unmatched, need_more, matched };
    struct Guess {
        const ProtocolSpec* spec = nullptr;
        Role role = Role::unknown;
        bool need_more = false;  // without a `spec`
    };

    [[nodiscard]] Guess guess(bool sent,
                              std::string_view bytes,
                              std::span<const ProtocolSpec> specs,
                              Transport transport) const;
    [[nodiscard]] bool has_better_guess(bool sent, const Chunk& chunk, const ConversationContext& context) const;
    void infer(bool sent, const Chunk& chunk, const ConversationContext& context);
    /// Tries each protocol that matches the direction's prefix followed by the chunk.
    Outcome try_protocols(bool sent, const Chunk& chunk, const ConversationContext& context);
    /// False if the parser rejected the bytes without having emitted anything from them.
    bool parse(bool sent, const Chunk& chunk, const ConversationContext& context);
    void count_unmatched(bool sent, const Chunk& chunk);

    std::unique_ptr<Parser> parser_;
    std::array<Prefix, 2> prefixes_;  // received, sent
    Protocol protocol_ = Protocol::unknown;
    Role role_ = Role::unknown;
    Role fixed_role_ = Role::unknown;
    bool confirmed_ = false;  // the parser has emitted an exchange
    bool finished_ = false;
    bool saw_start_ = false;  // the unmatched bytes began with a message, as opposed to in the middle of one
    std::optional<bool> last_sent_;
    // Since the last exchange
    uint32_t turns_ = 0;                          // changes of direction
    std::array<uint32_t, 2> unmatched_chunks_{};  // received, sent
    uint32_t tls_records_ = 0;
};

}  // namespace belfry::capture
