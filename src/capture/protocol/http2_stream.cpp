#include "capture/protocol/http2_stream.h"

#include "base/number.h"
#include "capture/protocol/field_reader.h"

#include <nghttp2/nghttp2.h>

namespace belfry::capture {
namespace {

constexpr auto CLIENT = static_cast<size_t>(Sender::client);
constexpr auto SERVER = static_cast<size_t>(Sender::server);
constexpr size_t METHOD_NAME_BYTES_MAX = 15;
constexpr uint64_t HTTP_STATUS_MAX = 999;

/// A client rounds its timeout up, and starts its timer before it sends the request.
constexpr double TIMEOUT_SHARE_MIN = 0.8;

std::optional<double> grpc_timeout_ns(std::string_view text) {
    constexpr std::string_view UNITS = "HMSmun";
    constexpr double UNIT_NS[] = {3600e9, 60e9, 1e9, 1e6, 1e3, 1};
    const size_t unit = text.empty() ? UNITS.npos : UNITS.find(text.back());
    const std::optional<uint64_t> count = parse_uint(text.substr(0, text.size() - 1));
    if (unit == UNITS.npos || !count) return std::nullopt;
    return static_cast<double>(*count) * UNIT_NS[unit];
}

/// Whether the stored part of a body consists of length-prefixed messages that fit its size.
bool has_grpc_framing(const HttpMessage& message) {
    constexpr uint64_t prefix_bytes = 5;
    const std::string_view body = message.body;
    uint64_t at = 0;
    while (at + prefix_bytes <= body.size()) {
        FieldReader prefix(body.substr(at));
        if (prefix.u8() > 1) return false;
        at += prefix_bytes + prefix.be(4);
    }
    return at > 0 && (at == message.body_bytes || at + prefix_bytes <= message.body_bytes);
}

void emit_message(const HttpMessage& message, uint32_t stream_id, ExchangeSink& sink) {
    const table::Cell cells[] = {int64_t{stream_id}, message.headers_json(), std::string_view(message.body),
                                 static_cast<int64_t>(message.body_bytes)};
    sink.emit({.table = table::TableId::http2_messages,
               .start_ns = message.start_ns,
               .end_ns = message.end_ns,
               .cells = cells});
}

}  // namespace

Http2Stream::Http2Stream(HttpMessage request) : request_(std::move(request)) {
    request_.major_version = 2;
    request_.minor_version = 0;
}

void Http2Stream::add_field(Sender sender,
                            std::string_view name,
                            std::string_view value,
                            const ParserOptions& options) {
    if (name.empty()) {  // the value is omitted too, because it may be a credential
        has_unknown_fields_[static_cast<size_t>(sender)] = true;
        return;
    }
    HttpMessage& target = message(sender);
    if (name == ":method") {
        target.method = value.substr(0, METHOD_NAME_BYTES_MAX);
    } else if (name == ":path") {
        target.set_path(value);
    } else if (name == ":status") {
        target.status = static_cast<int16_t>(std::min(parse_uint(value).value_or(0), HTTP_STATUS_MAX));
    } else if (name == "content-length") {
        content_lengths_[static_cast<size_t>(sender)] = parse_uint(value);
    } else if (name == "grpc-timeout") {
        timeout_ns_ = grpc_timeout_ns(value);
    }
    target.add_header(name, value, options);
}

void Http2Stream::end_response_headers() {
    if (response_.status / 100 == 1) {
        response_.clear();  // the final response follows
    } else {
        ++response_header_blocks_;
    }
}

bool Http2Stream::has_whole_body() const {
    return has_response() && (content_lengths_[SERVER] == response_.body_bytes || request_.method == "HEAD" ||
                              response_.status == 204 || response_.status == 304);
}

void Http2Stream::reset(Sender sender, uint32_t error_code) {
    // curl does not wait for an END_STREAM that follows the body in a frame of its own.
    if (sender == Sender::client && error_code == NGHTTP2_STREAM_CLOSED && has_whole_body()) return;
    reset_code_ = error_code;
}

void Http2Stream::fail(int64_t time_ns) {
    response_.end_ns = time_ns;
    response_.reason = HTTP_CONNECTION_CLOSED;
}

void Http2Stream::interrupt(const SocketClose& socket_close) {
    if (!is_grpc() && socket_close.by_server && !has_whole_body()) response_.cut_short(socket_close);
    // In an incomplete gRPC-Web body, what looked like a status can be part of a message.
    if (!is_grpc() || (response_.grpc_status && !socket_close.by_server) || has_whole_body()) return;
    response_.end_ns = socket_close.time_ns;
    if (socket_close.by_server) response_.grpc_status = GRPC_UNAVAILABLE;
    if (is_past_deadline()) response_.grpc_status = GRPC_DEADLINE_EXCEEDED;
}

bool Http2Stream::is_past_deadline() const {
    return timeout_ns_ && static_cast<double>(response_.end_ns - request_.start_ns) >= TIMEOUT_SHARE_MIN * *timeout_ns_;
}

void Http2Stream::assume_grpc() {
    if (has_unknown_fields_[CLIENT] && request_.method != "GET" &&
        request_.content_type == HttpMessage::ContentType::other)
        request_.content_type = HttpMessage::ContentType::grpc;
}

void Http2Stream::drop_payloads() {
    request_.drop_payload();
    response_.drop_payload();
}

bool Http2Stream::is_grpc() const {
    using ContentType = HttpMessage::ContentType;
    if (response_.grpc_status || request_.content_type == ContentType::grpc ||
        response_.content_type == ContentType::grpc)
        return true;
    // Without the content type, a call is recognized by its length prefixes, or by its trailers if no body is stored.
    if (!has_unknown_fields_[CLIENT] && !has_unknown_fields_[SERVER]) return false;
    if (!request_.body.empty()) return has_grpc_framing(request_);
    if (request_.method == "GET") return false;
    return response_.body.empty() ? response_header_blocks_ > 1 : has_grpc_framing(response_);
}

bool Http2Stream::settle_status() {
    const bool is_unanswered = !has_response() && !has_gap_[SERVER] && (reset_code_ || !response_.reason.empty());
    if (response_.status == HTTP_NO_RESPONSE && !is_unanswered) response_.status = HTTP_STATUS_UNKNOWN;
    // grpclib cancels with NO_ERROR, which a server also sends after trailers that may be unreadable.
    const bool is_canceled =
        reset_code_ == NGHTTP2_CANCEL || (reset_code_ == NGHTTP2_NO_ERROR && response_header_blocks_ < 2);
    if (!response_.grpc_status && is_canceled && is_past_deadline()) response_.grpc_status = GRPC_DEADLINE_EXCEEDED;
    if (response_.grpc_status) return response_.apply_grpc_status();
    if (reset_code_) {
        response_.reason = std::string("RST_STREAM ") + nghttp2_http2_strerror(*reset_code_);
        if (*reset_code_ != NGHTTP2_NO_ERROR && *reset_code_ != NGHTTP2_CANCEL) return true;
    }
    const bool grpc_status_unknown =
        response_.status == 200 && !reset_code_ &&
        (response_.is_grpc_web || ((has_unknown_fields_[SERVER] || has_gap_[SERVER]) && is_grpc()));
    if (response_.status == HTTP_STATUS_UNKNOWN || grpc_status_unknown) response_.reason = HTTP_UNKNOWN_FIELD;
    return false;
}

void Http2Stream::emit(uint32_t stream_id, const ParserOptions& options, ExchangeSink& sink) {
    if (is_grpc()) request_.content_type = response_.content_type = HttpMessage::ContentType::grpc;
    if (request_.method.empty()) request_.method = HTTP_UNKNOWN_FIELD;
    if (request_.path.empty()) request_.path = request_.method == "CONNECT" ? request_.host : HTTP_UNKNOWN_FIELD;
    for (const Sender sender : {Sender::client, Sender::server}) {
        const auto index = static_cast<size_t>(sender);
        uint64_t& body_bytes = message(sender).body_bytes;
        if (has_gap_[index] && body_bytes > 0 && !reset_code_)
            body_bytes = content_lengths_[index].value_or(body_bytes);
    }
    decode_bodies(request_, response_, options);
    const bool failed = settle_status();
    emit_http_exchange(request_, response_, failed, sink);
    emit_message(request_, stream_id, sink);
    if (has_response()) emit_message(response_, stream_id, sink);
}

}  // namespace belfry::capture
