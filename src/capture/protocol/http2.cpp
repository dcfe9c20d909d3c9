#include "capture/protocol/http2.h"

#include "capture/protocol/field_reader.h"
#include "capture/protocol/hpack.h"
#include "capture/protocol/http2_frames.h"
#include "capture/protocol/http2_stream.h"

#include <map>

namespace belfry::capture {
namespace {

/// The fields beyond this are lost, and with them the HPACK table.
constexpr size_t HEADER_BLOCK_BYTES_MAX = 32 << 10;
/// Leaves room for the HTTP/1 parser that owns this one after an upgrade.
constexpr size_t HTTP2_BYTES_MAX = PARSER_BYTES_MAX - (12 << 10);
constexpr size_t MAP_NODE_BYTES = 48;
/// A response that stays silent this long after a gap, or after its whole body, is taken to have ended.
constexpr int64_t GAP_SILENCE_NS = 1'000'000'000;
/// Inference accepts only frames of the default size limit.
constexpr uint32_t INFERRED_FRAME_BYTES_MAX = 16384;

/// The content of DATA frames that take `wire_bytes`, if all but the last have one size.
uint64_t data_content_bytes(uint64_t wire_bytes, uint64_t frame_bytes) {
    const uint64_t period = Http2Frame::HEADER_BYTES + frame_bytes;
    const uint64_t rest = wire_bytes % period;
    return wire_bytes / period * frame_bytes + rest - std::min<uint64_t>(rest, Http2Frame::HEADER_BYTES);
}

class Http2Parser final : public Parser {
  public:
    explicit Http2Parser(const ParserOptions& options) : options_(options) {}

    Http2Stream& open_stream(uint32_t id, HttpMessage&& request) {
        last_stream_id_ = id;
        first_stream_id_ = std::min(first_stream_id_, id);
        Http2Stream& stream = streams_.try_emplace(id, std::move(request)).first->second;
        streams_bytes_ += sizeof stream + MAP_NODE_BYTES + stream.heap_bytes();
        return stream;
    }

    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        using Event = Http2FrameReader::Event;
        Direction& direction = directions_[static_cast<size_t>(sender)];
        if (gap_ns_ && chunk.time_ns - *gap_ns_ >= GAP_SILENCE_NS) expire(chunk.time_ns, sink);
        Chunk rest = chunk;
        while (true) {
            switch (direction.frames.next(rest, last_stream_id_)) {
                case Event::need_more: return State::parsing;
                case Event::invalid:
                    if (has_unanswered_stream()) sink.warn_of_loss();
                    return State::lost;
                case Event::content: on_content(sender, direction); break;
                case Event::end: on_frame(sender, direction, chunk.time_ns, sink); break;
                case Event::gap: on_gap(sender, direction, chunk.time_ns, sink); break;
            }
            enforce_memory_limit(sink);
        }
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        for (auto at = streams_.begin(); at != streams_.end() && at->first <= last_accepted_id_;) {
            const auto entry = at++;
            Http2Stream& stream = entry->second;
            if (overlaps_gap(stream, Sender::server)) continue;
            if (stream.has_response() && !sink.dropped_events_since(stream.message(Sender::server).end_ns))
                stream.interrupt(socket_close);
            if (stream.has_response() ||
                !fails_at_close(stream.message(Sender::client), last_response_ns_, socket_close, sink))
                continue;
            update(stream, [&] { stream.fail(socket_close.time_ns); });
            finish(entry, &sink);
        }
    }

    void expire(int64_t now_ns, ExchangeSink& sink) override {
        for (auto at = streams_.begin(); at != streams_.end();)
            if (const auto stream = at++; has_ended_silently(stream->second, now_ns)) finish(stream, &sink);
        if (gap_ns_ && now_ns - *gap_ns_ >= GAP_SILENCE_NS) gap_ns_.reset();
    }

    void close(int64_t /*time_ns*/, ExchangeSink& sink) override {
        while (!streams_.empty())
            if (!abandon_oldest(sink)) sink.count_discarded();
    }

    [[nodiscard]] size_t memory_bytes() const override {
        size_t bytes = sizeof *this + streams_bytes_;
        for (const Direction& direction : directions_)
            bytes += direction.hpack.heap_bytes() + direction.block.capacity();
        return bytes;
    }

  private:
    using Streams = std::map<uint32_t, Http2Stream>;

    struct Direction {
        Http2FrameReader frames;
        HpackDecoder hpack;
        std::string block;  // a header block, or the payload of RST_STREAM or GOAWAY
        bool block_is_partial = false;
        std::optional<Http2Frame> block_frame;  // the frame that began the header block
        int64_t block_start_ns = 0;
        std::optional<int64_t> last_gap_ns;
        // For the size of a body that continues in a gap
        uint32_t sending_stream_id = 0;  // of the last HEADERS or DATA frame, unless it ended the message
        uint32_t data_frame_bytes = INFERRED_FRAME_BYTES_MAX;  // the largest so far
        uint64_t gap_content_bytes = 0;                        // already added for the current gap

        void clear_block() {
            std::string().swap(block);
            block_is_partial = false;
            block_frame.reset();
        }
    };

    /// Applies `change` to the stream and accounts for its memory.
    template <typename Change>
    void update(Http2Stream& stream, Change change) {
        streams_bytes_ -= stream.heap_bytes();
        change();
        if (drops_payloads_) stream.drop_payloads();
        streams_bytes_ += stream.heap_bytes();
    }

    [[nodiscard]] bool overlaps_gap(Http2Stream& stream, Sender sender) const {
        const std::optional<int64_t>& gap_ns = directions_[static_cast<size_t>(sender)].last_gap_ns;
        return gap_ns && *gap_ns >= stream.message(Sender::client).start_ns;
    }

    [[nodiscard]] bool has_unanswered_stream() const {
        return std::ranges::any_of(streams_, [](const auto& entry) { return !entry.second.has_response(); });
    }

    /// The skipped bytes are taken to be DATA frames of the message that was being sent.
    void on_gap(Sender sender, Direction& direction, int64_t time_ns, ExchangeSink& sink) {
        direction.hpack.forget_table();
        direction.clear_block();
        direction.last_gap_ns = time_ns;
        if (sender == Sender::server) gap_ns_ = time_ns;
        if (sender == Sender::server && has_unanswered_stream()) sink.warn_of_loss();
        if (sender == Sender::client) first_stream_id_ = UINT32_MAX;
        const auto found = streams_.find(direction.sending_stream_id);
        if (found == streams_.end()) return;
        const uint64_t content_bytes = data_content_bytes(direction.frames.skipped_bytes(), direction.data_frame_bytes);
        HttpMessage& message = found->second.message(sender);
        message.body_bytes += content_bytes - std::exchange(direction.gap_content_bytes, content_bytes);
        message.end_ns = time_ns;
    }

    void on_content(Sender sender, Direction& direction) {
        const Http2Frame& frame = direction.frames.frame();
        const Chunk& content = direction.frames.content();
        if (frame.type == Http2Frame::data) {
            const auto found = streams_.find(frame.stream_id);
            if (found == streams_.end()) return;
            HttpMessage& message = found->second.message(sender);
            update(found->second, [&] { message.add_body(content.bytes, content.missing_bytes, options_); });
        } else if ((frame.has_header_block() || frame.type == Http2Frame::reset || frame.type == Http2Frame::goaway) &&
                   !direction.block_is_partial) {
            direction.block_is_partial =
                content.missing_bytes > 0 || direction.block.size() + content.bytes.size() > HEADER_BLOCK_BYTES_MAX;
            append_bounded(direction.block, content.bytes, HEADER_BLOCK_BYTES_MAX);
        }
    }

    void on_frame(Sender sender, Direction& direction, int64_t time_ns, ExchangeSink& sink) {
        const Http2Frame& frame = direction.frames.frame();
        direction.gap_content_bytes = 0;
        if (frame.has_header_block()) {
            if (frame.type != Http2Frame::continuation) {
                direction.block_frame = frame;
                direction.block_start_ns = direction.frames.start_ns();
            }
            if (!frame.has(Http2Frame::end_headers)) return;
            if (direction.block_frame) on_header_block(sender, direction, *direction.block_frame, time_ns, sink);
            if (direction.block_is_partial || !direction.block_frame) direction.hpack.forget_table();
            direction.clear_block();
        } else if (frame.type == Http2Frame::data) {
            direction.data_frame_bytes = std::max(direction.data_frame_bytes, frame.size);
            advance(sender, frame, time_ns, sink);
        } else if (frame.type == Http2Frame::goaway) {
            // A graceful shutdown: the client retries the later streams on another connection.
            FieldReader payload(direction.block);
            const auto last_id = static_cast<uint32_t>(payload.be(4));
            if (sender == Sender::server && payload.be(4) == 0) last_accepted_id_ = last_id;
            direction.clear_block();
        } else if (frame.type == Http2Frame::reset) {
            const auto error_code = static_cast<uint32_t>(FieldReader(direction.block).be(4));
            direction.clear_block();
            const auto found = streams_.find(frame.stream_id);
            if (found == streams_.end()) return;
            found->second.reset(sender, error_code);
            found->second.message(Sender::server).end_ns = time_ns;
            finish(found, &sink);
        }
    }

    void on_header_block(
        Sender sender, Direction& direction, const Http2Frame& frame, int64_t time_ns, ExchangeSink& sink) {
        const bool is_headers = frame.type == Http2Frame::headers;
        if (is_headers && sender == Sender::client && frame.stream_id > last_stream_id_) {
            if (direction.last_gap_ns && frame.stream_id > last_stream_id_ + 2) sink.warn_of_loss();
            open_stream(frame.stream_id, {.start_ns = direction.block_start_ns});
        }
        const auto found = is_headers ? streams_.find(frame.stream_id) : streams_.end();
        if (found == streams_.end()) {
            direction.hpack.decode(direction.block, [](auto, auto) {});  // it may add to the table
        } else {
            Http2Stream& stream = found->second;
            update(stream, [&] {
                direction.hpack.decode(direction.block, [&](std::string_view name, std::string_view value) {
                    stream.add_field(sender, name, value, options_);
                });
                if (sender == Sender::server) stream.end_response_headers();
            });
        }
        if (is_headers) advance(sender, frame, time_ns, sink);
    }

    /// Follows each HEADERS and DATA frame.
    void advance(Sender sender, const Http2Frame& frame, int64_t time_ns, ExchangeSink& sink) {
        directions_[static_cast<size_t>(sender)].sending_stream_id =
            frame.has(Http2Frame::end_stream) ? 0 : frame.stream_id;
        if (sender == Sender::server) last_response_ns_ = time_ns;
        const bool ends_response = sender == Sender::server && frame.has(Http2Frame::end_stream);
        const auto found = streams_.find(frame.stream_id);
        if (found == streams_.end()) {
            // A response can cross the client's RST_STREAM, which has already ended the stream with a row.
            const bool was_seen = frame.stream_id >= first_stream_id_ && frame.stream_id <= last_stream_id_;
            if (ends_response && !was_seen && frame.stream_id > last_evicted_id_) sink.count_discarded();
            const bool was_in_gap =
                frame.stream_id > last_stream_id_ && directions_[static_cast<size_t>(Sender::client)].last_gap_ns;
            if (ends_response && was_in_gap) sink.warn_of_loss();
            return;
        }
        found->second.message(sender).end_ns = time_ns;
        if (ends_response) finish(found, &sink);
    }

    /// Removes the stream, and emits it if there is a sink.
    void finish(Streams::iterator stream, ExchangeSink* sink) {
        streams_bytes_ -= sizeof stream->second + MAP_NODE_BYTES + stream->second.heap_bytes();
        for (const Sender sender : {Sender::client, Sender::server})
            if (overlaps_gap(stream->second, sender)) stream->second.mark_gap(sender);
        if (was_grpc_) stream->second.assume_grpc();
        was_grpc_ = stream->second.is_grpc();
        if (sink != nullptr) stream->second.emit(stream->first, options_, *sink);
        streams_.erase(stream);
    }

    /// A server may never send END_STREAM if the client leaves after the body. gRPC's status is still to come then.
    [[nodiscard]] bool has_ended_silently(Http2Stream& stream, int64_t now_ns) const {
        const int64_t last_ns = stream.message(Sender::server).end_ns;
        if (!stream.has_response() || last_ns > now_ns - GAP_SILENCE_NS) return false;
        return (gap_ns_ && last_ns <= *gap_ns_) || (stream.has_whole_body() && !stream.is_grpc());
    }

    /// A stream whose response has begun is reported as far as it was seen. Returns whether it was.
    bool abandon_oldest(ExchangeSink& sink) {
        const bool has_response = streams_.begin()->second.has_response();
        last_evicted_id_ = streams_.begin()->first;
        finish(streams_.begin(), has_response ? &sink : nullptr);
        return has_response;
    }

    void enforce_memory_limit(ExchangeSink& sink) {
        if (streams_.size() <= drops_payloads_until_) drops_payloads_ = false;
        if (memory_bytes() <= HTTP2_BYTES_MAX) return;
        if (!std::exchange(drops_payloads_, true)) {
            drops_payloads_until_ = streams_.size() / 2;
            for (auto& entry : streams_)
                update(entry.second, [] {});
        }
        while (memory_bytes() > HTTP2_BYTES_MAX && !streams_.empty())
            if (!abandon_oldest(sink)) sink.count_lost();
    }

    const ParserOptions options_;
    std::array<Direction, 2> directions_;  // by Sender
    Streams streams_;
    size_t streams_bytes_ = 0;
    uint32_t first_stream_id_ = UINT32_MAX;  // since the last gap in the client's direction
    uint32_t last_stream_id_ = 0;
    uint32_t last_evicted_id_ = 0;
    uint32_t last_accepted_id_ = UINT32_MAX;  // from the server's GOAWAY
    int64_t last_response_ns_ = 0;
    bool was_grpc_ = false;            // the last finished stream
    bool drops_payloads_ = false;      // `update` drops headers and bodies, because the memory limit was reached
    size_t drops_payloads_until_ = 0;  // this few streams are open
    std::optional<int64_t> gap_ns_;    // of the last gap in the server's direction
};

Match match_header_block(const Http2Frame& frame, std::string_view payload) {
    if (frame.stream_id % 2 == 0) return Match::no;
    switch (classify_header_block(payload.substr(std::min(payload.size(), frame.preamble_bytes())))) {
        case HeaderBlockKind::request: return Match::from_client;
        case HeaderBlockKind::response: return Match::from_server;
        case HeaderBlockKind::invalid: return Match::no;
        case HeaderBlockKind::undecided: break;
    }
    return Match::need_more;
}

}  // namespace

Match match_http2(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    if (bytes.starts_with(HTTP2_PREFACE)) return Match::from_client;
    if (HTTP2_PREFACE.starts_with(bytes)) return Match::need_more;
    for (FieldReader reader(bytes); !reader.rest().empty();) {
        if (static_cast<uint8_t>(reader.rest()[0]) != 0) return Match::no;  // the high byte of the size
        const Http2Frame frame = Http2Frame::parse(reader.bytes(Http2Frame::HEADER_BYTES));
        if (frame.size > INFERRED_FRAME_BYTES_MAX || (reader.ok() && !frame.is_valid())) return Match::no;
        const std::string_view payload = reader.bytes(frame.size);
        if (frame.type != Http2Frame::headers || payload.empty()) continue;
        if (const Match match = match_header_block(frame, payload); match != Match::need_more) return match;
    }
    return Match::need_more;
}

std::unique_ptr<Parser> make_http2_parser(const ParserOptions& options) {
    return std::make_unique<Http2Parser>(options);
}

std::unique_ptr<Parser> make_upgraded_http2_parser(const ParserOptions& options, HttpMessage request) {
    auto parser = std::make_unique<Http2Parser>(options);
    parser->open_stream(1, std::move(request));
    return parser;
}

}  // namespace belfry::capture
