#include "capture/protocol/tls.h"

#include "base/json.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/row_text.h"

namespace belfry::capture {
namespace {

// RFC 8446, 4 and 5.1
constexpr size_t RECORD_HEADER_BYTES = 5;
constexpr uint64_t RECORD_BYTES_MAX = 16384 + 2048;
constexpr uint64_t HELLO_BYTES_MIN = 38;
/// Two bytes, the content type and the tag. Java adds 16 bytes of padding.
constexpr uint64_t ENCRYPTED_ALERT_BYTES[] = {19, 35};
/// A client that closes sooner has probably not timed out, but abandoned a spare connection of its pool.
constexpr int64_t HANDSHAKE_TIMEOUT_NS_MIN = 900'000'000;
constexpr size_t RANDOM_BYTES = 32;
enum TlsRecordType : uint8_t { change_cipher_spec = 20, alert = 21, handshake = 22, application_data = 23 };
enum HandshakeType : uint8_t { client_hello = 1 };
enum ExtensionType : uint8_t { server_name = 0, alpn = 16, supported_versions = 43 };
/// Of each list in the JSON.
constexpr size_t HELLO_VALUES_MAX = 16;

constexpr std::string_view TLS_VERSIONS[] = {"SSL 3.0", "TLS 1.0", "TLS 1.1", "TLS 1.2", "TLS 1.3"};
constexpr std::pair<uint8_t, std::string_view> TLS_ALERTS[] = {{0, "close_notify"},
                                                               {10, "unexpected_message"},
                                                               {40, "handshake_failure"},
                                                               {42, "bad_certificate"},
                                                               {43, "unsupported_certificate"},
                                                               {44, "certificate_revoked"},
                                                               {45, "certificate_expired"},
                                                               {46, "certificate_unknown"},
                                                               {47, "illegal_parameter"},
                                                               {48, "unknown_ca"},
                                                               {50, "decode_error"},
                                                               {70, "protocol_version"},
                                                               {71, "insufficient_security"},
                                                               {80, "internal_error"},
                                                               {86, "inappropriate_fallback"},
                                                               {109, "missing_extension"},
                                                               {112, "unrecognized_name"},
                                                               {120, "no_application_protocol"}};

bool is_tls_version(uint64_t version) {
    return version >> 8 == 3 && (version & 0xff) < std::size(TLS_VERSIONS);
}

struct Hello {
    std::vector<std::string_view> versions;
    std::vector<std::string_view> server_names;
    std::vector<std::string_view> protocols;
    uint64_t cipher_suite = 0;
};

void read_extension(uint64_t type, FieldReader content, bool from_client, Hello& hello) {
    if (type != server_name && type != alpn && type != supported_versions) return;
    if (type == supported_versions) hello.versions.clear();
    content.bytes(type != supported_versions ? 2 : from_client ? 1 : 0);  // the list's length
    for (size_t count = 0; count < HELLO_VALUES_MAX && !content.rest().empty(); ++count) {
        if (type == supported_versions) {
            const uint64_t version = content.be(2);
            if (is_tls_version(version)) hello.versions.push_back(TLS_VERSIONS[version & 0xff]);  // not GREASE
        } else if (type == alpn) {
            hello.protocols.push_back(content.bytes(content.u8()));
        } else {
            content.u8();  // the name's type
            hello.server_names.push_back(content.bytes(content.be(2)).substr(0, UINT8_MAX));
            return;  // there is only one type of name
        }
    }
}

/// Reads as much of a hello as its first record holds.
Hello read_hello(std::string_view message, bool from_client) {
    Hello hello;
    FieldReader header(message);
    header.u8();
    FieldReader reader(header.bytes(header.be(3)));
    if (const uint64_t version = reader.be(2); is_tls_version(version))
        hello.versions.push_back(TLS_VERSIONS[version & 0xff]);
    reader.bytes(RANDOM_BYTES);
    reader.bytes(reader.u8());  // session ID
    if (from_client) {
        reader.bytes(reader.be(2));  // cipher suites
        reader.bytes(reader.u8());   // compression methods
    } else {
        hello.cipher_suite = reader.be(2);
        reader.u8();
    }
    FieldReader extensions(reader.bytes(reader.be(2)));
    for (uint64_t seen = 0; !extensions.rest().empty();) {
        const uint64_t type = extensions.be(2);
        const FieldReader content(extensions.bytes(extensions.be(2)));
        if (type >= 64 || (seen >> type & 1) != 0) continue;  // a repeated extension is invalid
        seen |= uint64_t{1} << type;
        read_extension(type, content, from_client, hello);
    }
    return hello;
}

std::string client_hello_json(const Hello& hello) {
    JsonWriter out;
    const auto list = [&](std::string_view name, const std::vector<std::string_view>& values) {
        out.key(name).begin_array();
        for (const std::string_view value : values)
            out.string(value);
        out.end_array();
    };
    out.begin_object().key("extensions").begin_object();
    list("server_name", hello.server_names);
    list("alpn", hello.protocols);
    out.end_object();
    list("versions", hello.versions);
    return out.end_object().take();
}

std::string server_hello_json(const Hello& hello) {
    JsonWriter out;
    out.begin_object().field("version", hello.versions.empty() ? "" : hello.versions[0]);
    out.field("cipher_suite", fmt::format("0x{:04x}", hello.cipher_suite));
    if (!hello.protocols.empty()) out.field("alpn", hello.protocols[0]);  // TLS 1.3 encrypts it
    return out.end_object().take();
}

std::string alert_name(std::string_view message) {
    const auto code = static_cast<uint8_t>(FieldReader(message).be(2));
    for (const auto& [known, name] : TLS_ALERTS)
        if (known == code) return std::string(name);
    return std::to_string(code);
}

/// Reads the two hellos and the client's next record, which shows whether it has accepted the certificate.
class TlsParser final : public Parser, private FrameFormat {
  public:
    State feed(Sender sender, const Chunk& chunk, ExchangeSink& sink) override {
        if (sender == Sender::server && !response_.empty()) return State::parsing;
        Frame frame;
        for (Chunk rest = chunk;;) {
            const Framer::Step step = (sender == Sender::client ? client_ : server_).next(*this, rest, frame);
            if (step == Framer::Step::need_more) return State::parsing;
            if (request_.empty() && (step == Framer::Step::invalid || sender == Sender::server)) return State::lost;
            if (step == Framer::Step::invalid && sender == Sender::server)
                return fail("error", "The response is not TLS", chunk.time_ns, sink);
            if (step != Framer::Step::frame) {
                close(chunk.time_ns, sink);
                return State::switched;
            }
            if (sender == Sender::server) return on_server_record(frame, sink);
            if (const State state = on_client_record(frame, sink); state != State::parsing) return state;
        }
    }

    void fail_unanswered(const SocketClose& socket_close, ExchangeSink& sink) override {
        const bool counts = socket_close.by_server || socket_close.time_ns - start_ns_ >= HANDSHAKE_TIMEOUT_NS_MIN;
        if (!request_.empty() && !sink.dropped_events_since(start_ns_))
            fail("error", response_.empty() ? UNANSWERED_TEXT : "Connection closed during the handshake",
                 socket_close.time_ns, sink, counts);
    }

    void close(int64_t /*time_ns*/, ExchangeSink& sink) override {
        if (!response_.empty()) report(false, sink);
        if (!request_.empty()) sink.count_discarded();
    }

    [[nodiscard]] bool is_confirmed() const override { return !request_.empty(); }

    [[nodiscard]] size_t memory_bytes() const override {
        return sizeof *this + client_.memory_bytes() + server_.memory_bytes() + request_.capacity() +
               response_.capacity();
    }

  private:
    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        FieldReader reader(bytes);
        const uint8_t type = reader.u8();
        const uint64_t version = reader.be(2);
        const uint64_t size = reader.be(2);
        if (!reader.ok()) return FrameHeader::need_more();
        const bool follows_hello = sender == Sender::client && !request_.empty();
        const bool is_expected = type == handshake || type == alert ||
                                 (follows_hello && (type == change_cipher_spec || type == application_data));
        const bool fits = is_expected && is_tls_version(version) && size <= RECORD_BYTES_MAX;
        return fits ? FrameHeader::of(RECORD_HEADER_BYTES + size) : FrameHeader::invalid();
    }

    State on_server_record(const Frame& frame, ExchangeSink& sink) {
        const std::string_view message = frame.bytes.substr(RECORD_HEADER_BYTES);
        if (frame.bytes[0] == alert) return fail("alert", alert_name(message), frame.last_ns, sink);
        const Hello hello = read_hello(message, false);
        response_ = server_hello_json(hello);
        is_tls13_ = !hello.versions.empty() && hello.versions[0] == "TLS 1.3";
        end_ns_ = frame.last_ns;
        return has_early_data_ ? report(false, sink) : State::parsing;  // a server may answer that and close
    }

    State on_client_record(const Frame& frame, ExchangeSink& sink) {
        const std::string_view message = frame.bytes.substr(RECORD_HEADER_BYTES);
        const char type = frame.bytes[0];
        if (request_.empty()) {
            request_ = client_hello_json(read_hello(message, true));
            start_ns_ = frame.first_ns;
        }
        has_early_data_ |= response_.empty() && type == application_data;
        // In TLS 1.3, an unencrypted handshake record is the hello that a HelloRetryRequest has asked for.
        if (response_.empty() || type == change_cipher_spec || (is_tls13_ && type == handshake)) return State::parsing;
        if (type == alert) return fail("client_alert", alert_name(message), frame.last_ns, sink);
        if (is_tls13_ && std::ranges::count(ENCRYPTED_ALERT_BYTES, frame.size - RECORD_HEADER_BYTES) > 0)
            return fail("client_alert", "encrypted", frame.last_ns, sink);
        return report(false, sink);
    }

    /// Adds a member to the response. Neither text needs escaping.
    State fail(std::string_view name,
               std::string_view reason,
               int64_t time_ns,
               ExchangeSink& sink,
               bool counts_as_call = true) {
        if (!response_.empty()) response_.back() = ',';
        response_ += fmt::format(R"({}"{}":"{}"}})", response_.empty() ? "{" : "", name, reason);
        end_ns_ = time_ns;
        return report(counts_as_call, sink);
    }

    State report(bool failed, ExchangeSink& sink) {
        emit_row(sink, table::TableId::tls_events, {.start_ns = start_ns_}, {end_ns_, failed},
                 {int64_t{handshake}, request_, response_});
        request_.clear();
        response_.clear();
        return State::switched;
    }

    Framer client_{Sender::client};
    Framer server_{Sender::server};
    // JSON
    std::string request_;
    std::string response_;
    int64_t start_ns_ = 0;
    int64_t end_ns_ = 0;
    bool is_tls13_ = false;
    bool has_early_data_ = false;
};

}  // namespace

Match match_tls(std::string_view bytes, Transport transport) {
    if (transport != Transport::stream) return Match::no;
    FieldReader reader(bytes);
    // A field that has not arrived rules nothing out.
    const auto fits = [&](bool condition) { return condition || !reader.ok(); };
    const auto in_range = [](uint64_t value, uint64_t low, uint64_t high) { return value >= low && value <= high; };
    const bool is_hello = fits(reader.u8() == handshake) && fits(is_tls_version(reader.be(2))) &&
                          fits(in_range(reader.be(2), 1, RECORD_BYTES_MAX)) && fits(reader.u8() == client_hello) &&
                          fits(in_range(reader.be(3), HELLO_BYTES_MIN, UINT16_MAX)) &&
                          fits(is_tls_version(reader.be(2)));
    if (!is_hello) return Match::no;
    return reader.ok() ? Match::from_client : Match::need_more;
}

std::unique_ptr<Parser> make_tls_parser(const ParserOptions& /*options*/) {
    return std::make_unique<TlsParser>();
}

bool starts_tls_application_data(std::string_view bytes) {
    FieldReader reader(bytes);
    return reader.u8() == application_data && is_tls_version(reader.be(2)) && reader.be(2) <= RECORD_BYTES_MAX &&
           reader.ok();
}

}  // namespace belfry::capture
