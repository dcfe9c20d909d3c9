#include "capture/protocol/amqp.h"

#include "base/json.h"
#include "capture/protocol/amqp_confirms.h"
#include "capture/protocol/amqp_methods.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/row_text.h"

#include <map>

// A frame is a type byte, a 2-byte channel, a 4-byte size, the payload and an end marker.

namespace belfry::capture {
namespace {

enum class AmqpFrameType : uint8_t { method = 1, content_header = 2, content_body = 3, heartbeat = 8 };

constexpr std::string_view AMQP_PROTOCOL_HEADER{"AMQP\0\0\x09\x01", 8};
constexpr uint64_t AMQP_FRAME_OVERHEAD_BYTES = 8;
constexpr uint64_t AMQP_PAYLOAD_BYTES_MAX = 128 << 20;
constexpr uint64_t AMQP_EXAMINED_BYTES_MAX = 600;  // more than a publication or delivery can have
constexpr char AMQP_FRAME_END = '\xce';
constexpr uint64_t AMQP_REPLY_SUCCESS = 200;
constexpr size_t AMQP_EXPECTED_BODIES_MAX = 2048;  // RabbitMQ's default limit on channels

/// The columns of one side of a row.
struct AmqpSide {
    int64_t class_id = 0;
    int64_t method_id = 0;
    std::string_view json;
};

struct ExaminedAmqpMethod {
    const AmqpMethod* method = nullptr;  // of a whole, valid frame
    bool is_partial = false;             // the bytes can be the beginning of one
};

/// The first byte is the type of a method frame.
ExaminedAmqpMethod examine_amqp_method(std::string_view bytes) {
    FieldReader in(bytes.substr(1));
    in.bytes(2);
    const uint64_t size = in.be(4);
    if (in.ok() && (size < 4 || size > AMQP_EXAMINED_BYTES_MAX)) return {};
    const uint64_t class_id = in.be(2);
    const AmqpMethod* method = find_amqp_method(class_id, in.be(2));
    if (!in.ok()) return {.is_partial = true};
    if (method == nullptr) return {};
    in.bytes(size - 4);
    const auto end = static_cast<char>(in.u8());
    return {in.ok() && end == AMQP_FRAME_END ? method : nullptr, !in.ok()};
}

/// Either peer can send a method that needs a reply, one at a time per channel. Pending methods have their class as
/// `code` and their ID as `detail`.
class AmqpParser final : public FramedParser {
  public:
    explicit AmqpParser(const ParserOptions& options) : options_(options) {}

  private:
    struct Event {
        Sender sender;
        AmqpFrameType type;
        uint64_t channel;
        int64_t first_ns;
        int64_t last_ns;
        uint64_t request_count = 1;
    };

    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        if (bytes[0] == 'A') {
            const Match match = match_prefix(bytes, AMQP_PROTOCOL_HEADER, Match::from_client);
            if (match == Match::no) return FrameHeader::invalid();
            return match == Match::need_more ? FrameHeader::need_more() : FrameHeader::of(AMQP_PROTOCOL_HEADER.size());
        }
        FieldReader in(bytes);
        const auto type = static_cast<AmqpFrameType>(in.u8());
        if ((type < AmqpFrameType::method || type > AmqpFrameType::content_body) && type != AmqpFrameType::heartbeat)
            return FrameHeader::invalid();
        in.bytes(2);
        const uint64_t size = in.be(4);
        if (!in.ok()) return FrameHeader::need_more();
        return size > AMQP_PAYLOAD_BYTES_MAX ? FrameHeader::invalid()
                                             : FrameHeader::of(AMQP_FRAME_OVERHEAD_BYTES + size);
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        if (frame.bytes[0] == 'A') return State::parsing;
        if (!frame.truncated() && frame.bytes.back() != AMQP_FRAME_END) return State::lost;
        FieldReader header(frame.bytes);
        const Event event{sender, static_cast<AmqpFrameType>(header.u8()), header.be(2), frame.first_ns, frame.last_ns};
        const uint64_t size = header.be(4);
        FieldReader in(header.bytes(size));
        if (event.type == AmqpFrameType::method) {
            on_method(event, in, sink);
        } else if (event.type == AmqpFrameType::content_header) {
            expect_body(event, in);
            const auto class_id = static_cast<int64_t>(in.be(2));
            report_alone(event, {class_id, 0, read_amqp_content_header(in, options_)}, "", false, sink);
        } else if (event.type == AmqpFrameType::content_body) {
            JsonWriter json;
            json.begin_object().field("size", size);
            // A later frame can begin within a secret, whose name is in the previous one.
            const uint64_t body_bytes = take_body_size(event);
            if (options_.keeps_values() && (body_bytes > 0 || !options_.redact))
                json.field("body", limit_value(in.rest(), row_text_limit(options_), !header.ok() || body_bytes > size));
            report_alone(event, {0, 0, json.end_object().text()}, "", false, sink);
        }
        return State::parsing;
    }

    void expect_body(const Event& event, FieldReader content_header) {
        content_header.bytes(4);  // class and weight
        const uint64_t size = content_header.be(8);
        if (size > 0 && body_sizes_.size() < AMQP_EXPECTED_BODIES_MAX)
            body_sizes_[key_of(event.channel, event.sender == Sender::client)] = size;
    }

    /// The size of the whole message for its first body frame, and otherwise 0.
    uint64_t take_body_size(const Event& event) {
        const auto entry = body_sizes_.extract(key_of(event.channel, event.sender == Sender::client));
        return entry ? entry.mapped() : 0;
    }

    // Without a method that waits for its reply, the two directions are independent.
    [[nodiscard]] bool can_search_frames() const override { return pending_.empty(); }

    void on_frames_missed(Sender sender) override {
        if (sender == Sender::server) confirms_ = {};
        body_sizes_.clear();
    }

    [[nodiscard]] size_t find_frame(Sender /*sender*/, std::string_view bytes) const override {
        for (size_t at = bytes.find('\1'); at != std::string_view::npos; at = bytes.find('\1', at + 1)) {
            if (at > 0 && bytes[at - 1] != AMQP_FRAME_END) continue;
            const auto [method, is_partial] = examine_amqp_method(bytes.substr(at));
            if (method != nullptr || is_partial) return at;
        }
        return std::string_view::npos;
    }

    /// Returns the number of requests that the method stands for.
    uint64_t follow_confirms(const Event& event, std::string_view method, FieldReader in) {
        if (method == "confirm.select") confirms_.start(event.channel);
        if (event.sender == Sender::client || (method != "basic.ack" && method != "basic.nack")) return 1;
        const uint64_t tag = in.be(8);
        const uint64_t count = confirms_.settle(event.channel, tag, (in.u8() & 1) != 0);
        return method == "basic.nack" ? count : 1;
    }

    void on_method(Event event, FieldReader in, ExchangeSink& sink) {
        const uint64_t class_id = in.be(2);
        const AmqpMethod* method = find_amqp_method(class_id, in.be(2));
        if (method == nullptr) return sink.count_discarded();
        event.request_count = follow_confirms(event, method->name, in);
        AmqpArguments arguments = read_amqp_arguments(*method, in, options_);
        const AmqpSide side{method->class_id, method->method_id, arguments.json};
        const bool failed = arguments.reply_code != 0 && arguments.reply_code != AMQP_REPLY_SUCCESS;
        const bool from_client = event.sender == Sender::client;

        // A server rejects a method by closing its channel.
        const bool rejects = failed && !from_client && method->reply_id != 0;
        const uint64_t peer_key = key_of(event.channel, !from_client);
        const PendingRequest* waiting = pending_.find(peer_key);
        if (waiting != nullptr && (rejects || (method->is_reply() && waiting->code == method->class_id))) {
            const AmqpSide request{waiting->code, waiting->detail, waiting->text};
            report(event, *waiting, request, side, failed, sink);
            (void)pending_.take(peer_key);
            if (!rejects) return;
        } else if (!from_client && (failed || method->name == "basic.nack")) {
            // A login or publication has no reply and already has its row, so its rejection counts by itself.
            return report_alone(event, side, method->name, true, sink);
        }
        const bool counted =
            from_client && !method->is_reply() && (method->reply_id != 0 || method->name == "basic.publish");
        const std::string_view operation = counted ? method->name : "";
        if (method->reply_id == 0 || arguments.no_wait) return report_alone(event, side, operation, failed, sink);
        pending_.insert({event.first_ns, key_of(event.channel, from_client), method->class_id, method->method_id,
                         operation, std::move(arguments.json)},
                        sink);
    }

    /// A frame without a counterpart fills the request columns if the client sent it, otherwise the response columns.
    static void report_alone(
        const Event& event, AmqpSide side, std::string_view operation, bool failed, ExchangeSink& sink) {
        const bool from_client = event.sender == Sender::client;
        report(event, {.start_ns = event.first_ns, .operation = operation}, from_client ? side : AmqpSide(),
               from_client ? AmqpSide() : side, failed, sink);
    }

    static void report(const Event& event,
                       const PendingRequest& origin,
                       AmqpSide request,
                       AmqpSide response,
                       bool failed,
                       ExchangeSink& sink) {
        emit_row(sink, table::TableId::amqp_events, origin,
                 {.end_ns = event.last_ns, .failed = failed, .request_count = event.request_count},
                 {static_cast<int64_t>(event.type), static_cast<int64_t>(event.channel), request.class_id,
                  request.method_id, response.class_id, response.method_id, request.json, response.json});
    }

    static uint64_t key_of(uint64_t channel, bool from_client) { return 2 * channel + (from_client ? 1 : 0); }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        constexpr std::string_view exempt[] = {"connection.close", "channel.close"};
        while (const auto request = pending_.pop_unanswered(exempt, sink)) {
            const Event event{Sender::client, AmqpFrameType::method, request->id / 2, request->start_ns, end_ns};
            report(event, *request, {request->code, request->detail, request->text}, {.json = UNANSWERED_JSON}, true,
                   sink);
        }
    }

    void on_end(ExchangeSink& sink) override {
        pending_.discard_all(sink);
        confirms_ = {};
        body_sizes_.clear();
    }
    [[nodiscard]] size_t state_bytes() const override {
        constexpr size_t map_node_bytes = 64;
        return sizeof(*this) + pending_.memory_bytes() + confirms_.memory_bytes() + body_sizes_.size() * map_node_bytes;
    }

    ParserOptions options_;
    PendingRequests pending_;
    AmqpConfirms confirms_;
    std::map<uint64_t, uint64_t> body_sizes_;  // by `key_of`, from a content header until its first body frame
};

}  // namespace

Match match_amqp(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    if (!bytes.starts_with('\1')) return match_prefix(bytes, AMQP_PROTOCOL_HEADER, Match::from_client);
    const auto [method, is_partial] = examine_amqp_method(bytes);
    if (method == nullptr) return is_partial ? Match::need_more : Match::no;
    // Only a method that one side alone sends tells the direction.
    if (method->name == "basic.deliver" || method->name == "connection.start") return Match::from_server;
    const bool from_client = method->name == "basic.publish" || method->name == "channel.open" ||
                             (method->reply_id != 0 && method->class_id >= 40 && method->name != "basic.cancel");
    return from_client ? Match::from_client : Match::no;
}

std::unique_ptr<Parser> make_amqp_parser(const ParserOptions& options) {
    return std::make_unique<AmqpParser>(options);
}

}  // namespace belfry::capture
