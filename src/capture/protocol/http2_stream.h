#pragma once

#include "capture/protocol/http_message.h"

#include <optional>

namespace belfry::capture {

/// One request of an HTTP/2 connection with its response.
class Http2Stream {
  public:
    explicit Http2Stream(HttpMessage request);

    [[nodiscard]] HttpMessage& message(Sender sender) { return sender == Sender::client ? request_ : response_; }
    /// An empty name stands for a field that HPACK could not decode.
    void add_field(Sender sender, std::string_view name, std::string_view value, const ParserOptions& options);
    /// Follows the fields of each of the server's header blocks.
    void end_response_headers();
    void reset(uint32_t error_code);
    /// Frees the memory of the bodies. Their sizes are still counted.
    void drop_bodies();
    /// Writes one row of `http_events` and a row of `http2_messages.beta` for each message. Call it once.
    void emit(uint32_t stream_id, const ParserOptions& options, ExchangeSink& sink);

    [[nodiscard]] bool has_response() const { return response_header_blocks_ > 0; }
    [[nodiscard]] size_t heap_bytes() const { return request_.heap_bytes() + response_.heap_bytes(); }

  private:
    [[nodiscard]] bool is_grpc() const;

    HttpMessage request_;
    HttpMessage response_;
    uint32_t response_header_blocks_ = 0;
    std::optional<uint64_t> grpc_status_;
    std::optional<uint32_t> reset_code_;
    bool has_unknown_fields_ = false;
};

}  // namespace belfry::capture
