#pragma once

#include "http/message.h"
#include "http/web_socket_frames.h"

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace belfry::http {

/// A WebSocket as those see it who send: any thread, also before its client is there and after it has gone.
class WebSocket {
  public:
    struct Options {
        /// Whole messages of the client. On the loop's thread: must not wait. Null: they are passed over.
        std::function<void(SocketMessage message)> on_message = nullptr;
        size_t unsent_bytes_max = 4 << 20;
        bool sends_any_size = false;  // a message above that limit is sent once nothing else is unsent
    };
    WebSocket() : WebSocket(Options{}) {}
    explicit WebSocket(Options options) : options_(std::move(options)) {}

    /// False when it was not sent: the client has not read enough of what was sent before, or is gone.
    [[nodiscard]] bool send(std::string_view text) { return enqueue(SocketMessage::Kind::text, text); }
    [[nodiscard]] bool send_binary(std::string_view bytes) { return enqueue(SocketMessage::Kind::binary, bytes); }
    void close(SocketEnd end, std::string_view reason);
    /// False once the client is gone or `close` was called.
    [[nodiscard]] bool open() const;

    // For the connection that carries it.

    /// `check` says whether the client's credential is still valid. Set once, before `attach`.
    void set_access_check(std::function<bool()> check) { access_check_ = std::move(check); }
    /// Closes the socket if it is not. On a worker, because it may wait for the identity service.
    void check_access() {
        if (access_check_ && !access_check_()) close(SocketEnd::policy_violation, "the credential was revoked");
    }
    /// `wake` is called when there is something to `take`, by whoever sends.
    void attach(std::function<void()> wake);
    void detach();
    /// Frames to write; the ones before are written.
    [[nodiscard]] std::string take(bool* closes);
    void receive(SocketMessage message) const;

  private:
    [[nodiscard]] bool enqueue(SocketMessage::Kind kind, std::string_view text);

    const Options options_;
    std::function<bool()> access_check_;
    mutable std::mutex mutex_;  // guards what follows
    std::function<void()> wake_;
    std::string waiting_;
    size_t taken_bytes_ = 0;  // by the last `take`
    bool open_ = true;
    bool closes_ = false;
};

/// The answer that makes a socket of a request; a refusal for one that does not ask for it as RFC 6455, section 4.2.1 wants.
/// `socket` stays open until the client goes, or at once if the answer never reaches it.
[[nodiscard]] Response accept_web_socket(const Request& request, const std::shared_ptr<WebSocket>& socket);
/// Section 4.2.2: proves that a response belongs to the handshake with this key.
[[nodiscard]] std::string web_socket_accept_key(std::string_view key);
/// Does it ask to become a socket?
[[nodiscard]] bool asks_for_web_socket(const Request& request);

/// Stands in `Response::more` of a 101: what follows is no body but the socket.
struct SocketOffer {
    std::string accept_key;
    std::shared_ptr<WebSocket> socket;  // detached with the last of these pointers

    Result<bool> operator()(std::string& /*out*/) const { return make_error(Code::internal, "a socket has no body"); }
    /// The head of the answer.
    [[nodiscard]] std::string head() const;
};

}  // namespace belfry::http
