#include "capture/protocol/amqp_methods.h"

#include "base/json.h"
#include "capture/protocol/http_message.h"
#include "capture/protocol/row_text.h"

#include <algorithm>
#include <bit>

namespace belfry::capture {
namespace {

// Fields are written `name:type`; one without a name is skipped. The types are 1, 2, 4 and 8 for integers of that
// size, b for a bit, s and S for short and long strings, T for a table, and X for a long string that is a credential.
// https://www.rabbitmq.com/amqp-0-9-1-reference

constexpr std::string_view AMQP_CLOSE = "reply_code:2 reply_text:s class_id:2 method_id:2";
constexpr std::string_view AMQP_TUNE = "channel_max:2 frame_max:4 heartbeat:2";
constexpr std::string_view AMQP_EXCHANGE_BINDING = ":2 destination:s source:s routing_key:s no_wait:b arguments:T";
constexpr std::string_view AMQP_PROPERTIES =
    "content_type:s content_encoding:s headers:T delivery_mode:1 priority:1 correlation_id:s reply_to:s expiration:s "
    "message_id:s timestamp:8 type:s user_id:s app_id:s";

constexpr AmqpMethod AMQP_METHODS[] = {
    {10, 10, "connection.start", 11, "version_major:1 version_minor:1 server_properties:T mechanisms:S locales:S"},
    {10, 11, "connection.start-ok", 0, "client_properties:T mechanism:s response:X locale:s"},
    {10, 20, "connection.secure", 21, "challenge:X"},
    {10, 21, "connection.secure-ok", 0, "response:X"},
    {10, 30, "connection.tune", 31, AMQP_TUNE},
    {10, 31, "connection.tune-ok", 0, AMQP_TUNE},
    {10, 40, "connection.open", 41, "virtual_host:s"},
    {10, 41, "connection.open-ok"},
    {10, 50, "connection.close", 51, AMQP_CLOSE},
    {10, 51, "connection.close-ok"},
    {10, 60, "connection.blocked", 0, "reason:s"},
    {10, 61, "connection.unblocked"},
    {10, 70, "connection.update-secret", 71, "new_secret:X reason:s"},
    {10, 71, "connection.update-secret-ok"},
    {20, 10, "channel.open", 11},
    {20, 11, "channel.open-ok"},
    {20, 20, "channel.flow", 21, "active:b"},
    {20, 21, "channel.flow-ok", 0, "active:b"},
    {20, 40, "channel.close", 41, AMQP_CLOSE},
    {20, 41, "channel.close-ok"},
    {40, 10, "exchange.declare", 11,
     ":2 exchange:s type:s passive:b durable:b auto_delete:b internal:b no_wait:b arguments:T"},
    {40, 11, "exchange.declare-ok"},
    {40, 20, "exchange.delete", 21, ":2 exchange:s if_unused:b no_wait:b"},
    {40, 21, "exchange.delete-ok"},
    {40, 30, "exchange.bind", 31, AMQP_EXCHANGE_BINDING},
    {40, 31, "exchange.bind-ok"},
    {40, 40, "exchange.unbind", 51, AMQP_EXCHANGE_BINDING},
    {40, 51, "exchange.unbind-ok"},
    {50, 10, "queue.declare", 11, ":2 queue:s passive:b durable:b exclusive:b auto_delete:b no_wait:b arguments:T"},
    {50, 11, "queue.declare-ok", 0, "queue:s message_count:4 consumer_count:4"},
    {50, 20, "queue.bind", 21, ":2 queue:s exchange:s routing_key:s no_wait:b arguments:T"},
    {50, 21, "queue.bind-ok"},
    {50, 30, "queue.purge", 31, ":2 queue:s no_wait:b"},
    {50, 31, "queue.purge-ok", 0, "message_count:4"},
    {50, 40, "queue.delete", 41, ":2 queue:s if_unused:b if_empty:b no_wait:b"},
    {50, 41, "queue.delete-ok", 0, "message_count:4"},
    {50, 50, "queue.unbind", 51, ":2 queue:s exchange:s routing_key:s arguments:T"},
    {50, 51, "queue.unbind-ok"},
    {60, 10, "basic.qos", 11, "prefetch_size:4 prefetch_count:2 global:b"},
    {60, 11, "basic.qos-ok"},
    {60, 20, "basic.consume", 21, ":2 queue:s consumer_tag:s no_local:b no_ack:b exclusive:b no_wait:b arguments:T"},
    {60, 21, "basic.consume-ok", 0, "consumer_tag:s"},
    {60, 30, "basic.cancel", 31, "consumer_tag:s no_wait:b"},
    {60, 31, "basic.cancel-ok", 0, "consumer_tag:s"},
    {60, 40, "basic.publish", 0, ":2 exchange:s routing_key:s mandatory:b immediate:b"},
    {60, 50, "basic.return", 0, "reply_code:2 reply_text:s exchange:s routing_key:s"},
    {60, 60, "basic.deliver", 0, "consumer_tag:s delivery_tag:8 redelivered:b exchange:s routing_key:s"},
    {60, 70, "basic.get", 71, ":2 queue:s no_ack:b"},
    {60, 71, "basic.get-ok", 0, "delivery_tag:8 redelivered:b exchange:s routing_key:s message_count:4"},
    {60, 72, "basic.get-empty"},
    {60, 80, "basic.ack", 0, "delivery_tag:8 multiple:b"},
    {60, 90, "basic.reject", 0, "delivery_tag:8 requeue:b"},
    {60, 100, "basic.recover-async", 0, "requeue:b"},
    {60, 110, "basic.recover", 111, "requeue:b"},
    {60, 111, "basic.recover-ok"},
    {60, 120, "basic.nack", 0, "delivery_tag:8 multiple:b requeue:b"},
    {85, 10, "confirm.select", 11, "no_wait:b"},
    {85, 11, "confirm.select-ok"},
    {90, 10, "tx.select", 11},
    {90, 11, "tx.select-ok"},
    {90, 20, "tx.commit", 21},
    {90, 21, "tx.commit-ok"},
    {90, 30, "tx.rollback", 31},
    {90, 31, "tx.rollback-ok"},
};

class AmqpDecoder {
  public:
    explicit AmqpDecoder(const ParserOptions& options) : limit_(row_text_limit(options)), redact_(options.redact) {
        json_.begin_object();
    }

    /// Reads the fields whose bit is set in `present`, counted from the highest.
    void read_fields(std::string_view fields, FieldReader& in, uint16_t present = 0xffff) {
        for (uint32_t bit = 0x8000; !fields.empty() && in.ok(); bit >>= 1) {
            const size_t colon = fields.find(':');
            if ((present & bit) != 0) read_field(fields.substr(0, colon), fields[colon + 1], in);
            fields.remove_prefix(std::min(colon + 3, fields.size()));
        }
        truncated_ = truncated_ || !in.ok();
    }

    AmqpArguments finish() {
        if (truncated_) json_.field("truncated", true);
        out_.json = json_.end_object().take();
        return std::move(out_);
    }

  private:
    static constexpr int DEPTH_MAX = 8;
    static constexpr size_t SHORT_STRING_BYTES_MAX = 255;

    void read_field(std::string_view name, char type, FieldReader& in) {
        if (type == 'b') {
            // Consecutive bits share a byte.
            if (bit_count_ == 0) bits_ = in.u8();
            const bool value = (bits_ >> bit_count_++ & 1) != 0;
            if (name == "no_wait") out_.no_wait = value;
            if (in.ok()) json_.field(name, value);
            return;
        }
        bit_count_ = 0;
        if (type >= '1' && type <= '8') {
            const uint64_t value = in.be(static_cast<size_t>(type - '0'));
            if (name == "reply_code") out_.reply_code = value;
            if (!name.empty() && in.ok()) json_.field(name, value);
            return;
        }
        const std::string_view value = in.bytes(in.be(type == 's' ? 1 : 4));
        json_.key(name);
        if (type == 'T')
            write_collection(value, true, 0);
        else if (type == 'X' && redact_)
            json_.string(REDACTED_VALUE);
        else
            json_.string(limit_value(value, std::max(room(), SHORT_STRING_BYTES_MAX), !in.ok()));
    }

    void write_collection(std::string_view bytes, bool is_table, int depth) {
        is_table ? json_.begin_object() : json_.begin_array();
        FieldReader in(bytes);
        while (!in.rest().empty() && room() > 0 && depth < DEPTH_MAX) {
            const std::string_view name = is_table ? in.bytes(in.u8()) : "";
            if (is_table) json_.key(name);
            const char type = static_cast<char>(in.u8());
            const std::string_view value = take_value(type, in);
            if (redact_ && type != 't' && (is_secret_path(name) || is_secret_header(name)))
                json_.string(REDACTED_VALUE);
            else
                write_value(type, value, !in.ok(), depth);
        }
        truncated_ = truncated_ || !in.rest().empty();
        is_table ? json_.end_object() : json_.end_array();
    }

    /// The types are RabbitMQ's, which differ from the specification's.
    static std::string_view take_value(char type, FieldReader& in) {
        constexpr std::string_view types = "VtbBsuIifDlLdT";
        constexpr std::string_view sizes = "01112244458888";
        if (const size_t at = types.find(type); at != std::string_view::npos)
            return in.bytes(static_cast<uint64_t>(sizes[at] - '0'));
        if (std::string_view("SxFA").find(type) == std::string_view::npos) in.fail();
        return in.bytes(in.be(4));
    }

    void write_value(char type, std::string_view value, bool truncated, int depth) {
        FieldReader in(value);
        if (type == 'F' || type == 'A')
            write_collection(value, type == 'F', depth + 1);
        else if (type == 'S' || type == 'x' || type == 'D')
            json_.string(limit_value(value, room(), truncated));
        else if (type == 'V' || truncated)
            json_.null();
        else if (type == 't')
            json_.boolean(in.u8() != 0);
        else if (type == 'f')
            json_.number(std::bit_cast<float>(static_cast<uint32_t>(in.be(4))));
        else if (type == 'd')
            json_.number(std::bit_cast<double>(in.be(8)));
        else if (type == 'B' || type == 'u' || type == 'i')
            json_.unsigned_integer(in.be(value.size()));
        else
            json_.integer(in.signed_be(value.size()));
    }

    [[nodiscard]] size_t room() const { return limit_ - std::min(limit_, json_.text().size()); }

    size_t limit_;
    bool redact_;
    JsonWriter json_;
    AmqpArguments out_;
    uint8_t bits_ = 0;
    int bit_count_ = 0;
    bool truncated_ = false;
};

}  // namespace

const AmqpMethod* find_amqp_method(uint64_t class_id, uint64_t method_id) {
    const auto* found = std::ranges::find_if(AMQP_METHODS, [&](const AmqpMethod& method) {
        return method.class_id == class_id && method.method_id == method_id;
    });
    return found == std::end(AMQP_METHODS) ? nullptr : found;
}

AmqpArguments read_amqp_arguments(const AmqpMethod& method, FieldReader in, const ParserOptions& options) {
    AmqpDecoder decoder(options);
    decoder.read_fields(method.arguments, in);
    return decoder.finish();
}

std::string read_amqp_content_header(FieldReader in, const ParserOptions& options) {
    AmqpDecoder decoder(options);
    decoder.read_fields(":2 body_size:8", in);
    const auto present = static_cast<uint16_t>(in.be(2));
    if (options.keeps_values()) decoder.read_fields(AMQP_PROPERTIES, in, present);
    return decoder.finish().json;
}

}  // namespace belfry::capture
