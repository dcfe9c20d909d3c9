#pragma once

#include "base/bounded_queue.h"
#include "ingest/receiver_stats.h"
#include "ingest/socket_intake_config.h"
#include "net/framed_stream.h"
#include "net/listener.h"
#include "net/loop.h"
#include "net/udp_listener.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest {

/// The sockets of one protocol (UDP, TCP lines, TCP with sizes) on a loop of their own, and what they received, in a
/// queue with a limit that one thread drains. A full queue makes streams wait and drops datagrams, counted.
class SocketIntake {
  public:
    /// What came in one piece.
    struct Chunk {
        enum class Kind { datagrams, lines, sized, counted };
        Kind kind = Kind::lines;
        std::string bytes;
        std::vector<uint32_t> ends;  // of datagrams
        std::string sender;
        std::weak_ptr<net::Connection> connection = {};  // of a stream, for `answer`

        /// The next message from `at` on, which is moved behind it: a datagram, a block of whole lines or messages, what stood behind a
        /// size, or a line of syslog. False at the end.
        [[nodiscard]] bool next(size_t& at, std::string_view& message) const;
    };

    /// Whether a port that is not open is worth a warning.
    enum class Wanted { yes, if_possible };

    struct MessageLimit {
        uint64_t bytes_max = 0;
        std::string_view key;  // of the configuration; lives for ever
    };

    struct Stream {
        Wanted wanted = Wanted::yes;
        net::Framing framing = net::Framing::lines;
        char line_end = '\n';
        std::function<std::unique_ptr<net::MessageCutter>()> make_cutter = nullptr;  // of Framing::own
        /// Speaks before the other side does, and passes on what comes behind its login; null: nobody logs in.
        std::function<std::unique_ptr<net::StreamCodec>()> accept_login = nullptr;
        std::function<std::unique_ptr<net::StreamCodec>()> accept_tls = nullptr;  // on the loop; null: as it is
    };

    /// `section` is that of the limits' keys: "graphite". Stats outlive this.
    [[nodiscard]] static Result<std::unique_ptr<SocketIntake>> start(std::string section,
                                                                     SocketLimits limits,
                                                                     ReceiverStats& stats);
    /// Closes the doors and drops what waits.
    ~SocketIntake();
    SocketIntake(const SocketIntake&) = delete;
    SocketIntake& operator=(const SocketIntake&) = delete;

    /// Listen at "host:port"; "" opens nothing. What could not be opened stands in `listens_on` and
    /// `not_open`. Before the draining thread starts. The address with the port that was taken.
    std::optional<net::Address> open_udp(std::string_view address, Wanted wanted = Wanted::yes);
    std::optional<net::Address> open_tcp(std::string_view address, const Stream& stream, MessageLimit limit);
    /// "tcp 127.0.0.1:2003, udp 127.0.0.1:2003", also what is not open and why.
    [[nodiscard]] std::string listens_on() const;
    /// Why ports are not open.
    [[nodiscard]] const std::vector<std::string>& not_open() const { return not_open_; }

    /// One thread: the next chunk; nothing within `wait_ms`, or when the doors are closed and all was taken.
    [[nodiscard]] std::optional<Chunk> next(int64_t wait_ms);
    /// The wait of a receiver that holds nothing back.
    static constexpr int64_t IDLE_WAIT_MS = 600'000;
    /// Sends bytes back to who sent a chunk, if he is still there. Any thread.
    void answer(const std::weak_ptr<net::Connection>& to, std::string bytes);
    /// No more comes in; what waits can be taken. Any thread but the loop's.
    void close_doors();
    [[nodiscard]] bool closed() const { return queue_.closed(); }

    static constexpr size_t CHUNKS_MAX = 65'536;

  private:
    SocketIntake(std::string section, SocketLimits limits, ReceiverStats& stats);
    void take_datagrams(net::Datagrams datagrams);
    void accept(const std::shared_ptr<net::Connection>& connection,
                const Stream& stream,
                const std::shared_ptr<const net::FramedStreamOptions>& options);
    void count_loss(net::FrameLoss loss, const MessageLimit& limit, const std::string& sender);
    [[nodiscard]] bool push(Chunk chunk);
    void add_door(std::string_view kind, const Result<net::Address>& opened, std::string_view address, Wanted wanted);

    const std::string section_;
    const SocketLimits limits_;
    ReceiverStats& stats_;
    BoundedQueue<Chunk> queue_{CHUNKS_MAX};
    std::atomic<uint64_t> waiting_bytes_{0};
    uint64_t connections_ = 0;  // loop thread
    std::vector<std::string> doors_;
    std::vector<std::string> not_open_;
    std::mutex loop_mutex_;  // guards the pointer: who answers, and who closes
    std::unique_ptr<net::Loop> loop_;
    std::vector<std::unique_ptr<net::UdpListener>> udp_;
    std::vector<std::unique_ptr<net::TcpListener>> tcp_;
};

}  // namespace belfry::ingest
