#include "ingest/traces/datagram_receiver.h"

#include "codec/otlp_spans.h"
#include "ingest/traces/clock_behind.h"
#include "ingest/traces/span_answer.h"

namespace belfry::ingest {

Result<std::unique_ptr<DatagramReceiver>> DatagramReceiver::open(const Clock& clock,
                                                                 DatagramProtocol protocol,
                                                                 SpanSink sink,
                                                                 ReceiverStats& stats) {
    std::unique_ptr<DatagramReceiver> out(new DatagramReceiver(clock, std::move(protocol), std::move(sink), stats));
    SocketLimits limits;
    limits.waiting_bytes_max = out->protocol_.waiting_bytes_max;
    out->intake_ = TRY(SocketIntake::start(out->protocol_.section, limits, stats));
    for (const std::string& address : out->protocol_.addresses) {
        const std::optional<net::Address> opened = out->intake_->open_udp(address);
        if (!out->address_) out->address_ = opened;
    }
    stats.set_listens_on(out->intake_->listens_on());
    return out;
}

DatagramReceiver::~DatagramReceiver() {
    stop();
}

void DatagramReceiver::start() {
    thread_ = std::thread([this] { run(); });
}

void DatagramReceiver::stop() {
    if (intake_) intake_->close_doors();  // null if `open` failed
    patience_.stop();
    if (thread_.joinable()) thread_.join();
}

void DatagramReceiver::run() {
    while (true) {
        const bool closed = intake_->closed();  // before the look: nothing comes behind it
        const bool is_idle = deferred_.empty() && (protocol_.is_idle ? protocol_.is_idle() : !protocol_.add_kept);
        std::optional<SocketIntake::Chunk> chunk = intake_->next(is_idle ? SocketIntake::IDLE_WAIT_MS : WAIT_MS_MAX);
        const bool last = !chunk && closed;
        for (; chunk; chunk = next_.message.size() < WRITE_BYTES_MAX ? intake_->next(0) : std::nullopt)
            take(*chunk);
        if (protocol_.add_kept) {
            SpanBuilder kept;
            protocol_.add_kept(kept, last);
            add(kept);
        }
        write_next();
        retry_deferred(last);
        if (last) return;
    }
}

void DatagramReceiver::take(const SocketIntake::Chunk& chunk) {
    size_t at = 0;
    bool taken = false;
    for (std::string_view datagram; chunk.next(at, datagram);) {
        SpanBuilder builder;
        if (const Status decoded = protocol_.decode(datagram, builder); !decoded.ok()) {
            stats_.refused(span_refusal_reason(decoded.error()), 1, decoded.error().message, chunk.sender);
            continue;
        }
        add(builder);
        taken = true;
    }
    if (taken) next_.senders.emplace_back(chunk.sender, chunk.bytes.size());
}

void DatagramReceiver::add(const SpanBuilder& spans) {
    // messages of this kind that stand one behind the other are one
    codec::encode_otlp_spans(spans.batch(), next_.message);
    next_.spans += spans.batch().spans.size();
}

void DatagramReceiver::write_next() {
    Batch batch = std::exchange(next_, {});
    if (write(batch, deferred_bytes_ + batch.message.size() <= protocol_.waiting_bytes_max)) return;
    batch.deferred_ms = clock_.monotonic_ms();
    deferred_bytes_ += batch.message.size();
    deferred_.push_back(std::move(batch));
}

void DatagramReceiver::retry_deferred(bool is_last) {
    const int64_t now_ms = clock_.monotonic_ms();
    if (!is_last && now_ms - retried_ms_ < DEFER_RETRY_MS) return;
    retried_ms_ = now_ms;
    for (; !deferred_.empty(); deferred_.pop_front()) {
        const Batch& batch = deferred_.front();
        if (!write(batch, !is_last && now_ms - batch.deferred_ms < DEFER_MS_MAX)) return;
        deferred_bytes_ -= batch.message.size();
    }
}

bool DatagramReceiver::write(const Batch& batch, bool may_defer) {
    if (!batch.senders.empty()) last_sender_ = batch.senders.back().first;
    if (batch.spans > 0) {
        bool is_ahead = false;
        const Result<SpanOutcome> written = patience_.insist([&]() -> Result<SpanOutcome> {
            Result<SpanOutcome> out = sink_(model::DEFAULT_TENANT, batch.message);
            is_ahead = !out.ok() && out.error().message == SPAN_CLOCK_BEHIND;
            if (is_ahead) return Error{Code::invalid, std::string(SPAN_CLOCK_BEHIND)};  // ends the blocking retries
            return out;
        });
        if (is_ahead && may_defer) return false;
        if (!written.ok()) {
            stats_.refused(is_ahead ? to_string(SpanRefusal::too_far_ahead) : span_refusal_reason(written.error()),
                           batch.spans, written.error().message, "");
            return true;
        }
        report_spans(*written, 0, last_sender_, stats_);
    }
    for (const auto& [sender, bytes] : batch.senders)
        stats_.accepted(0, bytes, sender);
    return true;
}

}  // namespace belfry::ingest
