#include "cluster/links/link.h"

#include "base/bytes.h"
#include "cluster/links/stats.h"
#include "net/loop.h"

namespace belfry::cluster {
namespace {

constexpr size_t MESSAGE_BYTES_MOSTLY = 9 * PIECE_BYTES_MAX;  // entries of the log come in messages of 1 MiB

// A path that drops only large packets (an MTU black hole) would carry heartbeats but no writes, and its leader would stay in
// office. Nothing overtakes a padded ping in the TCP stream, so such a path fails like a partition, also after a reconnect.
constexpr size_t PADDED_PING_BYTES = 10'000;  // more than a jumbo frame
constexpr int64_t PADDED_PING_MS = 5'000;

bool is_part_of_message(PieceKind kind) {
    return kind == PieceKind::message || kind == PieceKind::call || kind == PieceKind::answer;
}

}  // namespace

Link::Link(net::Connection& connection, LinkOwner& owner, bool connected_by_us)
    : connection_(connection), owner_(owner), connected_by_us_(connected_by_us) {
    connection_.set_deadline_ms(GREETING_MS);
}

void Link::close(std::string why) {
    if (connection_.closing()) return;
    if (why_.empty()) why_ = std::move(why);  // a refusal is the better reason
    connection_.close();
}

void Link::send(PieceKind kind, uint32_t id, std::string message) {
    if (!greeted_ || connection_.closing()) return;
    outbox_.add(kind, id, std::move(message));
    has_sent_ = true;
    write_on();
}

void Link::write_on() {
    while (greeted_ && !connection_.closing() && connection_.unwritten_bytes() < WRITTEN_BYTES_MAX) {
        std::string piece;
        if (!outbox_.next(piece)) return;
        link_sent_bytes_total.add(piece.size());
        connection_.write({std::move(piece), {}, {}});
    }
}

void Link::on_bytes(std::string_view bytes) {
    heard_ms_ = connection_.loop().now_ms();
    probing_ = false;
    link_received_bytes_total.add(bytes.size());
    while (!connection_.closing()) {
        if (head_.size() < PIECE_HEADER_BYTES) {
            const std::string_view more = bytes.substr(0, PIECE_HEADER_BYTES - head_.size());
            head_ += more;
            bytes.remove_prefix(more.size());
            if (head_.size() < PIECE_HEADER_BYTES) return;
            const Result<PieceHeader> header = read_piece_header(head_);
            if (!header.ok()) return close(header.error().message);
            piece_ = *header;
        }
        const std::string_view content = bytes.substr(0, piece_.bytes - piece_bytes_);
        add_content(content);
        bytes.remove_prefix(content.size());
        if (piece_bytes_ < piece_.bytes) return;
        head_.clear();
        piece_bytes_ = 0;
        if (const Status taken = take_piece(); !taken.ok()) return close(taken.error().message);
    }
}

/// Messages grow where they will be handed on from.
void Link::add_content(std::string_view bytes) {
    piece_bytes_ += bytes.size();
    if (!greeted_ || !is_part_of_message(piece_.kind)) {
        words_ += bytes;
        return;
    }
    std::string& message = incomplete_[{piece_.kind, piece_.id}];
    if (message.empty()) message.reserve(piece_.last ? piece_.bytes : MESSAGE_BYTES_MOSTLY);
    message += bytes;
    incomplete_bytes_ += bytes.size();
}

Status Link::take_greeting(std::string_view content) {
    if (greeted_) return make_error(Code::corrupt, "duplicate handshake");
    peer_ = TRY(decode_greeting(content));
    greeted_ = true;
    connection_.set_deadline_ms(PING_MS);
    if (const Status fits = owner_.on_greeting(*this, peer_); !fits.ok()) {
        // the other side is told, and closes when it has read it; GREETING_MS later we do
        std::string refusal;
        put_piece(refusal, {.kind = PieceKind::refusal}, fits.error().message);
        connection_.write({std::move(refusal), {}, {}});
        connection_.end_writing();
        greeted_ = false;
        why_ = fits.error().message;
        connection_.set_deadline_ms(GREETING_MS);
        return {};
    }
    ping(PADDED_PING_BYTES);
    return {};
}

Status Link::take_piece() {
    const std::string words = std::exchange(words_, {});
    if (piece_.kind == PieceKind::greeting) return take_greeting(words);
    if (piece_.kind == PieceKind::refusal) return make_error(Code::conflict, "rejected: {}", words.substr(0, 1000));
    if (!greeted_) return why_.empty() ? Status(make_error(Code::corrupt, "missing handshake")) : Status();
    if (piece_.kind == PieceKind::ping) {
        send(PieceKind::pong, 0, words.substr(0, sizeof(int64_t)));
        return {};
    }
    if (piece_.kind == PieceKind::pong) {
        if (words.size() >= sizeof(int64_t))
            round_trip_ms_ = connection_.loop().now_ms() - get_le<int64_t>(words.data());
        return {};
    }
    if (incomplete_bytes_ > INCOMPLETE_BYTES_MAX)
        return make_error(Code::too_large, "more than {} bytes of incomplete messages", INCOMPLETE_BYTES_MAX);
    if (!piece_.last) return {};
    auto whole = incomplete_.extract({piece_.kind, piece_.id});
    incomplete_bytes_ -= whole.mapped().size();
    if (whole.mapped().capacity() > 2 * whole.mapped().size()) whole.mapped().shrink_to_fit();  // it may be kept
    hand_on(std::move(whole.mapped()));
    return {};
}

void Link::hand_on(std::string message) {
    if (piece_.kind == PieceKind::message)
        owner_.on_message(*this, static_cast<Channel>(piece_.id), std::move(message));
    else if (piece_.kind == PieceKind::call)
        owner_.on_call(*this, piece_.id, std::move(message));
    else
        owner_.on_answer(*this, piece_.id, std::move(message));
}

void Link::on_deadline() {
    if (!greeted_) return close(why_.empty() ? "handshake timed out" : why_);
    const int64_t now_ms = connection_.loop().now_ms();
    if (now_ms - heard_ms_ > SILENCE_MS) return close(fmt::format("no data received for {} ms", now_ms - heard_ms_));
    if (probing_) return close("no response to a probe");
    if (now_ms - padded_ms_ >= PADDED_PING_MS) ping(PADDED_PING_BYTES);
    // Every pair of nodes has two links, so a keepalive needs no response, and other traffic replaces it.
    if (!std::exchange(has_sent_, false)) send(PieceKind::pong, 0, "");
    connection_.set_deadline_ms(PING_MS - now_ms % PING_MS);  // one wakeup serves all links
}

void Link::probe() {
    if (!greeted_ || probing_ || connection_.closing()) return;
    probing_ = true;
    ping();
    connection_.set_deadline_ms(PROBE_MS);
}

void Link::ping(size_t bytes) {
    std::string time;
    put_le(time, connection_.loop().now_ms());
    if (bytes > time.size()) padded_ms_ = connection_.loop().now_ms();
    time.resize(bytes);
    send(PieceKind::ping, 0, std::move(time));
}

}  // namespace belfry::cluster
