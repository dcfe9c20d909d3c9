#include "capture/protocol/cql.h"

#include "capture/protocol/cql_bodies.h"
#include "capture/protocol/cql_segments.h"
#include "capture/protocol/row_text.h"
#include "codec/compress.h"
#include "codec/lz4.h"

#include <algorithm>
#include <optional>

// An envelope is a version byte, whose high bit marks a response, flags, a 2-byte stream ID, an opcode, a 4-byte size
// and a body. See doc/native_protocol_v5.spec in Cassandra's sources.

namespace belfry::capture {
namespace {

constexpr size_t CQL_HEADER_BYTES = 9;
constexpr uint64_t CQL_BODY_BYTES_MAX = 256 << 20;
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

/// A body of version 3 or 4: Snappy, or LZ4 after a 4-byte size, which unlike Snappy's begins with 0.
bool decompress_cql_body(FieldReader in, std::string& out) {
    constexpr uint64_t BYTES_MAX = 128 << 10;
    if (!in.rest().starts_with('\0'))
        return codec::decompress(codec::Coding::snappy, in.rest(), {.bytes_max = BYTES_MAX}, out).ok();
    const uint64_t size = in.be(4);
    return size <= BYTES_MAX && codec::decompress_lz4_block(in.rest(), size, out).ok();
}

void skip_cql_optional_fields(Sender sender, uint8_t flags, FieldReader& in) {
    if (sender == Sender::server && (flags & CQL_TRACING) != 0) in.bytes(16);
    for (uint64_t left = (flags & CQL_WARNINGS) != 0 ? in.be(2) : 0; left > 0 && in.ok(); --left)
        read_cql_string(in);
    for (uint64_t left = (flags & CQL_CUSTOM_PAYLOAD) != 0 ? in.be(2) : 0; left > 0 && in.ok(); --left) {
        read_cql_string(in);
        read_cql_bytes(in);
    }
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
        CqlHeader header(in);
        std::string plain;
        if ((header.flags & CQL_COMPRESSED) != 0) {
            const bool is_in_segment = (header.version & 0x7f) >= 5;  // the flag has no meaning there
            const bool is_decompressed = !is_in_segment && !frame.truncated() && decompress_cql_body(in, plain);
            if (is_decompressed) in = FieldReader(plain);
            if (is_decompressed || is_in_segment) header.flags ^= CQL_COMPRESSED;
        }
        skip_cql_optional_fields(sender, header.flags, in);
        const CqlBody body{header.opcode, static_cast<uint8_t>(header.version & 0x7f), in};
        if (sender == Sender::server) return on_response(header, body, frame, sink);
        SqlStatement sql{.text = "compressed", .operation = header.opcode == CqlOpcode::options ? "" : OTHER_OPERATION};
        if ((header.flags & CQL_COMPRESSED) == 0) sql = read_cql_request(body, statements_, options_);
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
        if (opcode == CqlOpcode::auth_response && failed) request->operation = "CONNECT";
        emit_row(sink, table::TableId::cql_events, *request, {frame.last_ns, failed},
                 {int64_t{request->code}, request->text, static_cast<int64_t>(header.opcode), response.text});
        if (opcode == CqlOpcode::prepare) remember(header.stream, response);
        if (opcode == CqlOpcode::startup && body.version >= 5 && !failed) uses_segments_ = true;
        return State::parsing;
    }

    void remember(uint64_t stream, const CqlResponse& response) {
        const PreparedStatement* statement = statements_.find(key_of(stream));
        if (statement != nullptr && !response.prepared_id.empty())
            statements_.put(response.prepared_id, {statement->sql, response.parameter_types});
        statements_.erase(key_of(stream));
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
    bool uses_segments_ = false;
};

/// Removes the segments of version 5, if the connection has them.
class CqlParser final : public Parser {
  public:
    explicit CqlParser(const ParserOptions& options) : envelopes_(options) {}

    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        if (state_ != State::parsing) return state_;
        CqlSegmentReader& reader = sender == Sender::client ? client_ : server_;
        if (envelopes_.uses_segments()) reader.expect_segments();
        state_ = reader.feed(chunk, sink);
        if (memory_bytes() > PARSER_BYTES_MAX) {
            sink.count_lost();
            state_ = State::lost;
        }
        if (state_ != State::parsing) envelopes_.close(chunk.time_ns, sink);
        return state_;
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        envelopes_.fail_unanswered(socket_close, sink);
    }
    void close(int64_t time_ns, ExchangeSink& sink) override { envelopes_.close(time_ns, sink); }
    [[nodiscard]] size_t memory_bytes() const override {
        return sizeof(*this) + envelopes_.memory_bytes() + client_.memory_bytes() + server_.memory_bytes();
    }

  private:
    CqlEnvelopeParser envelopes_;
    State state_ = State::parsing;
    CqlSegmentReader client_{Sender::client, envelopes_};
    CqlSegmentReader server_{Sender::server, envelopes_};
};

/// `in` stands at the body.
Match match_cql_body(const CqlHeader& header, FieldReader in) {
    constexpr uint64_t startup_options_max = 32;
    constexpr uint64_t prepared_id_bytes = 16;  // an MD5 hash
    const auto verdict = [&](bool plausible) {
        return !in.ok() ? Match::need_more : plausible ? Match::from_client : Match::no;
    };
    if (header.flags == CQL_COMPRESSED && header.version < 5) {
        constexpr CqlOpcode statements[] = {CqlOpcode::query, CqlOpcode::prepare, CqlOpcode::execute, CqlOpcode::batch};
        return verdict(std::ranges::count(statements, header.opcode) > 0 && header.size > 4 && header.size >> 24 == 0);
    }
    skip_cql_optional_fields(Sender::client, header.flags, in);
    switch (header.opcode) {
        case CqlOpcode::batch: {
            constexpr uint8_t counter_batch = 2;  // the last type
            const uint8_t type = in.u8();
            const uint64_t count = in.be(2);
            const uint8_t kind = in.u8();
            if (!in.ok() || type > counter_batch || count == 0 || kind > 1) return verdict(false);
            CqlHeader first = header;
            first.flags = 0;
            first.opcode = kind == 0 ? CqlOpcode::query : CqlOpcode::execute;
            return match_cql_body(first, in);
        }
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

/// A block begins with the number of its literals, the first of which is the envelope's version.
Match match_cql_lz4_block(FieldReader in) {
    for (bool continues = in.u8() >> 4 == 0xf; continues;)
        continues = in.u8() == 0xff;
    const bool is_request = in.u8() == 5;
    return !in.ok() ? Match::need_more : is_request ? Match::from_client : Match::no;
}

}  // namespace

Match match_cql(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    if (bytes.size() < CqlSegmentHeader::LZ4_BYTES) return Match::need_more;
    const CqlSegmentHeader segment = CqlSegmentHeader::parse(bytes).value_or(CqlSegmentHeader());
    FieldReader in(bytes.substr(segment.header_bytes));
    if (segment.decompressed_bytes > 0) return match_cql_lz4_block(in);
    if (in.rest().empty()) return Match::need_more;
    const CqlHeader header(in);
    if (!header.is_from(Sender::client) || header.stream >= 0x8000) return Match::no;
    return in.ok() ? match_cql_body(header, in) : Match::need_more;
}

std::unique_ptr<Parser> make_cql_parser(const ParserOptions& options) {
    return std::make_unique<CqlParser>(options);
}

}  // namespace belfry::capture
