#include "capture/protocol/fastcgi.h"

#include "base/ascii.h"
#include "base/number.h"
#include "capture/protocol/field_reader.h"
#include "capture/protocol/framer.h"
#include "capture/protocol/http_message.h"

#include <algorithm>
#include <list>

namespace belfry::capture {
namespace {

enum class FastCgiType : uint8_t {
    begin_request = 1,
    abort_request,
    end_request,
    params,
    request_body,  // FCGI_STDIN
    response,      // FCGI_STDOUT
    error_log,     // FCGI_STDERR
    filter_data,
    get_values,
    get_values_result,
    unknown_type,
};

constexpr size_t FASTCGI_HEADER_BYTES = 8;
constexpr size_t FASTCGI_METHOD_BYTES_MAX = 32;
constexpr size_t FASTCGI_REASON_BYTES_MAX = 128;
constexpr size_t FASTCGI_FIELD_BYTES_MAX = 4096;  // of a parameter or a header line; more than a row keeps
constexpr size_t FASTCGI_REQUESTS_MAX = 256;      // per connection; bounds the linear search

/// Specification, section 3.3.
struct FastCgiRecord {
    explicit FastCgiRecord(std::string_view bytes) {
        FieldReader in(bytes);
        version = in.u8();
        type = static_cast<FastCgiType>(in.u8());
        id = in.be(2);
        const uint64_t length = in.be(2);
        size = FASTCGI_HEADER_BYTES + length + in.u8();
        in.u8();
        content.bytes = in.bytes(length);
        content.missing_bytes = length - content.bytes.size();
    }

    uint8_t version;
    FastCgiType type;
    uint64_t id;
    uint64_t size;  // with the header and the padding
    Chunk content;
};

bool is_sent_by_fastcgi_server(FastCgiType type) {
    using enum FastCgiType;
    return type == end_request || type == response || type == error_log || type >= get_values_result;
}

/// Section 3.4.
uint64_t read_fastcgi_length(FieldReader& in) {
    const uint64_t first = in.u8();
    return first < 0x80 ? first : (first & 0x7f) << 24 | in.be(3);
}

/// One request and its response, each a stream that records split at any point.
class FastCgiCall {
  public:
    FastCgiCall(uint64_t id, int64_t start_ns) : id_(id) {
        request_.start_ns = start_ns;
        request_.minor_version = 1;
        request_.method = HTTP_UNKNOWN_FIELD;
        request_.set_path(HTTP_UNKNOWN_FIELD);
    }

    [[nodiscard]] uint64_t id() const { return id_; }
    [[nodiscard]] const HttpMessage& request() const { return request_; }
    [[nodiscard]] bool has_response() const { return has_response_head_; }
    [[nodiscard]] size_t memory_bytes() const {
        return sizeof(*this) + request_.heap_bytes() + response_.heap_bytes() + params_.capacity() + line_.capacity() +
               script_.capacity() + query_.capacity();
    }

    void add_params(Chunk content, const ParserOptions& options) {
        if (has_params_ended_) return;
        const bool is_last = content.size() == 0;
        skipped_bytes_ -= content.take(skipped_bytes_).size();
        params_.append(content.bytes);
        params_.erase(0, params_.size() - read_params(options).size());
        // The position of the next parameter is unknown after a gap.
        if (is_last || content.missing_bytes > 0) end_params();
    }

    void add_request_body(const Chunk& content, const ParserOptions& options) {
        request_.add_body(content.bytes, content.missing_bytes, options);
    }

    /// A CGI response (RFC 3875, section 6): header lines, an empty line and the body.
    void add_response(Chunk content, const ParserOptions& options) {
        while (!has_response_head_ && !content.bytes.empty()) {
            const size_t end = content.bytes.find('\n');
            append_bounded(line_, content.bytes.substr(0, end), FASTCGI_FIELD_BYTES_MAX);
            content.bytes.remove_prefix(end == std::string_view::npos ? content.bytes.size() : end + 1);
            if (end == std::string_view::npos) break;
            read_header_line(options);
            line_.clear();
        }
        if (!has_response_head_ && content.missing_bytes > 0) {
            has_response_head_ = true;
            if (response_.status == HTTP_NO_RESPONSE) response_.status = HTTP_STATUS_UNKNOWN;
        }
        if (has_response_head_) response_.add_body(content.bytes, content.missing_bytes, options);
    }

    /// `failure` replaces the response's status unless it is empty.
    void emit(int64_t end_ns, std::string_view failure, const ParserOptions& options, ExchangeSink& sink) {
        end_params();
        response_.end_ns = end_ns;
        if (!failure.empty()) {
            response_.status = HTTP_NO_RESPONSE;
            response_.reason = failure;
        } else if (response_.status == HTTP_STATUS_UNKNOWN) {
            response_.reason = HTTP_UNKNOWN_FIELD;
        }
        decode_bodies(request_, response_, options);
        emit_http_exchange(request_, response_, false, sink);
    }

  private:
    /// Returns the beginning of an incomplete parameter.
    std::string_view read_params(const ParserOptions& options) {
        for (std::string_view rest = params_;;) {
            FieldReader in(rest);
            const uint64_t name_bytes = read_fastcgi_length(in);
            const uint64_t pair_bytes = name_bytes + read_fastcgi_length(in);
            const std::string_view pair = in.bytes(std::min<uint64_t>(pair_bytes, FASTCGI_FIELD_BYTES_MAX));
            if (!in.ok()) return rest;
            if (name_bytes <= pair.size()) add_param(pair.substr(0, name_bytes), pair.substr(name_bytes), options);
            skipped_bytes_ = pair_bytes - pair.size();
            skipped_bytes_ -= in.bytes(skipped_bytes_).size();
            if (skipped_bytes_ > 0) return {};
            rest = in.rest();
        }
    }

    /// RFC 3875, section 4.1. REQUEST_URI is a common extension.
    void add_param(std::string_view name, std::string_view value, const ParserOptions& options) {
        if (value.empty()) return;
        const auto is_body_header = [](std::string_view text) {
            return text == "CONTENT_TYPE" || text == "CONTENT_LENGTH";
        };
        if (name == "REQUEST_METHOD") {
            request_.method = value.substr(0, FASTCGI_METHOD_BYTES_MAX);
        } else if (name == "REQUEST_URI") {
            request_.set_path(value);
            has_uri_ = true;
        } else if (name == "SCRIPT_NAME") {
            script_ = value;
        } else if (name == "QUERY_STRING") {
            query_ = value;
        } else if (is_body_header(name) || (name.starts_with("HTTP_") && !is_body_header(name.substr(5)))) {
            std::string header = lower(name.substr(is_body_header(name) ? 0 : 5));
            std::ranges::replace(header, '_', '-');
            request_.add_header(header, value, options);
        }
    }

    void end_params() {
        if (!has_uri_ && !script_.empty()) request_.set_path(query_.empty() ? script_ : script_ + '?' + query_);
        has_params_ended_ = true;
        for (std::string* buffer : {&params_, &script_, &query_})
            std::string().swap(*buffer);
    }

    void read_header_line(const ParserOptions& options) {
        std::string_view line = line_;
        if (line.ends_with('\r')) line.remove_suffix(1);
        if (line.empty()) {
            has_response_head_ = true;
            if (response_.status == HTTP_NO_RESPONSE) response_.status = has_location_ ? 302 : 200;
            return;
        }
        const size_t colon = line.find(':');
        if (colon == line.npos) return;
        const std::string_view name = line.substr(0, colon);
        const std::string_view value = trim_blanks(line.substr(colon + 1));
        if (!is_header(name, "status")) {
            has_location_ |= is_header(name, "location");
            response_.add_header(name, value, options);
            return;
        }
        const uint64_t status = parse_uint(value.substr(0, 3)).value_or(0);
        response_.status = status < 100 ? HTTP_STATUS_UNKNOWN : static_cast<int16_t>(status);
        if (status >= 100) response_.reason = trim_blanks(value.substr(3, FASTCGI_REASON_BYTES_MAX));
    }

    uint64_t id_;
    HttpMessage request_;
    HttpMessage response_;
    std::string params_;          // not parsed yet
    uint64_t skipped_bytes_ = 0;  // the rest of a long parameter
    std::string script_;
    std::string query_;
    std::string line_;  // of the response's head
    bool has_uri_ = false;
    bool has_params_ended_ = false;
    bool has_location_ = false;
    bool has_response_head_ = false;
};

/// Why FCGI_END_REQUEST fails its request (section 5.5); empty if it does not.
std::string_view fastcgi_failure(const FastCgiCall& call, std::string_view end_request) {
    constexpr std::string_view REJECTIONS[] = {"FCGI_CANT_MPX_CONN", "FCGI_OVERLOADED", "FCGI_UNKNOWN_ROLE"};
    FieldReader in(end_request);
    in.bytes(4);  // the application's exit status
    const size_t status = in.u8();
    if (status >= 1 && status <= std::size(REJECTIONS)) return REJECTIONS[status - 1];
    return call.has_response() ? "" : "Request ended without a response";
}

class FastCgiParser final : public FramedParser {
  public:
    explicit FastCgiParser(const ParserOptions& options) : options_(options) {}

  private:
    [[nodiscard]] FrameHeader measure(Sender sender, std::string_view bytes) const override {
        if (bytes.size() < FASTCGI_HEADER_BYTES) return FrameHeader::need_more();
        const FastCgiRecord record(bytes);
        const bool is_valid = record.version == 1 && record.type >= FastCgiType::begin_request &&
                              record.type <= FastCgiType::unknown_type &&
                              is_sent_by_fastcgi_server(record.type) == (sender == Sender::server);
        return is_valid ? FrameHeader::of(record.size) : FrameHeader::invalid();
    }

    State on_frame(Sender /*sender*/, const Frame& frame, ExchangeSink& sink) override {
        const FastCgiRecord record(frame.bytes);
        const auto call = std::ranges::find(calls_, record.id, &FastCgiCall::id);
        if (record.type == FastCgiType::begin_request) {
            if (call != calls_.end()) {
                calls_.erase(call);
                sink.count_discarded();
            }
            calls_.emplace_back(record.id, frame.first_ns);
        } else if (call == calls_.end()) {
            if (record.type == FastCgiType::end_request) sink.count_discarded();
        } else if (record.type == FastCgiType::params) {
            call->add_params(record.content, options_);
        } else if (record.type == FastCgiType::request_body) {
            call->add_request_body(record.content, options_);
        } else if (record.type == FastCgiType::response) {
            call->add_response(record.content, options_);
        } else if (record.type == FastCgiType::end_request) {
            call->emit(frame.last_ns, fastcgi_failure(*call, record.content.bytes), options_, sink);
            calls_.erase(call);
            last_response_ns_ = frame.last_ns;
        }
        while (calls_.size() > FASTCGI_REQUESTS_MAX || state_bytes() > PARSER_BYTES_MAX / 2) {
            calls_.pop_front();
            sink.count_lost();
        }
        return State::parsing;
    }

    /// A web server can close without reading FCGI_END_REQUEST, once it has the whole body or its own client is gone.
    void on_socket_closed(int64_t end_ns, ExchangeSink& sink) override {
        const SocketClose socket_close{.side = closing_side(), .time_ns = end_ns};
        for (FastCgiCall& call : calls_) {
            if (call.has_response() && socket_close.side == Sender::client)
                call.emit(end_ns, "", options_, sink);
            else if (fails_at_close(call.request(), last_response_ns_, socket_close, sink))
                call.emit(end_ns, HTTP_CONNECTION_CLOSED, options_, sink);
            else
                sink.count_discarded();
        }
        calls_.clear();
    }

    void on_end(ExchangeSink& sink) override {
        for (; !calls_.empty(); calls_.pop_front())
            sink.count_discarded();
    }

    [[nodiscard]] size_t state_bytes() const override {
        size_t bytes = sizeof(*this);
        for (const FastCgiCall& call : calls_)
            bytes += call.memory_bytes();
        return bytes;
    }

    ParserOptions options_;
    std::list<FastCgiCall> calls_;  // oldest first
    int64_t last_response_ns_ = 0;
};

}  // namespace

/// FCGI_BEGIN_REQUEST (section 5.1).
Match match_fastcgi(std::string_view bytes, Transport transport) {
    constexpr std::string_view LOWEST("\1\1\0\0\0\x08\0\0\0\1\0\0\0\0\0\0", 16);
    constexpr std::string_view HIGHEST("\1\1\xff\xff\0\x08\xff\0\0\3\1\0\0\0\0\0", 16);
    if (transport != Transport::stream) return Match::no;
    for (size_t at = 0; at < LOWEST.size(); ++at) {
        if (at == bytes.size()) return Match::need_more;
        const auto byte = static_cast<uint8_t>(bytes[at]);
        if (byte < static_cast<uint8_t>(LOWEST[at]) || byte > static_cast<uint8_t>(HIGHEST[at])) return Match::no;
    }
    return Match::from_client;
}

std::unique_ptr<Parser> make_fastcgi_parser(const ParserOptions& options) {
    return std::make_unique<FastCgiParser>(options);
}

}  // namespace belfry::capture
