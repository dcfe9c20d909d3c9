#pragma once

#include "base/clock.h"
#include "ingest/logs/writer.h"
#include "ingest/patient_sink.h"
#include "ingest/socket_intake.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

namespace belfry::ingest {

/// A message that a socket has brought. `bytes` live as long as the lines that are made of them.
struct LineMessage {
    std::string_view bytes;
    std::string_view sender;  // address without port
    int64_t arrived_ns = 0;
    std::string* answer = nullptr;  // what is added goes back once the lines are durable
};

/// What tells protocols apart whose lines come by sockets of their own.
struct LineProtocol {
    std::string section;  // of the configuration, which has the limits
    SocketLimits limits;
    std::function<void(SocketIntake&)> open_ports;
    /// Called again for the same message when the log did not take its lines.
    std::function<Status(const LineMessage& message, LineBuilder& to)> decode;
    /// Puts together or unpacks what came, once, before that; may be null.
    std::function<SocketIntake::Chunk(SocketIntake::Chunk)> unpack = nullptr;
    /// Returns what `unpack` has held back for too long, or everything at shutdown. Called at least every WAIT_MS; may be null.
    std::function<std::vector<SocketIntake::Chunk>(bool is_closing)> flush = nullptr;
    /// Messages are not text, so secrets in them cannot be redacted and no sample of a rejected one is shown.
    bool is_binary = false;
    /// True while `flush` has nothing to wait for, and need not be called. May be null.
    std::function<bool()> is_idle = nullptr;
};

/// Lines that come by UDP and TCP. The ports open at once; what comes is decoded and written by a thread of its own from
/// `start` on. When the log takes nothing, streams wait, and datagrams are dropped once the queue is full, counted.
class LineReceiver {
  public:
    [[nodiscard]] static Result<std::unique_ptr<LineReceiver>> open(Clock& clock,
                                                                    LineProtocol protocol,
                                                                    LogSink& sink,
                                                                    ReceiverStats& stats);
    ~LineReceiver();  // like stop()
    LineReceiver(const LineReceiver&) = delete;
    LineReceiver& operator=(const LineReceiver&) = delete;

    void start();
    /// Closes the ports and writes what they received.
    void stop();
    /// Why ports are not open.
    [[nodiscard]] const std::vector<std::string>& not_open() const { return intake_->not_open(); }

    /// What waits becomes one record up to this many bytes: one sync for many small senders.
    static constexpr size_t WRITE_BYTES_MAX = 2 << 20;
    static constexpr int64_t WAIT_MS = 1'000;

  private:
    LineReceiver(Clock& clock, LineProtocol protocol, LogSink& sink, ReceiverStats& stats)
        : clock_(clock), protocol_(std::move(protocol)), sink_(sink), stats_(stats) {}

    struct Piece {
        SocketIntake::Chunk chunk;
        int64_t arrived_ns = 0;
        uint64_t messages = 0;
        std::string answer = {};
    };
    struct Refused {
        uint64_t messages = 0;
        std::string why;
        std::string sample;
    };
    void run();
    void take(SocketIntake::Chunk chunk);
    void write();
    void decode(Piece& piece, LineBuilder& to, Refused& refused) const;

    Clock& clock_;  // outlives this
    const LineProtocol protocol_;
    LogSink& sink_;         // outlives this
    ReceiverStats& stats_;  // outlives this
    Patience patience_{INT64_MAX};
    std::unique_ptr<SocketIntake> intake_;
    std::vector<Piece> pieces_;  // of the next write
    Hash128 batch_key_;          // a random ID, and the number of the write
    std::thread thread_;
};

}  // namespace belfry::ingest
