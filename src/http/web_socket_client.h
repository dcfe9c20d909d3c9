#pragma once

#include "http/fetch.h"
#include "http/web_socket_frames.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::http {

/// The client's side of a WebSocket, on a connection that it takes over. One thread.
class WebSocketClient {
  public:
    /// `connection` outlives this.
    WebSocketClient(FetchConnection& connection, size_t message_bytes_max)
        : connection_(connection), reader_(message_bytes_max, SocketPeer::server) {}

    /// Sends the handshake. The socket is open if the status is 101; any other response is returned as it is.
    [[nodiscard]] Result<FetchResponse> upgrade(FetchRequest request);
    [[nodiscard]] Status send(SocketMessage::Kind kind, std::string_view payload, int64_t timeout_ms);
    /// Waits for messages, and responds to pings. Returns none after the timeout, or when `wake_fd` is readable. A close is an
    /// error.
    [[nodiscard]] Result<std::vector<SocketMessage>> receive(int64_t timeout_ms, int wake_fd);

  private:
    /// False if nothing has arrived.
    [[nodiscard]] Result<bool> read_available(std::vector<SocketMessage>& out);

    FetchConnection& connection_;
    SocketReader reader_;
    std::string unread_;
};

}  // namespace belfry::http
