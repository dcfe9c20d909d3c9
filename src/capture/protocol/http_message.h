#pragma once

#include "base/bytes.h"
#include "capture/protocol/parser.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Stands for a method, path or status in a part of the HPACK table that predates capture, or in a gap.
inline constexpr std::string_view HTTP_UNKNOWN_FIELD = "[unknown]";
/// The `resp_message` of a request whose connection was closed before a response.
inline constexpr std::string_view HTTP_CONNECTION_CLOSED = "Connection closed before response";
/// The same if the server closed it before the end of the response.
inline constexpr std::string_view HTTP_RESPONSE_CUT_SHORT = "Connection closed during response";
// Values of `resp_status`
inline constexpr int16_t HTTP_NO_RESPONSE = 0;
inline constexpr int16_t HTTP_STATUS_UNKNOWN = -1;

// gRPC statuses
inline constexpr uint8_t GRPC_DEADLINE_EXCEEDED = 4;
inline constexpr uint8_t GRPC_UNAVAILABLE = 14;

/// What is kept of a request or a response of any HTTP version. Every part is bounded; truncated text ends in "...".
struct HttpMessage {
    enum class ContentType : uint8_t { other = 0, json = 1, grpc = 2 };  // the values of the column

    int64_t start_ns = 0;
    int64_t end_ns = 0;
    std::string method;
    std::string path;  // with the query string
    std::string host;
    std::string reason;
    std::string headers;  // a JSON object, or empty
    std::string content_encoding;
    std::string body;  // its beginning, as on the wire
    uint64_t body_bytes = 0;
    int16_t status = HTTP_NO_RESPONSE;
    uint8_t major_version = 1;
    uint8_t minor_version = 0;
    ContentType content_type = ContentType::other;
    bool headers_full = false;
    bool is_grpc_web = false;
    bool is_cut_short = false;
    bool may_export_spans = false;
    std::optional<uint8_t> grpc_status;

    void set_path(std::string_view target);
    void add_header(std::string_view name, std::string_view value, const ParserOptions& options);
    void add_body(std::string_view bytes, uint64_t missing_bytes, const ParserOptions& options);
    /// The server has closed the connection before the end of this response was seen.
    void cut_short(const SocketClose& socket_close);
    /// Frees the memory of the headers and the body. The body's size is still counted.
    void drop_payload();
    /// Resets the message and releases its memory.
    void clear();
    /// Resets the message and keeps its buffers.
    void reset();

    [[nodiscard]] std::string_view headers_json() const { return headers.empty() ? "{}" : std::string_view(headers); }
    /// Replaces the body by its readable form: decompressed, or as text for gRPC. Call it once.
    void decode_body(const ParserOptions& options);
    /// Sets `reason` to the name of `grpc_status`, or to HTTP_UNKNOWN_FIELD if gRPC-Web lacks one.
    /// Returns whether it is a server error.
    [[nodiscard]] bool apply_grpc_status();
    [[nodiscard]] size_t heap_bytes() const;
};

/// Adds headers that need neither escaping nor truncation. It has the effect of `add_header`, with one append for all.
class PlainHeaderWriter {
  public:
    /// Both outlive the writer.
    PlainHeaderWriter(HttpMessage& message, const ParserOptions& options);
    /// False, without any effect, if the header is near a limit.
    [[nodiscard]] bool add(std::string_view name, std::string_view value);
    void finish();

  private:
    HttpMessage& message_;
    const ParserOptions& options_;
    std::array<char, 1024> members_;  // each with a comma after it
    size_t size_ = 0;
    size_t size_max_ = 0;
};

/// Compares without regard to case. `known` has four or more bytes, which are small letters, digits, `-` or `:`.
[[nodiscard, gnu::always_inline]] inline bool is_header(std::string_view name, std::string_view known) {
    if (name.size() != known.size()) return false;
#pragma GCC unroll 8
    for (size_t next = 0; next < known.size(); next += sizeof(uint32_t)) {
        const size_t at = std::min(next, known.size() - sizeof(uint32_t));
        const auto word = get_le<uint32_t>(known.data() + at);
        const uint32_t case_bits = (word & 0x40404040) >> 1;
        if ((get_le<uint32_t>(name.data() + at) | case_bits) != word) return false;
    }
    return true;
}

/// Whether metadata mode stores this header.
[[nodiscard]] bool is_metadata_header(std::string_view name);
/// Whether this `resp_message` is one that capture writes itself, such as the name of a gRPC status.
[[nodiscard]] bool is_outcome_message(std::string_view text);

/// Also for the headers of NATS and AMQP messages.
[[nodiscard]] bool is_secret_header(std::string_view name);

/// Decodes both bodies, and redacts them if the path says that they are secrets. Call it once.
void decode_bodies(HttpMessage& request, HttpMessage& response, const ParserOptions& options);

/// Emits a row of `http_events` from messages whose bodies are decoded. A 5xx status or a missing response is
/// always a failure. `http_outcomes` in pxviews.pxl derives the same outcome from the row.
void emit_http_exchange(const HttpMessage& request, const HttpMessage& response, bool failed, ExchangeSink& sink);

/// Whether a request that has no response at the close has failed. It has not if the response may have been dropped, or
/// if it was sent on an idle connection that the server had closed. `last_response_ns` is 0 before the first response.
[[nodiscard]] bool fails_at_close(const HttpMessage& request,
                                  int64_t last_response_ns,
                                  const SocketClose& socket_close,
                                  ExchangeSink& sink);

/// Appends as much as fits into `bytes_max`, and keeps the capacity within that size too.
void append_bounded(std::string& out, std::string_view bytes, size_t bytes_max);

}  // namespace belfry::capture
