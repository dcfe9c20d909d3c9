#include "ingest/syslog/listener.h"

#include "base/time_zone.h"
#include "ingest/syslog/map.h"

namespace belfry::ingest::syslog {
namespace {

constexpr uint16_t FREE_FROM = 1024;  // below it ports need a permission

bool needs_permission(const std::string& address) {
    const Result<net::Address> parsed = net::Address::parse(address);
    return parsed.ok() && parsed->port > 0 && parsed->port < FREE_FROM;
}

}  // namespace

Result<Zone> read_zone(const std::string& text) {
    if (const std::optional<Zone> zone = parse_zone(text)) return *zone;
    return Zone{.place = TRY(TimeZone::find(text))};
}

Result<std::unique_ptr<LineReceiver>> open(const SyslogConfig& config, const Parts& parts) {
    const Zone zone = TRY(read_zone(config.time_zone).context("syslog.time_zone"));
    LineProtocol protocol{.section = "syslog", .limits = config.sockets};
    protocol.open_ports = [config, accept_tls = parts.accept_tls](SocketIntake& intake) {
        const SocketIntake::MessageLimit limit{config.sockets.message_bytes_max, "syslog.message_bytes_max"};
        SocketIntake::Stream stream{.framing = net::Framing::counted_lines};
        const bool all_need_permission = std::all_of(config.listen.begin(), config.listen.end(), needs_permission);
        for (const std::string& address : config.listen) {
            // 514 belongs to the machine's own syslog, or to nobody: then senders take the other port
            stream.wanted = needs_permission(address) && !all_need_permission ? SocketIntake::Wanted::if_possible
                                                                              : SocketIntake::Wanted::yes;
            const std::optional<net::Address> tcp = intake.open_tcp(address, stream, limit);
            // port 0: the same one for both, so that there is one address to tell
            intake.open_udp(tcp && address.ends_with(":0") ? tcp->to_string() : address, stream.wanted);
        }
        if (!accept_tls) return;
        stream.wanted = SocketIntake::Wanted::yes;
        stream.accept_tls = accept_tls;
        intake.open_tcp(config.tls_listen, stream, limit);
    };
    const auto redact = [&sink = parts.sink](std::string_view text) { return sink.redact(text); };
    protocol.decode = [mapper = std::make_shared<MessageMapper>(zone, redact), own_host = parts.own_host](
                          const LineMessage& message, LineBuilder& to) -> Status {
        const bool is_own = net::is_loopback_host(message.sender);
        mapper->add(message.bytes, is_own ? std::string_view(own_host) : message.sender, message.arrived_ns, to);
        return {};
    };
    return LineReceiver::open(parts.clock, std::move(protocol), parts.sink, parts.stats);
}

}  // namespace belfry::ingest::syslog
