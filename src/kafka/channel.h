#pragma once

#include "net/connection.h"

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>

namespace belfry::kafka {

/// A client's socket, which blocks. It speaks TLS if the client begins so. One thread.
class Channel {
  public:
    /// The server's side of a new connection; any thread.
    using Encrypt = std::function<std::unique_ptr<net::StreamCodec>()>;
    /// The socket stays the caller's. Without `encrypt` TLS is refused. Both references outlive this.
    Channel(int socket, const Encrypt& encrypt, std::stop_token stop)
        : socket_(socket), encrypt_(encrypt), stop_(std::move(stop)) {}

    /// Would `read` give something within `wait_ms`?
    [[nodiscard]] bool has_input(int wait_ms = 0) const;
    /// The client has closed its side, or the server has shut the socket down.
    [[nodiscard]] bool is_closed() const;
    /// Exactly so many bytes. False: the client is gone, says nothing for `idle_ms`, or the server stops.
    [[nodiscard]] bool read(char* to, size_t size, int64_t idle_ms);
    [[nodiscard]] bool write(std::string_view bytes);
    /// Known after the first byte.
    [[nodiscard]] bool encrypted() const { return codec_ != nullptr; }

  private:
    [[nodiscard]] bool begin(int64_t idle_ms);
    [[nodiscard]] bool wait(int64_t idle_ms) const;
    /// What the socket has now; 0: nothing more comes.
    [[nodiscard]] size_t receive(char* to, size_t size, int64_t idle_ms) const;
    [[nodiscard]] bool decode_more(int64_t idle_ms);
    [[nodiscard]] bool write_plain(std::string_view bytes) const;

    const int socket_;
    const Encrypt& encrypt_;
    const std::stop_token stop_;
    bool begun_ = false;
    std::unique_ptr<net::StreamCodec> codec_;  // null: bytes go as they are
    std::string received_;                     // these three with TLS only
    std::string plain_;                        // decoded; read up to `taken_`
    size_t taken_ = 0;
    std::string to_send_;
};

}  // namespace belfry::kafka
