#include "ingest/socket_intake.h"

#include "base/bytes.h"
#include "base/log.h"
#include "net/connection.h"

namespace belfry::ingest {
namespace {

/// A message without a length also ends at a NUL (RFC 6587, 3.4.2), as those of Python's SysLogHandler do. Such a message can
/// have several lines, of which only the first has a priority.
net::CountedLine first_syslog_frame(std::string_view bytes) {
    const net::CountedLine first = net::first_counted_line(bytes);
    net::CountedLine line = first;
    for (size_t at = 0; line.begin == 0;) {
        const size_t nul = bytes.substr(at, line.next == 0 ? bytes.size() : line.end).find('\0');
        if (nul != std::string_view::npos) return {0, at + nul, at + nul + 1};
        at += line.next;
        if (line.next == 0 || !bytes.starts_with('<') || bytes.substr(at).starts_with('<')) break;
        line = net::first_counted_line(bytes.substr(at));
    }
    return first;
}

class SyslogCutter final : public net::MessageCutter {
  public:
    size_t whole_bytes(std::string_view bytes) override {
        size_t whole = 0;
        while (whole < bytes.size()) {
            const size_t next = first_syslog_frame(bytes.substr(whole)).next;
            if (next == 0 || next > bytes.size() - whole) break;
            whole += next;
        }
        return whole;
    }
    void taken(size_t /*bytes*/) override {}
};

}  // namespace

bool SocketIntake::Chunk::next(size_t& at, std::string_view& message) const {
    if (kind == Kind::datagrams) {
        const auto end = std::upper_bound(ends.begin(), ends.end(), at);
        if (end == ends.end()) return false;
        message = std::string_view(bytes).substr(at, *end - at);
        at = *end;
        return true;
    }
    if (at >= bytes.size()) return false;
    if (kind == Kind::lines) {
        message = bytes;
        at = bytes.size();
        return true;
    }
    if (kind == Kind::counted) {
        const std::string_view rest = std::string_view(bytes).substr(at);
        const net::CountedLine first = first_syslog_frame(rest);  // whole, as FramedStream gave it
        message = rest.substr(first.begin, first.end - first.begin);
        at += first.next;
        return true;
    }
    const size_t size = __builtin_bswap32(get_le<uint32_t>(bytes.data() + at));  // whole, as FramedStream gave it
    message = std::string_view(bytes).substr(at + 4, size);
    at += 4 + size;
    return true;
}

SocketIntake::SocketIntake(std::string section, SocketLimits limits, ReceiverStats& stats)
    : section_(std::move(section)), limits_(limits), stats_(stats) {}

Result<std::unique_ptr<SocketIntake>> SocketIntake::start(std::string section,
                                                          SocketLimits limits,
                                                          ReceiverStats& stats) {
    std::unique_ptr<SocketIntake> out(new SocketIntake(std::move(section), limits, stats));
    out->loop_ = TRY(net::Loop::start(out->section_));
    return out;
}

SocketIntake::~SocketIntake() {
    close_doors();
}

void SocketIntake::close_doors() {
    udp_.clear();
    tcp_.clear();
    std::unique_ptr<net::Loop> loop;
    {
        const std::lock_guard lock(loop_mutex_);
        loop = std::move(loop_);
    }
    loop.reset();  // closes the connections that are left
    queue_.close();
}

std::optional<net::Address> SocketIntake::open_udp(std::string_view address, Wanted wanted) {
    if (address.empty()) return std::nullopt;
    const auto open = [&]() -> Result<net::Address> {
        auto listener = TRY(net::UdpListener::open(
            *loop_, TRY(net::Address::parse(address)),
            {.on_datagrams = [this](net::Datagrams datagrams) { take_datagrams(std::move(datagrams)); },
             .on_dropped =
                 [this](uint64_t count) {
                     stats_.refused("kernel_buffer_full", count,
                                    "the kernel dropped datagrams because its buffer was full (net.core.rmem_max)", "");
                 }}));
        udp_.push_back(std::move(listener));
        return udp_.back()->address();
    };
    const Result<net::Address> opened = open();
    add_door("udp", opened, address, wanted);
    return opened.ok() ? std::optional(*opened) : std::nullopt;
}

void SocketIntake::count_loss(net::FrameLoss loss, const MessageLimit& limit, const std::string& sender) {
    if (loss == net::FrameLoss::cut_short)
        return stats_.refused("cut_short", 1, "the connection closed in the middle of a message", sender);
    if (loss == net::FrameLoss::no_memory)
        return stats_.refused("overloaded", 1, "the server is near its memory limit; closing the connection", sender);
    if (loss == net::FrameLoss::http)
        return stats_.refused("http", 1, "received an HTTP request on a non-HTTP port; closing the connection", sender);
    stats_.refused("too_large", 1, fmt::format("message exceeds {} bytes ({})", limit.bytes_max, limit.key), sender);
}

std::optional<net::Address> SocketIntake::open_tcp(std::string_view address, const Stream& stream, MessageLimit limit) {
    if (address.empty()) return std::nullopt;
    auto options = std::make_shared<net::FramedStreamOptions>();
    options->framing = stream.framing;
    options->line_end = stream.line_end;
    options->make_cutter = stream.make_cutter;
    if (stream.framing == net::Framing::counted_lines)
        options->make_cutter = [] { return std::make_unique<SyslogCutter>(); };
    options->frame_bytes_max = limit.bytes_max;
    options->idle_ms = limits_.idle_ms;
    options->accept_tls = stream.accept_tls;
    const Chunk::Kind kind = stream.framing == net::Framing::sized_be32      ? Chunk::Kind::sized
                             : stream.framing == net::Framing::counted_lines ? Chunk::Kind::counted
                                                                             : Chunk::Kind::lines;
    options->on_messages = [this, kind](std::string_view messages, net::Connection& connection) {
        return push({.kind = kind,
                     .bytes = std::string(messages),
                     .ends = {},
                     .sender = connection.peer().host,
                     .connection = connection.weak_from_this()});
    };
    options->on_lost = [this, limit](net::FrameLoss loss, const net::Address& peer) {
        count_loss(loss, limit, peer.host);
    };
    options->on_closed = [this] { connections_--; };
    const auto on_accept = [this, stream, options](const std::shared_ptr<net::Connection>& connection) {
        accept(connection, stream, options);
    };
    const auto open = [&]() -> Result<net::Address> {
        tcp_.push_back(TRY(net::TcpListener::open(*loop_, TRY(net::Address::parse(address)), on_accept)));
        return tcp_.back()->address();
    };
    const Result<net::Address> opened = open();
    add_door(stream.accept_tls ? "tls" : "tcp", opened, address, stream.wanted);
    return opened.ok() ? std::optional(*opened) : std::nullopt;
}

void SocketIntake::add_door(std::string_view kind,
                            const Result<net::Address>& opened,
                            std::string_view address,
                            Wanted wanted) {
    if (opened.ok()) {
        doors_.push_back(fmt::format("{} {}", kind, opened->to_string()));
        return;
    }
    log_debug("ingest", "could not open a port",
              {{"receiver", section_}, {"address", address}, {"error", opened.error().message}});
    if (wanted == Wanted::if_possible) return;
    not_open_.push_back(opened.error().message);
    doors_.push_back(fmt::format("{} not listening: {}", kind, opened.error().message));
}

std::string SocketIntake::listens_on() const {
    if (doors_.empty()) return "off";
    std::string out;
    for (const std::string& door : doors_)
        out.append(out.empty() ? "" : ", ").append(door);
    return out;
}

void SocketIntake::accept(const std::shared_ptr<net::Connection>& connection,
                          const Stream& stream,
                          const std::shared_ptr<const net::FramedStreamOptions>& options) {
    if (connections_ >= limits_.connections_max) {
        stats_.refused("connections", 1,
                       fmt::format("limit of {} connections reached ({}.connections_max)", connections_, section_),
                       connection->peer().host);
        connection->close();
        return;
    }
    connections_++;
    connection->set_handler(std::make_unique<net::FramedStream>(*connection, options));
    if (stream.accept_login) connection->encrypt(stream.accept_login(), {});
    connection->start_reading();
}

void SocketIntake::take_datagrams(net::Datagrams datagrams) {
    const size_t count = datagrams.count();
    if (push({.kind = Chunk::Kind::datagrams,
              .bytes = std::move(datagrams.bytes),
              .ends = std::move(datagrams.ends),
              .sender = std::move(datagrams.sender)}))
        return;
    stats_.refused(
        "overloaded", count,
        fmt::format(
            "datagrams arrive faster than they can be stored; the buffer of {} bytes is full ({}.waiting_bytes_max)",
            waiting_bytes_.load(), section_),
        "");
}

bool SocketIntake::push(Chunk chunk) {
    const size_t bytes = chunk.bytes.size();
    const uint64_t waiting = waiting_bytes_.load();
    // something is always taken when nothing waits, however large it is
    if (waiting > 0 && waiting + bytes > limits_.waiting_bytes_max) return false;
    waiting_bytes_ += bytes;
    if (queue_.try_push(std::move(chunk))) return true;
    waiting_bytes_ -= bytes;
    return false;
}

void SocketIntake::answer(const std::weak_ptr<net::Connection>& to, std::string bytes) {
    const std::lock_guard lock(loop_mutex_);
    if (!loop_) return;
    loop_->post([to, bytes = std::move(bytes)]() mutable {
        if (const std::shared_ptr<net::Connection> connection = to.lock())
            connection->write({std::move(bytes), {}, {}});
    });
}

std::optional<SocketIntake::Chunk> SocketIntake::next(int64_t wait_ms) {
    std::optional<Chunk> out = queue_.pop_for(wait_ms);
    if (out) waiting_bytes_ -= out->bytes.size();
    return out;
}

}  // namespace belfry::ingest
