#pragma once

#include "base/clock.h"
#include "ingest/patient_sink.h"
#include "ingest/socket_intake.h"
#include "ingest/traces/span_builder.h"
#include "ingest/traces/writer.h"

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace belfry::ingest {

/// What tells protocols apart whose spans come by datagram.
struct DatagramProtocol {
    std::string section;                 // of the configuration; its key `waiting_bytes_max` is the limit below
    std::vector<std::string> addresses;  // "host:port"; "" opens nothing
    uint64_t waiting_bytes_max = 0;      // received and not read yet; datagrams beyond it are dropped
    std::function<Status(std::string_view datagram, SpanBuilder& to)> decode;
    /// About once a second, and with `last` when nothing more comes: adds what `decode` has kept back. May be null.
    std::function<void(SpanBuilder& to, bool last)> add_kept = nullptr;
    /// True while `add_kept` has nothing to wait for, and need not be called. May be null.
    std::function<bool()> is_idle = nullptr;
};

/// Spans that come by datagram. The ports open at once; what comes is decoded and written by a thread of its own from
/// `start` on, which also calls the functions of the protocol. Nobody is answered: what is refused is counted and shown.
class DatagramReceiver {
  public:
    [[nodiscard]] static Result<std::unique_ptr<DatagramReceiver>> open(const Clock& clock,
                                                                        DatagramProtocol protocol,
                                                                        SpanSink sink,
                                                                        ReceiverStats& stats);
    ~DatagramReceiver();  // like stop()
    DatagramReceiver(const DatagramReceiver&) = delete;
    DatagramReceiver& operator=(const DatagramReceiver&) = delete;

    void start();
    /// Closes the ports and writes what they received.
    void stop();

    /// Why ports are not open.
    [[nodiscard]] const std::vector<std::string>& not_open() const { return intake_->not_open(); }
    /// Where datagrams come in first, after a successful open. Tests.
    [[nodiscard]] const std::optional<net::Address>& address() const { return address_; }

    /// What waits is written as one record up to this many bytes: one sync for many small senders.
    static constexpr size_t WRITE_BYTES_MAX = 2 << 20;
    static constexpr int64_t WAIT_MS_MAX = 1'000;
    /// A batch that is ahead of an unsynchronized server clock is retried for this long, without delaying others.
    /// Deferred batches use at most `waiting_bytes_max`.
    static constexpr int64_t DEFER_MS_MAX = 30'000;
    static constexpr int64_t DEFER_RETRY_MS = 1'000;

  private:
    struct Batch {
        std::string message;  // OpenTelemetry's
        uint64_t spans = 0;
        std::vector<std::pair<std::string, size_t>> senders;  // with the bytes that they sent
        int64_t deferred_ms = 0;                              // monotonic
    };
    DatagramReceiver(const Clock& clock, DatagramProtocol protocol, SpanSink sink, ReceiverStats& stats)
        : clock_(clock), protocol_(std::move(protocol)), sink_(std::move(sink)), stats_(stats) {}
    void run();
    void take(const SocketIntake::Chunk& chunk);
    void add(const SpanBuilder& spans);
    void write_next();
    void retry_deferred(bool is_last);
    /// False if the batch is to be retried later, which requires `may_defer`.
    [[nodiscard]] bool write(const Batch& batch, bool may_defer);

    const Clock& clock_;  // outlives this
    const DatagramProtocol protocol_;
    const SpanSink sink_;
    ReceiverStats& stats_;  // outlives this
    Patience patience_;
    std::unique_ptr<SocketIntake> intake_;
    std::optional<net::Address> address_;
    // Used only by the thread.
    Batch next_;
    std::deque<Batch> deferred_;
    uint64_t deferred_bytes_ = 0;
    int64_t retried_ms_ = 0;  // monotonic
    std::string last_sender_;
    std::thread thread_;
};

}  // namespace belfry::ingest
