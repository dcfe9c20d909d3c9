#include "capture/tracker_conversation.h"

#include "capture/protocol/proxy_header.h"
#include "capture/protocol/tls.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr size_t PREFIX_BYTES_MAX = 4096;
/// A parser that has emitted nothing after this many changes of direction can be replaced by another protocol's.
constexpr uint32_t TURNS_BEFORE_SECOND_GUESS = 4;
/// Inference gives up after this many changes of direction with as many unmatched chunks. A message usually begins at each.
constexpr uint32_t UNMATCHED_TURNS_MAX = 32;
/// The same for one-way traffic.
constexpr uint32_t UNMATCHED_CHUNKS_MAX = 4096;
/// Replaces that limit if the bytes may be the rest of a long message of a known protocol. It is 2 GiB in the usual writes
/// of 8 KiB, and bounds the CPU time spent on copying an endless stream.
constexpr uint32_t MIDSTREAM_CHUNKS_MAX = 1 << 18;
/// Record headers that identify a TLS connection whose handshake was not captured.
constexpr uint32_t TLS_RECORDS_MIN = 3;

}  // namespace

void Conversation::feed(bool sent, const Chunk& chunk, const ConversationContext& context) {
    if (finished_) return;
    const bool is_turn = std::exchange(last_sent_, sent) != sent;
    if (is_turn) ++turns_;
    if (parser_ && is_turn && has_better_guess(sent, chunk, context)) {
        ++context.stats.parser_resets;
        parser_.reset();
    }
    if (!parser_ || !parse(sent, chunk, context)) infer(sent, without_proxy_header(chunk), context);
}

void Conversation::fail_unanswered(int64_t time_ns,
                                   std::optional<bool> closed_first,
                                   const ConversationContext& context) {
    const Sender side = role_ == Role::client ? Sender::client : Sender::server;
    const bool by_server = closed_first == (side == Sender::server);
    if (parser_) parser_->fail_unanswered({.side = side, .time_ns = time_ns, .by_server = by_server}, context.sink);
}

void Conversation::fail_unreachable(int64_t time_ns, const ConversationContext& context) {
    if (parser_ && role_ == Role::client) parser_->fail_unreachable(time_ns, context.sink);
}

void Conversation::expire(int64_t now_ns, const ConversationContext& context) {
    if (parser_) parser_->expire(now_ns, context.sink);
}

void Conversation::close(int64_t time_ns, const ConversationContext& context) {
    if (!parser_) return;
    parser_->close(time_ns, context.sink);
    parser_.reset();
    saw_start_ = false;
}

void Conversation::release(int64_t time_ns, const ConversationContext& context) {
    close(time_ns, context);
    for (Prefix& prefix : prefixes_)
        std::string().swap(prefix.bytes);
}

size_t Conversation::memory_bytes() const {
    return (parser_ ? parser_->memory_bytes() : 0) + prefixes_[0].bytes.capacity() + prefixes_[1].bytes.capacity();
}

Conversation::Guess Conversation::guess(bool sent,
                                        std::string_view bytes,
                                        std::span<const ProtocolSpec> specs,
                                        Transport transport) const {
    Guess out;
    for (const ProtocolSpec& spec : specs) {
        const Match match = spec.match(bytes, transport);
        out.need_more |= match == Match::need_more;
        if (match == Match::no || match == Match::need_more) continue;
        const Role role = (match == Match::from_client) == sent ? Role::client : Role::server;
        if (fixed_role_ == Role::unknown || fixed_role_ == role) return {.spec = &spec, .role = role};
    }
    return out;
}

bool Conversation::has_better_guess(bool sent, const Chunk& chunk, const ConversationContext& context) const {
    if (confirmed_ || turns_ <= TURNS_BEFORE_SECOND_GUESS || chunk.bytes.empty() || parser_->is_confirmed())
        return false;
    const Guess other = guess(sent, chunk.bytes, context.specs, context.options.transport);
    return other.spec != nullptr && other.spec->protocol != protocol_;
}

void Conversation::infer(bool sent, const Chunk& chunk, const ConversationContext& context) {
    Prefix& prefix = prefixes_[sent];
    Outcome outcome = chunk.bytes.empty() ? Outcome::unmatched : try_protocols(sent, chunk, context);
    if (!prefix.bytes.empty() && !chunk.bytes.empty() && outcome != Outcome::matched) {
        // The prefix may be the end of an earlier message, and this chunk the beginning of the next.
        Prefix earlier = std::exchange(prefix, {});
        const Outcome alone = try_protocols(sent, chunk, context);
        if (outcome == Outcome::need_more && alone != Outcome::matched) {
            prefix = std::move(earlier);
        } else {
            outcome = alone;
        }
    }
    if (outcome == Outcome::matched) return;

    const bool can_continue = context.options.transport == Transport::stream && chunk.missing_bytes == 0 &&
                              prefix.bytes.size() + chunk.bytes.size() <= PREFIX_BYTES_MAX;
    if (outcome == Outcome::need_more && can_continue) {
        if (prefix.bytes.empty()) prefix.time_ns = chunk.time_ns;
        prefix.bytes.append(chunk.bytes);
    } else {
        std::string().swap(prefix.bytes);
        count_unmatched(sent, chunk);
    }
}

Conversation::Outcome Conversation::try_protocols(bool sent, const Chunk& chunk, const ConversationContext& context) {
    const Transport transport = context.options.transport;
    const Prefix& prefix = prefixes_[sent];
    const Prefix& opposite = prefixes_[!sent];
    const std::string joined = prefix.bytes.empty() ? "" : prefix.bytes + std::string(chunk.bytes);
    const std::string_view bytes = joined.empty() ? chunk.bytes : joined;
    // Otherwise it may be the end of a message, which would misalign the parser at every attempt.
    const bool opposite_begins_stream =
        !opposite.bytes.empty() && unmatched_chunks_[!sent] == 0 && (saw_start_ || protocol_ == Protocol::unknown);
    ParserOptions options = context.options;
    options.is_midstream = !saw_start_;
    const auto replay = [&](bool direction, const Prefix& held) {
        return held.bytes.empty() || parse(direction, {.bytes = held.bytes, .time_ns = held.time_ns}, context);
    };
    for (std::span<const ProtocolSpec> rest = context.specs;;) {
        const Guess found = guess(sent, bytes, rest, transport);
        if (found.spec == nullptr) return found.need_more ? Outcome::need_more : Outcome::unmatched;
        rest = rest.subspan(static_cast<size_t>(found.spec - rest.data()) + 1);

        parser_ = found.spec->make(options);
        confirmed_ = false;
        const Protocol previous = std::exchange(protocol_, found.spec->protocol);
        role_ = found.role;
        const bool opposite_fits = opposite_begins_stream && found.spec->match(opposite.bytes, transport) != Match::no;
        if ((!opposite_fits || replay(!sent, opposite)) && replay(sent, prefix) && parse(sent, chunk, context)) {
            for (Prefix& held : prefixes_)
                std::string().swap(held.bytes);
            return Outcome::matched;
        }
        protocol_ = previous;
        role_ = fixed_role_;
    }
}

bool Conversation::parse(bool sent, const Chunk& chunk, const ConversationContext& context) {
    if (!parser_) return true;  // it has switched protocols within a replayed prefix
    const uint64_t exchanges_before = context.stats.exchanges;
    const Sender sender = sent == (role_ == Role::client) ? Sender::client : Sender::server;
    const Parser::State state = parser_->feed(sender, chunk, context.sink);
    const bool emitted = context.stats.exchanges != exchanges_before;
    if (emitted) {
        confirmed_ = true;
        turns_ = tls_records_ = 0;
        unmatched_chunks_ = {};
    }
    if (state == Parser::State::parsing) return true;
    if (state != Parser::State::lost) {
        parser_.reset();
        saw_start_ = true;
        finished_ = state == Parser::State::opaque || protocol_ == Protocol::tls;
        return true;
    }
    ++context.stats.parser_resets;
    close(chunk.time_ns, context);
    return emitted;
}

void Conversation::count_unmatched(bool sent, const Chunk& chunk) {
    if (chunk.bytes.empty()) {
        if (unmatched_chunks_[sent] == 0) saw_start_ = false;  // the gap hides the first message
        return;
    }
    ++unmatched_chunks_[sent];
    if (starts_tls_application_data(chunk.bytes) && ++tls_records_ == TLS_RECORDS_MIN) protocol_ = Protocol::tls;
    const uint32_t chunks = unmatched_chunks_[0] + unmatched_chunks_[1];
    // The window updates of HTTP/2 change the direction within a message, but are not unmatched themselves.
    const uint32_t turns = std::min(turns_, saw_start_ ? chunks : 2 * std::ranges::min(unmatched_chunks_));
    finished_ = tls_records_ == TLS_RECORDS_MIN || turns >= UNMATCHED_TURNS_MAX ||
                chunks >= (saw_start_ ? UNMATCHED_CHUNKS_MAX : MIDSTREAM_CHUNKS_MAX);
}

}  // namespace belfry::capture
