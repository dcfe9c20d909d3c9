#pragma once

#include "capture/protocol/parser.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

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
    uint16_t status = 0;
    uint8_t major_version = 1;
    uint8_t minor_version = 0;
    ContentType content_type = ContentType::other;
    bool headers_full = false;

    void set_path(std::string_view target);
    void add_header(std::string_view name, std::string_view value, const ParserOptions& options);
    void add_body(std::string_view bytes, uint64_t missing_bytes, const ParserOptions& options);
    /// Resets the message and releases its memory.
    void clear();

    [[nodiscard]] std::string_view headers_json() const { return headers.empty() ? "{}" : std::string_view(headers); }
    /// Replaces the body by its readable form: decompressed, or as text for gRPC. Call it once.
    void decode_body(const ParserOptions& options);
    [[nodiscard]] size_t heap_bytes() const;
};

/// Emits a row of `http_events` from messages whose bodies are decoded. A 5xx status is always a failure.
void emit_http_exchange(const HttpMessage& request, const HttpMessage& response, bool failed, ExchangeSink& sink);

/// Appends as much as fits into `bytes_max`, and keeps the capacity within that size too.
void append_bounded(std::string& out, std::string_view bytes, size_t bytes_max);

}  // namespace belfry::capture
