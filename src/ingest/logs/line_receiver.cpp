#include "ingest/logs/line_receiver.h"

#include "base/jitter.h"
#include "base/request_budget.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"

namespace belfry::ingest {

Result<std::unique_ptr<LineReceiver>> LineReceiver::open(Clock& clock,
                                                         LineProtocol protocol,
                                                         LogSink& sink,
                                                         ReceiverStats& stats) {
    std::unique_ptr<LineReceiver> out(new LineReceiver(clock, std::move(protocol), sink, stats));
    out->batch_key_.high = static_cast<uint64_t>(random_between(0, INT64_MAX));
    out->intake_ = TRY(SocketIntake::start(out->protocol_.section, out->protocol_.limits, stats));
    out->protocol_.open_ports(*out->intake_);
    stats.set_listens_on(out->intake_->listens_on());
    return out;
}

LineReceiver::~LineReceiver() {
    stop();
}

void LineReceiver::start() {
    thread_ = std::thread([this] { run(); });
}

void LineReceiver::stop() {
    if (intake_) intake_->close_doors();  // null if `open` failed
    patience_.stop();
    if (thread_.joinable()) thread_.join();
}

void LineReceiver::run() {
    while (true) {
        const bool closed = intake_->closed();  // before the look: nothing comes behind it
        const bool is_idle = protocol_.is_idle ? protocol_.is_idle() : !protocol_.flush;
        std::optional<SocketIntake::Chunk> chunk = intake_->next(is_idle ? SocketIntake::IDLE_WAIT_MS : WAIT_MS);
        const bool is_closing = !chunk && closed;
        for (size_t bytes = 0; chunk; chunk = bytes < WRITE_BYTES_MAX ? intake_->next(0) : std::nullopt) {
            bytes += chunk->bytes.size();
            take(*std::move(chunk));
        }
        if (protocol_.flush)
            for (SocketIntake::Chunk& held : protocol_.flush(is_closing))
                pieces_.push_back({std::move(held), clock_.now_ns()});
        if (!pieces_.empty()) write();
        if (is_closing) return;
    }
}

void LineReceiver::take(SocketIntake::Chunk chunk) {
    if (protocol_.unpack) chunk = protocol_.unpack(std::move(chunk));
    if (!chunk.bytes.empty()) pieces_.push_back({std::move(chunk), clock_.now_ns()});
}

void LineReceiver::decode(Piece& piece, LineBuilder& to, Refused& refused) const {
    piece.messages = 0;
    piece.answer.clear();
    const std::string_view kept = to.keep(piece.chunk.bytes);
    size_t at = 0;
    for (std::string_view message; piece.chunk.next(at, message);) {
        const auto begin = static_cast<size_t>(message.data() - piece.chunk.bytes.data());
        const Status decoded = protocol_.decode({.bytes = kept.substr(begin, message.size()),
                                                 .sender = piece.chunk.sender,
                                                 .arrived_ns = piece.arrived_ns,
                                                 .answer = &piece.answer},
                                                to);
        if (decoded.ok()) {
            ++piece.messages;
        } else if (refused.messages++ == 0) {
            refused.why = sink_.redact(decoded.error().message);
            if (!protocol_.is_binary) refused.sample = sink_.redact(message);
        }
    }
}

void LineReceiver::write() {
    Refused refused;
    ++batch_key_.low;
    const Result<LineOutcome> written = patience_.insist([&] {
        refused = {};
        std::optional<RequestMeter> meter;  // a binary message is a whole batch, and may be compressed
        if (protocol_.is_binary) meter.emplace(0);
        LineBuilder lines = sink_.begin(model::DEFAULT_TENANT);
        lines.tolerate_wrong_clocks();  // a retry for one timestamp would block every sender
        // After a failover, a retry is deduplicated only if its record has the same bytes.
        lines.set_arrival_time(pieces_.front().arrived_ns);
        lines.set_batch_key(batch_key_);
        for (Piece& piece : pieces_)
            decode(piece, lines, refused);
        return sink_.write(std::move(lines));
    });
    if (!written.ok() && written.error().code == Code::too_large && pieces_.size() > 1) {
        for (Piece& piece : std::exchange(pieces_, {})) {  // so that one sender's batch does not reject the others
            pieces_.push_back(std::move(piece));
            write();
        }
        return;
    }
    if (refused.messages > 0) stats_.refused("malformed", refused.messages, refused.why, refused.sample);
    if (!written.ok()) {
        uint64_t messages = 0;
        for (const Piece& piece : pieces_)
            messages += piece.messages;
        stats_.refused(refusal_reason(written.error()), messages, written.error().message, "");
        pieces_.clear();
        return;
    }
    report_refused_lines(*written, stats_);
    uint64_t left = written->accepted;
    for (Piece& piece : pieces_) {
        // a message may have many lines: the last sender has the rest
        const uint64_t lines = &piece == &pieces_.back() ? left : std::min(left, piece.messages);
        left -= lines;
        stats_.accepted(lines, piece.chunk.bytes.size(), piece.chunk.sender);
        if (!piece.answer.empty()) intake_->answer(piece.chunk.connection, std::move(piece.answer));
    }
    pieces_.clear();
}

}  // namespace belfry::ingest
