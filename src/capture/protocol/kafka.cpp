#include "capture/protocol/kafka.h"

#include "capture/protocol/framer.h"
#include "capture/protocol/kafka_messages.h"
#include "capture/protocol/row_text.h"

// A request is a 4-byte size, the API key and version, a correlation ID, the client ID and a body. A response is a
// size, the correlation ID and a body.

namespace belfry::capture {
namespace {

constexpr uint64_t KAFKA_MESSAGE_BYTES_MAX = 256 << 20;  // brokers accept 100 MiB by default
constexpr uint64_t KAFKA_REQUEST_BYTES_MIN = 10;
constexpr int64_t KAFKA_CLIENT_ID_BYTES_MAX = 256;

KafkaApi read_kafka_api(FieldReader& in) {
    return {static_cast<int32_t>(in.signed_be(2)), static_cast<int32_t>(in.signed_be(2))};
}

/// Pending requests have their API key as `code` and its version as `detail`.
class KafkaParser final : public FramedParser {
    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        FieldReader in(bytes);
        const uint64_t size = in.be(4);
        const bool plausible = sender == Sender::client
                                   ? read_kafka_api(in).is_plausible() && size >= KAFKA_REQUEST_BYTES_MIN
                                   : is_recent(in.be(4)) && size >= 4;
        if (!in.ok()) return FrameHeader::need_more();
        return plausible && size <= KAFKA_MESSAGE_BYTES_MAX ? FrameHeader::of(4 + size) : FrameHeader::invalid();
    }

    /// Clients count their requests up. The response to one that preceded the capture has a slightly smaller ID.
    [[nodiscard]] bool is_recent(uint64_t id) const {
        constexpr uint64_t in_flight_max = 1 << 16;
        return last_id_ - id < in_flight_max || pending_.find(id) != nullptr;
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        FieldReader in(frame.bytes.substr(4));
        if (sender == Sender::client) {
            on_request(in, frame, sink);
        } else if (const auto request = pending_.take(in.be(4))) {
            is_in_handshake_ = request->operation == "ApiVersions";
            const KafkaBody response = read_kafka_response({request->code, request->detail}, in);
            report(*request, response.json,
                   {.end_ns = frame.last_ns,
                    .failed = response.failed,
                    .status_unknown = !response.failed && !response.is_complete},
                   sink);
        } else {
            sink.count_discarded();
        }
        return State::parsing;
    }

    void on_request(FieldReader in, const Frame& frame, ExchangeSink& sink) {
        const KafkaApi api = read_kafka_api(in);
        last_id_ = in.be(4);
        const std::string_view client_id = in.bytes(static_cast<uint64_t>(std::max<int64_t>(in.signed_be(2), 0)));
        client_id_ = client_id.substr(0, KAFKA_CLIENT_ID_BYTES_MAX);
        KafkaBody body = read_kafka_request(api, in);
        PendingRequest request{frame.first_ns, last_id_, api.key, api.version, api.name(), std::move(body.json)};
        if (body.expects_response)
            pending_.insert(std::move(request), sink);
        else
            report(request, "", {frame.last_ns}, sink);
    }

    void report(const PendingRequest& request, std::string_view response, RowOutcome outcome, ExchangeSink& sink) {
        emit_row(sink, table::TableId::kafka_events, request, outcome,
                 {int64_t{request.code}, client_id_, request.text, response});
    }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        // Long polls and background requests are usually in flight when a client shuts down.
        constexpr std::string_view exempt[] = {"Fetch",
                                               "JoinGroup",
                                               "SyncGroup",
                                               "Heartbeat",
                                               "ConsumerGroupHeartbeat",
                                               "ShareGroupHeartbeat",
                                               "ShareFetch",
                                               "LeaveGroup",
                                               "ApiVersions",
                                               "FindCoordinator",
                                               "Metadata"};
        // A broker that requires SASL closes the connection at the first other request.
        const bool is_rejected = is_in_handshake_ && closing_side() == Sender::server;
        const auto applicable = std::span(exempt).first(std::size(exempt) - (is_rejected ? 1 : 0));
        while (const auto request = pending_.pop_unanswered(applicable, sink))
            report(*request, UNANSWERED_JSON, {end_ns, true}, sink);
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }
    [[nodiscard]] size_t state_bytes() const override {
        return sizeof(*this) + pending_.memory_bytes() + client_id_.capacity();
    }

    PendingRequests pending_;
    std::string client_id_;  // the same for all requests of a connection
    uint64_t last_id_ = 0;
    bool is_in_handshake_ = false;
};

}  // namespace

Match match_kafka(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    FieldReader in(bytes);
    const uint64_t size = in.be(4);
    if (in.ok() && (size < KAFKA_REQUEST_BYTES_MIN || size > KAFKA_MESSAGE_BYTES_MAX)) return Match::no;
    const KafkaApi api = read_kafka_api(in);
    const int64_t correlation_id = in.signed_be(4);
    const int64_t id_size = in.signed_be(2);
    if (!api.is_plausible() || correlation_id < 0) return Match::no;
    if (!in.ok()) return Match::need_more;
    // An early response to Produce reads like a request: its one topic as the correlation ID and the client ID.
    if (api.name() == "Produce" && correlation_id == 1) return Match::no;
    if (id_size > KAFKA_CLIENT_ID_BYTES_MAX || id_size > static_cast<int64_t>(size - KAFKA_REQUEST_BYTES_MIN))
        return Match::no;
    // The header alone is mostly zeros, like that of many protocols. Without a client ID, only ApiVersions matches.
    if (id_size <= 0)
        return id_size >= -1 && api.name() == "ApiVersions" && size < 128 ? Match::from_client : Match::no;
    if (!is_printable(in.bytes(static_cast<uint64_t>(id_size)))) return Match::no;
    return in.ok() ? Match::from_client : Match::need_more;
}

std::unique_ptr<Parser> make_kafka_parser(const ParserOptions& /*options*/) {
    return std::make_unique<KafkaParser>();
}

}  // namespace belfry::capture
