#include "capture/protocol/http_message.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/json_plain.h"
#include "base/number.h"
#include "capture/protocol/http_grpc_body.h"
#include "capture/protocol/row_text.h"
#include "capture/protocol/span_export.h"
#include "capture/redactor.h"
#include "codec/decompress_stream.h"
#include "redact/names.h"
#include "table/short_text.h"

#include <algorithm>
#include <array>
#include <bit>
#include <memory>

namespace belfry::capture {
namespace {

constexpr size_t TARGET_BYTES_MAX = 2048;
constexpr size_t HEADERS_BYTES_MAX = 8192;
constexpr size_t HEADERS_BYTES_TYPICAL = 384;
constexpr size_t HEADER_NAME_BYTES_MAX = 256;
constexpr size_t HEADER_VALUE_BYTES_MAX = 1024;
constexpr size_t HOST_BYTES_MAX = 261;  // a DNS name and a port
constexpr size_t ENCODING_BYTES_MAX = 15;
/// Without values, the first length prefix still identifies a gRPC call whose headers are unreadable.
constexpr size_t GRPC_PREFIX_BYTES = 5;
/// A compressed body begins with its Huffman tables, so this much is kept even if the body limit is lower.
constexpr size_t COMPRESSED_BYTES_MIN = 512;
/// A client that closes within a round trip of reusing an idle connection has run into the server's keep-alive timeout.
constexpr int64_t KEEP_ALIVE_IDLE_NS_MIN = 1'000'000'000;
constexpr int64_t ROUND_TRIP_NS_MAX = 250'000'000;

struct GrpcStatus {
    std::string_view name;
    bool is_server_error;  // the counterpart of HTTP's 5xx
};
/// By code.
constexpr GrpcStatus GRPC_STATUSES[] = {{"OK", false},
                                        {"CANCELLED", false},
                                        {"UNKNOWN", true},
                                        {"INVALID_ARGUMENT", false},
                                        {"DEADLINE_EXCEEDED", true},
                                        {"NOT_FOUND", false},
                                        {"ALREADY_EXISTS", false},
                                        {"PERMISSION_DENIED", false},
                                        {"RESOURCE_EXHAUSTED", false},
                                        {"FAILED_PRECONDITION", false},
                                        {"ABORTED", false},
                                        {"OUT_OF_RANGE", false},
                                        {"UNIMPLEMENTED", true},
                                        {"INTERNAL", true},
                                        {"UNAVAILABLE", true},
                                        {"DATA_LOSS", true},
                                        {"UNAUTHENTICATED", false}};

void set_grpc_status(HttpMessage& message, std::string_view text) {
    const uint64_t code = parse_uint(text).value_or(UINT64_MAX);
    if (code < std::size(GRPC_STATUSES)) message.grpc_status = static_cast<uint8_t>(code);
}

HttpMessage::ContentType content_type_of(std::string_view value) {
    if (value.starts_with("application/json")) return HttpMessage::ContentType::json;
    if (value.starts_with("application/grpc") && !value.starts_with("application/grpc-web-text"))
        return HttpMessage::ContentType::grpc;
    return value.find("json") != value.npos ? HttpMessage::ContentType::json : HttpMessage::ContentType::other;
}

void begin_member(std::string& object) {
    if (object.empty()) {
        object.reserve(HEADERS_BYTES_TYPICAL);
        object += '{';
    } else {
        object.back() = ',';
    }
}

void append_member(std::string& object, std::string_view name, std::string_view value) {
    begin_member(object);
    name = name.substr(0, HEADER_NAME_BYTES_MAX);
    const std::string_view kept = value.substr(0, HEADER_VALUE_BYTES_MAX);
    if (json_plain_prefix(name) == name.size() && json_plain_prefix(kept) == value.size()) {
        std::array<char, HEADER_NAME_BYTES_MAX + HEADER_VALUE_BYTES_MAX + sizeof R"("":""})"> member;
        char* end = member.data();
        const auto put = [&](std::string_view part) { end = std::copy(part.begin(), part.end(), end); };
        put(R"(")");
        put(name);
        put(R"(":")");
        put(value);
        put(R"("})");
        object.append(member.data(), static_cast<size_t>(end - member.data()));
        return;
    }
    append_json_string(object, name);
    object += ':';
    append_json_string(object, kept);
    if (kept.size() < value.size()) object.insert(object.size() - 1, "...");
    object += '}';
}

/// Sets the fields of the message that come from this header, and changes the header to its stored form.
/// Returns whether it is to be copied.
bool interpret_header(HttpMessage& message,
                      std::string_view& name,
                      std::string_view& value,
                      const ParserOptions& options) {
    if (is_header(name, "host") || is_header(name, ":authority")) {
        message.host = value.substr(0, HOST_BYTES_MAX);
    } else if (is_header(name, "content-type")) {
        message.content_type = content_type_of(value);
        message.is_grpc_web = value.starts_with("application/grpc-web");
    } else if (is_header(name, "content-encoding") && !equals_ignoring_case(value, "identity")) {
        message.content_encoding = value.substr(0, ENCODING_BYTES_MAX);
    } else if (is_header(name, "traceparent")) {
        name = "traceparent";  // scripts look it up by this spelling
    } else if (is_header(name, "grpc-status")) {
        set_grpc_status(message, value);
    } else if (options.redact && options.keeps_values() && is_secret_header(name)) {
        value = "[token]";
    }
    return options.keeps_values() || message.may_export_spans || is_metadata_header(name);
}

std::string decompressed(std::string_view encoding, std::string_view bytes, size_t bytes_max) {
    const std::optional<codec::Coding> coding = codec::coding_from_name(encoding);
    std::string out;
    // Other codings need a window of megabytes, or a whole block before any output.
    if (coding == codec::Coding::gzip || coding == codec::Coding::deflate) {
        codec::DecompressStream stream(*coding);
        if (stream.read(bytes, bytes_max, out).ok()) return out;
    }
    return fmt::format("[{}-encoded body]", encoding);
}

/// A field `code` is a credential at a login endpoint. The rules for URLs cover the fields of a form after its first.
bool submits_login_code(const HttpMessage& request) {
    constexpr std::string_view PATH_PARTS[] = {"auth/",      "login", "verif",   "2fa",      "mfa",     "otp",
                                               "two-factor", "token", "recover", "validate", "confirm", "callback"};
    const std::string_view body = request.body;
    const bool has_code = body.starts_with("code=") || body.starts_with("key=") ||
                          body.find(body.starts_with("--") ? R"(name="code")" : R"("code":)") != body.npos;
    return has_code && std::ranges::any_of(PATH_PARTS, [&](std::string_view part) {
               return request.path.find(part) < request.path.find('?');
           });
}

}  // namespace

bool is_metadata_header(std::string_view name) {
    return is_header(name, "host") || is_header(name, ":authority") || is_header(name, "content-type") ||
           is_header(name, "content-encoding") || is_header(name, "traceparent") || is_header(name, "grpc-status") ||
           is_header(name, ":status");
}

bool is_outcome_message(std::string_view text) {
    constexpr std::string_view RESET = "RST_STREAM ";
    if (text.starts_with(RESET))
        return text == "RST_STREAM unknown" ||
               text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_1", RESET.size()) == text.npos;
    return text == HTTP_UNKNOWN_FIELD || text == HTTP_CONNECTION_CLOSED || text == HTTP_RESPONSE_CUT_SHORT ||
           std::ranges::count(GRPC_STATUSES, text, &GrpcStatus::name) > 0;
}

bool is_secret_header(std::string_view name) {
    return secret_names().is_secret_header(name);
}

void append_bounded(std::string& out, std::string_view bytes, size_t bytes_max) {
    bytes = bytes.substr(0, bytes_max - std::min(bytes_max, out.size()));
    // A string at least doubles when it grows, so the last step is taken early.
    if (out.size() + bytes.size() > bytes_max / 4) out.reserve(bytes_max);
    out.append(bytes);
}

void HttpMessage::set_path(std::string_view target) {
    // The target of CONNECT is an authority, whose user info no redaction rule recognizes without a scheme.
    if (!target.starts_with('/') && target.find('/') == target.npos) target.remove_prefix(target.rfind('@') + 1);
    path = target.substr(0, TARGET_BYTES_MAX);
    if (target.size() > TARGET_BYTES_MAX) path += "...";
    may_export_spans = has_span_export_path(path);
}

void HttpMessage::add_header(std::string_view name, std::string_view value, const ParserOptions& options) {
    if (!interpret_header(*this, name, value, options) || headers_full) return;

    const size_t size_before = headers.size();
    append_member(headers, name, value);
    if (headers.size() > HEADERS_BYTES_MAX) {
        headers.resize(size_before);
        append_member(headers, "...", "...");
        headers_full = true;
    }
    if (headers.capacity() > HEADERS_BYTES_MAX) headers.shrink_to_fit();
}

PlainHeaderWriter::PlainHeaderWriter(HttpMessage& message, const ParserOptions& options)
    : message_(message), options_(options) {
    static_assert(sizeof members_ <= HEADER_VALUE_BYTES_MAX);
    // A string doubles when it grows, and its capacity must stay within the limit.
    if (!message.headers_full && message.headers.size() + members_.size() < HEADERS_BYTES_MAX / 2)
        size_max_ = members_.size();
}

bool PlainHeaderWriter::add(std::string_view name, std::string_view value) {
    constexpr size_t ADDED_BYTES_MAX = sizeof R"("":"[token]",)";
    if (name.size() > HEADER_NAME_BYTES_MAX || size_ + name.size() + value.size() + ADDED_BYTES_MAX > size_max_)
        return false;
    if (!interpret_header(message_, name, value, options_)) return true;
    char* end = members_.data() + size_;
    *end++ = '"';
    end = table::copy_text(name, end);
    end = table::copy_text(R"(":")", end);
    end = table::copy_text(value, end);
    end = table::copy_text(R"(",)", end);
    size_ = static_cast<size_t>(end - members_.data());
    return true;
}

void PlainHeaderWriter::finish() {
    if (size_ == 0) return;
    begin_member(message_.headers);
    message_.headers.append(members_.data(), size_).back() = '}';
}

void HttpMessage::add_body(std::string_view bytes, uint64_t missing_bytes, const ParserOptions& options) {
    const bool is_compressed = !content_encoding.empty() && options.body_bytes_max > 0;
    if (body.size() == body_bytes && (options.keeps_values() || may_export_spans))
        append_bounded(body, bytes, std::max(options.body_bytes_max, is_compressed ? COMPRESSED_BYTES_MIN : 0));
    else if (body.size() == body_bytes && major_version == 2)
        append_bounded(body, bytes, GRPC_PREFIX_BYTES);
    body_bytes += bytes.size() + missing_bytes;
    if (is_grpc_web) set_grpc_status(*this, grpc_web_status(bytes));
}

void HttpMessage::cut_short(const SocketClose& socket_close) {
    is_cut_short = true;
    end_ns = socket_close.time_ns;
    // A client may have left the rest unread in its socket.
    reason = socket_close.side == Sender::server ? HTTP_RESPONSE_CUT_SHORT : HTTP_UNKNOWN_FIELD;
}

void HttpMessage::drop_payload() {
    std::string().swap(body);
    if (headers.empty()) return;
    std::string(R"({"...":"..."})").swap(headers);
    headers_full = true;
}

void HttpMessage::clear() {
    std::destroy_at(this);  // assignment would keep the capacities
    std::construct_at(this);
}

void HttpMessage::reset() {
    method.clear();
    path.clear();
    host.clear();
    reason.clear();
    headers.clear();
    content_encoding.clear();
    body.clear();
    start_ns = end_ns = 0;
    body_bytes = 0;
    status = HTTP_NO_RESPONSE;
    major_version = 1;
    minor_version = 0;
    content_type = ContentType::other;
    headers_full = false;
    is_grpc_web = is_cut_short = may_export_spans = false;
    grpc_status.reset();
}

void HttpMessage::decode_body(const ParserOptions& options) {
    if (body.empty()) return;
    if (!content_encoding.empty()) body = decompressed(content_encoding, body, options.body_bytes_max);
    if (content_type != ContentType::grpc) return;
    if (is_grpc_web && !grpc_status) set_grpc_status(*this, grpc_web_status(body));
    body = grpc_body_text(body, options.body_bytes_max, options.redact);
}

bool HttpMessage::apply_grpc_status() {
    if (is_grpc_web) reason = HTTP_UNKNOWN_FIELD;
    if (!grpc_status) return false;
    reason = GRPC_STATUSES[*grpc_status].name;
    return GRPC_STATUSES[*grpc_status].is_server_error;
}

size_t HttpMessage::heap_bytes() const {
    return path.capacity() + host.capacity() + reason.capacity() + headers.capacity() + body.capacity();
}

void decode_bodies(HttpMessage& request, HttpMessage& response, const ParserOptions& options) {
    if (!options.keeps_values() && !request.may_export_spans) return;
    request.decode_body(options);
    response.decode_body(options);
    if (options.redact && submits_login_code(request)) request.body = REDACTED_VALUE;
    // Vault's unseal keys and stored values have no telling field names.
    constexpr std::string_view VAULT_PATHS[] = {"/v1/secret/", "/v1/sys/unseal", "/v1/sys/init", "/v1/sys/rekey",
                                                "/v1/sys/generate-root"};
    const auto has_prefix = [&](std::string_view prefix) { return request.path.starts_with(prefix); };
    if (!options.redact || !has_prefix("/v1/s") || std::ranges::none_of(VAULT_PATHS, has_prefix)) return;
    if (!request.body.empty()) request.body = REDACTED_VALUE;
    if (!response.body.empty() && response.status < 400) response.body = REDACTED_VALUE;
}

void emit_http_exchange(const HttpMessage& request, const HttpMessage& response, bool failed, ExchangeSink& sink) {
    const table::Cell cells[] = {int64_t{request.major_version},
                                 int64_t{request.minor_version},
                                 static_cast<int64_t>(std::max(request.content_type, response.content_type)),
                                 request.headers_json(),
                                 std::string_view(request.method),
                                 std::string_view(request.path),
                                 std::string_view(request.body),
                                 static_cast<int64_t>(request.body_bytes),
                                 response.headers_json(),
                                 int64_t{response.status},
                                 std::string_view(response.reason),
                                 std::string_view(response.body),
                                 static_cast<int64_t>(response.body_bytes)};
    sink.emit({.table = table::TableId::http_events,
               .start_ns = request.start_ns,
               .end_ns = response.end_ns,
               .cells = cells,
               .operation = request.method,
               .path = std::string_view(request.path).substr(0, request.path.find('?')),
               .target = request.path,
               .host = request.host,
               .http_status = response.status,
               .failed = failed || response.status >= 500 || response.status == HTTP_NO_RESPONSE ||
                         (response.is_cut_short && response.reason == HTTP_RESPONSE_CUT_SHORT),
               .status_unknown = (request.major_version == 2 || response.is_grpc_web || response.is_cut_short) &&
                                 response.reason == HTTP_UNKNOWN_FIELD,
               .is_span_export = is_span_export(request, response),
               .may_lack_route = response.status == 404 || response.status == 405});
}

bool fails_at_close(const HttpMessage& request,
                    int64_t last_response_ns,
                    const SocketClose& socket_close,
                    ExchangeSink& sink) {
    const bool was_idle = last_response_ns != 0 && request.start_ns - last_response_ns >= KEEP_ALIVE_IDLE_NS_MIN;
    const bool was_stale = socket_close.side == Sender::client && was_idle &&
                           socket_close.time_ns - request.start_ns <= ROUND_TRIP_NS_MAX &&
                           !sink.server_read_since(request.start_ns - ROUND_TRIP_NS_MAX);
    return !was_stale && !sink.dropped_events_since(request.start_ns);
}

}  // namespace belfry::capture
