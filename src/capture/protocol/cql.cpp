#include "capture/protocol/cql.h"

#include "capture/protocol/cql_bodies.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/row_text.h"

#include <algorithm>
#include <optional>

// An envelope is a version byte, whose high bit marks a response, flags, a 2-byte stream ID, an opcode, a 4-byte size
// and a body. After the handshake of version 5, the envelopes travel in segments: a 3-byte size and flag, a CRC-24 of
// those, the payload and a CRC-32. See doc/native_protocol_v5.spec in Cassandra's sources.

namespace belfry::capture {
namespace {

constexpr size_t CQL_HEADER_BYTES = 9;
constexpr uint64_t CQL_BODY_BYTES_MAX = 256 << 20;
constexpr size_t CQL_SEGMENT_HEADER_BYTES = 6;
constexpr uint64_t CQL_SEGMENT_TRAILER_BYTES = 4;
constexpr uint8_t CQL_COMPRESSED = 0x01;
constexpr uint8_t CQL_TRACING = 0x02;
constexpr uint8_t CQL_CUSTOM_PAYLOAD = 0x04;
constexpr uint8_t CQL_WARNINGS = 0x08;

struct CqlHeader {
    uint8_t version;
    uint8_t flags;
    uint64_t stream;
    CqlOpcode opcode;
    uint64_t size;

    explicit CqlHeader(FieldReader& in)
        : version(in.u8()), flags(in.u8()), stream(in.be(2)), opcode(static_cast<CqlOpcode>(in.u8())), size(in.be(4)) {}

    [[nodiscard]] bool is_from(Sender sender) const {
        const int number = sender == Sender::client ? version : version - 0x80;
        return number >= 3 && number <= 5 && flags < 0x20 && opcode <= CqlOpcode::auth_success &&
               size <= CQL_BODY_BYTES_MAX;
    }
};

/// The payload size, if the bytes begin with the header of an uncompressed segment.
std::optional<uint64_t> cql_segment_size(std::string_view bytes) {
    FieldReader in(bytes);
    const uint64_t fields = in.le(3);
    uint64_t crc = 0x875060;
    for (int byte = 0; byte < 3; ++byte) {
        crc ^= (fields >> (8 * byte) & 0xff) << 16;
        for (int bit = 0; bit < 8; ++bit)
            crc = (crc & 0x800000) != 0 ? crc << 1 ^ 0x1974f0b : crc << 1;
    }
    if (in.le(3) != crc || !in.ok() || fields >> 18 != 0) return std::nullopt;
    return fields & 0x1ffff;
}

/// Parses envelopes. Pending requests have their opcode as `code` and `has_secrets` as `detail`.
class CqlEnvelopeParser final : public FramedParser {
  public:
    explicit CqlEnvelopeParser(const ParserOptions& options) : options_(options) {}

    /// Whether the handshake of version 5 has ended.
    [[nodiscard]] bool uses_segments() const { return uses_segments_; }

  private:
    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        FieldReader in(bytes);
        const CqlHeader header(in);
        if (!in.ok()) return FrameHeader::need_more();
        return header.is_from(sender) ? FrameHeader::of(CQL_HEADER_BYTES + header.size) : FrameHeader::invalid();
    }

    State on_frame(Sender sender, const Frame& frame, ExchangeSink& sink) override {
        FieldReader in(frame.bytes);
        const CqlHeader header(in);
        skip_optional_fields(sender, header.flags, in);
        const CqlBody body{header.opcode, static_cast<uint8_t>(header.version & 0x7f), in};
        if (sender == Sender::server) return on_response(header, body, frame, sink);
        SqlStatement sql{.text = "compressed", .operation = header.opcode == CqlOpcode::options ? "" : OTHER_OPERATION};
        if ((header.flags & CQL_COMPRESSED) == 0) sql = read_cql_request(body, statements_, options_);
        if (header.opcode == CqlOpcode::startup) compressed_ = in.rest().find("COMPRESSION") != std::string_view::npos;
        if (header.opcode == CqlOpcode::prepare) statements_.put(key_of(header.stream), {sql});
        shorten_for_backlog(sql.text, pending_);
        pending_.insert({frame.first_ns, header.stream, static_cast<int32_t>(header.opcode), sql.has_secrets,
                         sql.operation, std::move(sql.text)},
                        sink);
        return State::parsing;
    }

    State on_response(const CqlHeader& header, const CqlBody& body, const Frame& frame, ExchangeSink& sink) {
        // An event answers no request; it is reported as a response to REGISTER.
        std::optional<PendingRequest> request =
            header.opcode == CqlOpcode::event
                ? PendingRequest{.start_ns = frame.first_ns, .code = static_cast<int32_t>(CqlOpcode::register_events)}
                : pending_.take(header.stream);
        if (!request) {
            sink.count_discarded();
            return State::parsing;
        }
        const CqlResponse response = (header.flags & CQL_COMPRESSED) != 0
                                         ? CqlResponse{"compressed"}
                                         : read_cql_response(body, request->detail != 0, row_text_limit(options_));
        const bool failed = header.opcode == CqlOpcode::error;
        const auto opcode = static_cast<CqlOpcode>(request->code);
        if (opcode == CqlOpcode::prepare && !failed) request->operation = {};  // its execution counts
        emit_row(sink, table::TableId::cql_events, *request, {frame.last_ns, failed},
                 {int64_t{request->code}, request->text, static_cast<int64_t>(header.opcode), response.text});
        if (opcode == CqlOpcode::prepare) remember(header.stream, response.prepared_id);
        if (opcode != CqlOpcode::startup || body.version < 5 || failed) return State::parsing;
        uses_segments_ = true;
        return compressed_ ? State::switched : State::parsing;
    }

    void remember(uint64_t stream, std::string_view id) {
        const PreparedStatement* statement = statements_.find(key_of(stream));
        if (statement != nullptr && !id.empty()) statements_.put(id, *statement);
        statements_.erase(key_of(stream));
    }

    static void skip_optional_fields(Sender sender, uint8_t flags, FieldReader& in) {
        if (sender == Sender::server && (flags & CQL_TRACING) != 0) in.bytes(16);
        for (uint64_t left = (flags & CQL_WARNINGS) != 0 ? in.be(2) : 0; left > 0 && in.ok(); --left)
            read_cql_string(in);
        for (uint64_t left = (flags & CQL_CUSTOM_PAYLOAD) != 0 ? in.be(2) : 0; left > 0 && in.ok(); --left) {
            read_cql_string(in);
            read_cql_bytes(in);
        }
    }

    /// The key of a statement until the server assigns its ID.
    static std::string key_of(uint64_t stream) { return "stream " + std::to_string(stream); }

    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        while (const auto request = pending_.pop_unanswered({}, sink))
            emit_row(sink, table::TableId::cql_events, *request, {end_ns, true},
                     {int64_t{request->code}, request->text, static_cast<int64_t>(CqlOpcode::error), UNANSWERED_TEXT});
    }

    void on_end(ExchangeSink& sink) override { pending_.discard_all(sink); }
    [[nodiscard]] size_t state_bytes() const override { return pending_.memory_bytes() + statements_.memory_bytes(); }

    ParserOptions options_;
    PendingRequests pending_;
    PreparedStatements statements_;
    bool compressed_ = false;
    bool uses_segments_ = false;
};

/// Removes the segments of version 5, if the connection has them.
class CqlParser final : public Parser {
  public:
    explicit CqlParser(const ParserOptions& options) : envelopes_(options) {}

    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        Direction& direction = sender == Sender::client ? client_ : server_;
        Chunk rest = chunk;
        while (state_ == State::parsing && (!rest.bytes.empty() || rest.missing_bytes > 0)) {
            if (envelopes_.uses_segments()) layout_ = Layout::segments;
            if (layout_ == Layout::envelopes) {
                state_ = envelopes_.feed(sender, std::exchange(rest, {}), sink);
            } else if (direction.payload_left > 0) {
                state_ = envelopes_.feed(sender, take(rest, direction.payload_left), sink);
            } else if (direction.trailer_left > 0) {
                take(rest, direction.trailer_left);
            } else {
                state_ = read_header(sender, direction, rest, sink);
            }
        }
        if (state_ != State::parsing) envelopes_.close(chunk.time_ns, sink);
        return state_;
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        envelopes_.fail_unanswered(socket_close, sink);
    }
    void close(int64_t time_ns, ExchangeSink& sink) override { envelopes_.close(time_ns, sink); }
    [[nodiscard]] size_t memory_bytes() const override { return sizeof(*this) + envelopes_.memory_bytes(); }

  private:
    enum class Layout : uint8_t { unknown, envelopes, segments };

    struct Direction {
        std::string header;
        int64_t header_ns = 0;
        uint64_t payload_left = 0;
        uint64_t trailer_left = 0;
    };

    /// The checksum of the first header tells whether a connection that began before capture has segments.
    State read_header(Sender sender, Direction& direction, Chunk& rest, ExchangeSink& sink) {
        if (rest.bytes.empty()) return State::lost;
        if (direction.header.empty()) direction.header_ns = rest.time_ns;
        const std::string_view part = rest.bytes.substr(0, CQL_SEGMENT_HEADER_BYTES - direction.header.size());
        direction.header += part;
        rest.bytes.remove_prefix(part.size());
        if (direction.header.size() < CQL_SEGMENT_HEADER_BYTES) return State::parsing;
        const std::string header = std::exchange(direction.header, {});
        if (const auto size = cql_segment_size(header)) {
            layout_ = Layout::segments;
            direction.payload_left = *size;
            direction.trailer_left = CQL_SEGMENT_TRAILER_BYTES;
            return State::parsing;
        }
        if (layout_ == Layout::segments) return State::lost;
        layout_ = Layout::envelopes;
        return envelopes_.feed(sender, {header, 0, direction.header_ns}, sink);
    }

    /// Removes up to `left` bytes, captured or not, from `rest`.
    static Chunk take(Chunk& rest, uint64_t& left) {
        Chunk part{rest.bytes.substr(0, left), 0, rest.time_ns};
        part.missing_bytes = std::min(rest.missing_bytes, left - part.bytes.size());
        rest.bytes.remove_prefix(part.bytes.size());
        rest.missing_bytes -= part.missing_bytes;
        left -= part.bytes.size() + part.missing_bytes;
        return part;
    }

    CqlEnvelopeParser envelopes_;
    State state_ = State::parsing;
    Layout layout_ = Layout::unknown;
    Direction client_;
    Direction server_;
};

/// `in` stands at the body.
Match match_cql_body(const CqlHeader& header, FieldReader in) {
    constexpr uint64_t startup_options_max = 32;
    constexpr uint64_t prepared_id_bytes = 16;  // an MD5 hash
    const auto verdict = [&](bool plausible) {
        return !in.ok() ? Match::need_more : plausible ? Match::from_client : Match::no;
    };
    switch (header.opcode) {
        case CqlOpcode::options: return verdict(header.size == 0 && header.flags == 0);
        case CqlOpcode::startup: {
            const uint64_t count = in.be(2);
            const uint64_t name_size = in.be(2);
            const std::string_view name = in.bytes(4);
            return verdict(count > 0 && count < startup_options_max && name_size < header.size && is_printable(name));
        }
        case CqlOpcode::query:
        case CqlOpcode::prepare: {
            const uint64_t size = in.be(4);
            if (!in.ok() || size + 4 > header.size) return verdict(false);
            return match_sql_text(in.rest());
        }
        case CqlOpcode::execute: return verdict(in.be(2) == prepared_id_bytes && header.size > prepared_id_bytes);
        default: return Match::no;
    }
}

}  // namespace

Match match_cql(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    if (bytes.size() < CQL_SEGMENT_HEADER_BYTES) return Match::need_more;
    FieldReader in(bytes.substr(cql_segment_size(bytes) ? CQL_SEGMENT_HEADER_BYTES : 0));
    if (in.rest().empty()) return Match::need_more;
    const CqlHeader header(in);
    if (!header.is_from(Sender::client) || header.stream >= 0x8000) return Match::no;
    return in.ok() ? match_cql_body(header, in) : Match::need_more;
}

std::unique_ptr<Parser> make_cql_parser(const ParserOptions& options) {
    return std::make_unique<CqlParser>(options);
}

}  // namespace belfry::capture
