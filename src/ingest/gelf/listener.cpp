#include "ingest/gelf/listener.h"

#include "base/json.h"
#include "codec/lenient_json.h"
#include "http/route_table.h"
#include "ingest/gelf/datagrams.h"
#include "ingest/gelf/decode.h"
#include "ingest/logs/line_answer.h"

namespace belfry::ingest::gelf {
namespace {

using Chunk = SocketIntake::Chunk;

/// Where the first message of a TCP stream ends: at a NUL, or at a line feed that is not inside an object. A line that
/// starts with a brace starts a message, so that a truncated one does not swallow the next.
size_t message_end(std::string_view bytes) {
    int depth = 0;
    bool in_string = false;
    bool is_escaped = false;
    for (size_t at = 0; at < bytes.size(); ++at) {
        const char c = bytes[at];
        if (c == '\0' || (c == '\n' && (depth <= 0 || bytes.substr(at + 1).starts_with('{')))) return at;
        if (std::exchange(is_escaped, false)) continue;
        if (c == '"') in_string = !in_string;
        if (in_string)
            is_escaped = c == '\\';
        else if (c == '{' || c == '}')
            depth += c == '{' ? 1 : -1;
    }
    return std::string_view::npos;
}

/// Keeps no state, because the stream discards its buffer when a message is too large.
class StreamCutter final : public net::MessageCutter {
  public:
    size_t whole_bytes(std::string_view bytes) override {
        size_t whole = bytes.rfind('\0') + 1;  // npos + 1 is 0
        for (size_t end = 0; (end = message_end(bytes.substr(whole))) != std::string_view::npos;)
            whole += end + 1;
        return whole;
    }
    void taken(size_t /*bytes*/) override {}
};

/// Whole messages of what came, each as a datagram of its own.
class Unpacker {
  public:
    explicit Unpacker(const Parts& parts) : clock_(parts.clock), stats_(parts.stats), datagrams_(parts.unpacked) {}

    [[nodiscard]] Chunk unpack(const Chunk& from) {
        Chunk out{.kind = Chunk::Kind::datagrams, .bytes = {}, .ends = {}, .sender = from.sender};
        const auto put = [&](std::string_view message) {
            if (message.find_first_not_of(" \t\r\n") == std::string_view::npos) return;
            out.bytes += message;
            out.ends.push_back(static_cast<uint32_t>(out.bytes.size()));
        };
        const int64_t now_ms = clock_.monotonic_ms();
        size_t at = 0;
        for (std::string_view bytes; from.next(at, bytes);) {
            if (from.kind == Chunk::Kind::datagrams) {
                const Result<std::optional<std::string>> message = datagrams_.add(bytes, from.sender, now_ms);
                if (!message.ok()) stats_.refused("malformed", 1, message.error().message, from.sender);
                if (message.ok() && *message) put(**message);
                continue;
            }
            const bool has_line_feeds = bytes.find('\n') != std::string_view::npos;
            while (!bytes.empty()) {
                const size_t end = std::min(has_line_feeds ? message_end(bytes) : bytes.find('\0'), bytes.size());
                put(bytes.substr(0, end));
                bytes.remove_prefix(std::min(end + 1, bytes.size()));
            }
        }
        if (const uint64_t late = datagrams_.drop_late(now_ms); late > 0)
            stats_.refused("incomplete", late, "chunks of a message did not arrive within 5 s", from.sender);
        return out;
    }

  private:
    Clock& clock_;
    ReceiverStats& stats_;
    Datagrams datagrams_;
};

struct Routes {
    LogSink& sink;
    ReceiverStats& stats;
};

http::Response take(const Routes& parts, const http::Request& request) {
    LineBuilder lines = parts.sink.begin(request.identity.tenant);
    lines.detect_retries(LineBuilder::Retries::by_timestamps, retry_part(request));
    std::string_view rest = request.body;
    // one message may be written over many lines
    if (codec::parse_lenient_json(rest).ok()) {
        if (const Status added = decode(rest, request.remote_address, 0, lines); !added.ok())
            return refuse_lines(added.error(), parts.stats);
        rest = {};
    }
    Status first_error;
    for (int64_t number = 1; !rest.empty(); ++number) {
        const size_t end = std::min(rest.find('\n'), rest.size());
        const std::string_view line = rest.substr(0, end);
        rest.remove_prefix(std::min(end + 1, rest.size()));
        if (line.find_first_not_of(" \r\t") == std::string_view::npos) continue;
        Status added = decode(line, request.remote_address, 0, lines);
        if (!added.ok() && first_error.ok()) first_error = std::move(added).context("line {}", number);
    }
    http::Response answer = store_lines(parts.sink, std::move(lines), request, parts.stats, first_error);
    if (answer.status == 204) answer.status = 202;  // as Graylog says it
    return answer;
}

}  // namespace

Result<std::unique_ptr<LineReceiver>> open(const GelfConfig& config, const Parts& parts) {
    LineProtocol protocol{.section = "gelf", .limits = config.sockets};
    protocol.open_ports = [config](SocketIntake& intake) {
        const std::optional<net::Address> tcp = intake.open_tcp(
            config.listen, {.line_end = '\0', .make_cutter = [] { return std::make_unique<StreamCutter>(); }},
            {config.sockets.message_bytes_max, "gelf.message_bytes_max"});
        // port 0: the same one for both, so that there is one address to tell
        intake.open_udp(tcp && config.listen.ends_with(":0") ? tcp->to_string() : config.listen);
    };
    protocol.unpack = [unpacker = std::make_shared<Unpacker>(parts)](const Chunk& chunk) {
        return unpacker->unpack(chunk);
    };
    protocol.decode = [own_host = parts.own_host](const LineMessage& message, LineBuilder& to) {
        const bool is_own = net::is_loopback_host(message.sender);
        return gelf::decode(message.bytes, is_own ? std::string_view(own_host) : message.sender, message.arrived_ns,
                            to);
    };
    return LineReceiver::open(parts.clock, std::move(protocol), parts.sink, parts.stats);
}

void register_routes(http::Router& router, const Clock& /*clock*/, LogSink& sink, ReceiverStats& stats) {
    http::add_routes(router, Routes{sink, stats},
                     http::RouteTable<Routes>{{"POST", "/gelf", http::Access::ingest, take, {.plain_body = true}}});
}

}  // namespace belfry::ingest::gelf
