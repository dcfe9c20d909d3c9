#include "capture/protocol/framer.h"

#include <algorithm>

namespace belfry::capture {
namespace {

/// A larger buffer is released after its message, so that idle connections stay small.
constexpr size_t IDLE_BYTES_MAX = 512;
/// A skipped response is assumed to have ended after this much silence. A pooled connection can stay idle for hours.
constexpr int64_t SKIPPED_IDLE_NS_MAX = 60'000'000'000;

size_t kept_size(const FrameHeader& header) {
    return std::min<uint64_t>(header.size, std::min(header.keep_bytes, FRAME_BYTES_MAX));
}

}  // namespace

Framer::Step Framer::next(const FrameFormat& format, Chunk& chunk, Frame& frame) {
    if (idle()) {
        buffer_.clear();
        if (buffer_.capacity() > IDLE_BYTES_MAX) buffer_.shrink_to_fit();
        first_ns_ = chunk.time_ns;
    }
    if (header_.kind != FrameHeader::Kind::valid) {
        if (const Step step = read_header(format, chunk); step != Step::frame) return step;
    }
    if (idle() && header_.size <= chunk.bytes.size()) {
        frame = {chunk.bytes.substr(0, kept_size(header_)), header_.size, first_ns_, chunk.time_ns};
        chunk.bytes.remove_prefix(header_.size);
        return restart(Step::frame);
    }

    const std::string_view part = chunk.bytes.substr(0, header_.size - seen_bytes_);
    const bool contiguous = buffer_.size() == seen_bytes_;
    if (contiguous) keep(part.substr(0, kept_size(header_) - buffer_.size()));
    chunk.bytes.remove_prefix(part.size());
    seen_bytes_ += part.size();

    const uint64_t missing_bytes = std::min(chunk.missing_bytes, header_.size - seen_bytes_);
    chunk.missing_bytes -= missing_bytes;
    seen_bytes_ += missing_bytes;
    if (seen_bytes_ < header_.size) return Step::need_more;
    frame = {buffer_, header_.size, first_ns_, chunk.time_ns};
    return restart(Step::frame);
}

/// Returns `frame` once the header is known. The bytes of this chunk are then still unconsumed.
Framer::Step Framer::read_header(const FrameFormat& format, Chunk& chunk) {
    if (!chunk.bytes.empty()) {
        const size_t buffered = buffer_.size();
        std::string_view head = chunk.bytes.substr(0, FRAME_BYTES_MAX - buffered);
        if (buffered > 0) {
            keep(head);
            head = buffer_;
        }
        header_ = format.measure(sender_, head);
        if (header_.kind == FrameHeader::Kind::valid && header_.size >= std::max<size_t>(buffered, 1)) {
            buffer_.resize(std::min(buffered, kept_size(header_)));
            return Step::frame;
        }
        if (header_.kind != FrameHeader::Kind::need_more || head.size() == FRAME_BYTES_MAX)
            return restart(Step::invalid);
        if (buffered == 0) keep(head);
        seen_bytes_ = buffer_.size();
        chunk.bytes = {};
    }
    return chunk.missing_bytes > 0 ? restart(Step::gap) : Step::need_more;
}

void Framer::keep(std::string_view bytes) {
    // Doubling from half the limit or more would overshoot it.
    const size_t size = buffer_.size() + bytes.size();
    if (size > buffer_.capacity() && size > FRAME_BYTES_MAX / 4) buffer_.reserve(FRAME_BYTES_MAX);
    buffer_.append(bytes);
}

Framer::Step Framer::restart(Step step) {
    header_ = {};
    seen_bytes_ = 0;
    return step;
}

Parser::State FramedParser::feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) {
    if (state_ != State::parsing) return state_;
    if (skipping_ && sender == Sender::server) {
        skipped_ns_ = chunk.time_ns;
        return state_;
    }
    end_skipping(sink);
    Framer& framer = sender == Sender::client ? client_ : server_;
    Chunk rest = chunk;
    bool& is_searching = is_searching_[static_cast<size_t>(sender)];
    if (is_searching) {
        const size_t begin = find_frame(sender, rest.bytes);
        if (begin == std::string_view::npos) return state_;
        rest.bytes.remove_prefix(begin);
        is_searching = false;
    }
    Frame frame;
    Framer::Step step = Framer::Step::frame;
    while ((step = framer.next(*this, rest, frame)) == Framer::Step::frame) {
        if (const State state = on_frame(sender, frame, sink); state != State::parsing) return end(state, sink);
        has_frames_ = true;
    }
    if (step == Framer::Step::need_more) return state_;
    if (step == Framer::Step::gap && has_frames_ && can_search_frames()) {
        sink.count_lost();
        on_frames_missed(sender);
        is_searching = true;
        return state_;
    }
    if (step == Framer::Step::invalid || sender == Sender::client || !can_skip_responses()) {
        // How many messages are lost is unknown. An invalid first header only means that the protocol is another one.
        if (step == Framer::Step::gap)
            sink.count_lost();
        else if (has_frames_)
            sink.count_discarded();
        return end(State::lost, sink);
    }
    skipping_ = true;
    skipped_ns_ = chunk.time_ns;
    return state_;
}

void FramedParser::fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) {
    closing_side_ = socket_close.side;
    if (state_ == State::parsing && !skipping_) on_socket_closed(socket_close.time_ns, sink);
}

void FramedParser::expire(int64_t now_ns, ExchangeSink& sink) {
    if (skipping_ && now_ns - skipped_ns_ >= SKIPPED_IDLE_NS_MAX) on_responses_skipped(skipped_ns_, sink);
}

void FramedParser::close(int64_t /*time_ns*/, ExchangeSink& sink) {
    if (state_ != State::parsing) return;
    end_skipping(sink);
    end(State::lost, sink);
}

size_t FramedParser::memory_bytes() const {
    return client_.memory_bytes() + server_.memory_bytes() + state_bytes();
}

void FramedParser::end_skipping(ExchangeSink& sink) {
    if (skipping_) on_responses_skipped(skipped_ns_, sink);
    skipping_ = false;
}

Parser::State FramedParser::end(State state, ExchangeSink& sink) {
    on_end(sink);
    state_ = state;
    return state_;
}

}  // namespace belfry::capture
