#include "ingest/fluent/listener.h"

#include "ingest/fluent/decode.h"
#include "ingest/fluent/login.h"
#include "ingest/fluent/partial_buffer.h"

namespace belfry::ingest::fluent {

Result<std::unique_ptr<LineReceiver>> open(const FluentConfig& config, const Parts& parts) {
    LineProtocol protocol{.section = "fluent", .limits = config.sockets, .is_binary = true};
    protocol.open_ports = [config, own_host = parts.own_host](SocketIntake& intake) {
        SocketIntake::Stream stream{.framing = net::Framing::own};
        stream.make_cutter = [] { return std::make_unique<Cutter>(); };
        if (!config.shared_key.empty())
            stream.accept_login = [key = config.shared_key, own_host] {
                return std::make_unique<Login>(key, own_host);
            };
        intake.open_tcp(config.listen, stream, {config.sockets.message_bytes_max, "fluent.message_bytes_max"});
    };
    const auto partials = std::make_shared<PartialBuffer>(parts.clock);
    protocol.unpack = [partials](SocketIntake::Chunk chunk) { return partials->add(std::move(chunk)); };
    protocol.is_idle = [partials] { return partials->empty(); };
    protocol.flush = [partials](bool is_closing) { return partials->flush(is_closing); };
    protocol.decode = [limits = parts.unpacked](const LineMessage& message, LineBuilder& to) {
        return fluent::decode(message.bytes, limits, to, *message.answer);
    };
    return LineReceiver::open(parts.clock, std::move(protocol), parts.sink, parts.stats);
}

}  // namespace belfry::ingest::fluent
