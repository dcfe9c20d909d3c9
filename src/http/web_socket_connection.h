#pragma once

#include "http/front_connection.h"
#include "http/web_socket.h"

namespace belfry::http {

/// What a connection is once its request has become a WebSocket. It counts as idle: a stop ends it at once, and it makes
/// room when connections run out.
class WebSocketConnection final : public FrontConnection {
  public:
    WebSocketConnection(net::Connection& connection,
                        Front& front,
                        std::shared_ptr<const Entrance> entrance,
                        std::shared_ptr<WebSocket> socket);

    void on_bytes(std::string_view bytes) override;
    void on_end() override { connection_.close(); }
    void on_written() override;
    void on_deadline() override;
    void on_closed() override;

    void reply(Reply /*reply*/) override { checking_ = false; }
    void resume_body() override {}
    void evict() override;
    [[nodiscard]] uint64_t body_bytes() const override { return 0; }

    static constexpr size_t MESSAGE_BYTES_MAX = 64 * 1024;  // of a client, which has little to say
    static constexpr int64_t PING_MS = 30'000;              // who has said nothing for two of these is gone
    static constexpr int64_t ACCESS_CHECK_MS = 2'000;       // a revoked credential works for this long
    static constexpr int64_t CLOSE_MS = 2'000;              // for the client's own close
    static constexpr size_t PONG_BYTES_MAX = 64 * 1024;     // unwritten: it pings and does not read

  private:
    void flush();
    void end(SocketEnd end, std::string_view reason);
    void release_unsent();
    void check_access();

    std::shared_ptr<WebSocket> socket_;
    SocketReader reader_{MESSAGE_BYTES_MAX};
    size_t unsent_ = 0;  // counted in the front
    bool heard_ = true;  // since the last ping
    bool ending_ = false;
    bool checking_ = false;  // an access check is with the workers
    int64_t since_ping_ms_ = 0;
};

}  // namespace belfry::http
