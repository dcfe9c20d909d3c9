#pragma once

#include "capture/protocol/http_message.h"

#include <array>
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
    void reset(Sender sender, uint32_t error_code);
    /// The connection was closed before a response.
    void fail(int64_t time_ns);
    /// The connection was closed during the response.
    void interrupt(const SocketClose& socket_close);
    /// Some of the sender's frames may have been in a gap.
    void mark_gap(Sender sender) { has_gap_[static_cast<size_t>(sender)] = true; }
    /// The previous request of the connection was gRPC, so this one is too if its content type is unreadable.
    void assume_grpc();
    /// Frees the memory of the headers and bodies.
    void drop_payloads();
    /// Writes one row of `http_events` and a row of `http2_messages.beta` for each message. Call it once.
    void emit(uint32_t stream_id, const ParserOptions& options, ExchangeSink& sink);

    [[nodiscard]] bool has_response() const { return response_header_blocks_ > 0 || response_.body_bytes > 0; }
    /// The response has no more content, although END_STREAM or trailers may follow.
    [[nodiscard]] bool has_whole_body() const;
    [[nodiscard]] bool is_grpc() const;
    [[nodiscard]] size_t heap_bytes() const { return request_.heap_bytes() + response_.heap_bytes(); }

  private:
    /// Sets the response's status and reason. True for a gRPC server error or a reset with an error.
    [[nodiscard]] bool settle_status();
    [[nodiscard]] bool is_past_deadline() const;

    HttpMessage request_;
    HttpMessage response_;
    uint32_t response_header_blocks_ = 0;
    std::optional<uint32_t> reset_code_;
    std::optional<double> timeout_ns_;  // from `grpc-timeout`
    // By Sender
    std::array<std::optional<uint64_t>, 2> content_lengths_;
    std::array<bool, 2> has_gap_{};
    std::array<bool, 2> has_unknown_fields_{};
};

}  // namespace belfry::capture
