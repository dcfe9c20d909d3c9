#include "http/web_socket_client.h"

#include "base/base64.h"
#include "http/web_socket.h"

#include <openssl/rand.h>
#include <poll.h>

#include <algorithm>
#include <array>

namespace belfry::http {
namespace {

constexpr int64_t PONG_TIMEOUT_MS = 10'000;

std::string random_socket_bytes(size_t count) {
    std::string out(count, '\0');
    const int made = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(count));
    INVARIANT(made == 1, "the random generator works");
    return out;
}

}  // namespace

Result<FetchResponse> WebSocketClient::upgrade(FetchRequest request) {
    const std::string key = encode_base64(random_socket_bytes(16));
    request.headers.insert(request.headers.end(), {{"Connection", "Upgrade"},
                                                   {"Upgrade", "websocket"},
                                                   {"Sec-WebSocket-Version", "13"},
                                                   {"Sec-WebSocket-Key", key}});
    request.upgrades = true;
    FetchResponse response = TRY(connection_.send(request));
    if (response.status != 101) return response;
    if (response.header("sec-websocket-accept") != web_socket_accept_key(key))
        return make_error(Code::corrupt, "{}: the WebSocket handshake is invalid", connection_.url().authority());
    unread_ = std::exchange(response.body, {});
    return response;
}

Status WebSocketClient::send(SocketMessage::Kind kind, std::string_view payload, int64_t timeout_ms) {
    std::string frame;
    append_masked_frame(frame, kind, payload, random_socket_bytes(4));
    return connection_.write_all(frame, connection_.clock_.monotonic_ms() + timeout_ms);
}

Result<bool> WebSocketClient::read_available(std::vector<SocketMessage>& out) {
    if (unread_.empty()) {
        std::array<char, 16 << 10> buffer{};
        const Result<size_t> count = connection_.read_some(buffer.data(), buffer.size(), 0);
        if (!count.ok() && count.error().code == Code::timeout) return false;
        if (!count.ok() || *count == 0)
            return make_error(Code::unavailable, "{}: the connection closed", connection_.url().authority());
        unread_.assign(buffer.data(), *count);
    }
    if (const std::optional<SocketFault> fault = reader_.read(std::exchange(unread_, {}), out))
        return make_error(Code::corrupt, "{}: {}", connection_.url().authority(), fault->reason);
    return true;
}

Result<std::vector<SocketMessage>> WebSocketClient::receive(int64_t timeout_ms, int wake_fd) {
    std::vector<SocketMessage> out;
    // TLS may hold decrypted bytes that `poll` does not see, so reading comes first.
    const bool has_read = TRY(read_available(out));
    std::array<pollfd, 3> fds{
        {{connection_.cancel_fd_, POLLIN, 0}, {connection_.fd_, POLLIN, 0}, {wake_fd, POLLIN, 0}}};
    ::poll(fds.data(), fds.size(), has_read ? 0 : static_cast<int>(std::clamp<int64_t>(timeout_ms, 0, INT32_MAX)));
    if (fds[0].revents != 0) return make_error(Code::unavailable, "canceled because Belfry is shutting down");
    if (fds[1].revents != 0) TRY(read_available(out));
    for (const SocketMessage& message : out) {
        if (message.kind == SocketMessage::Kind::ping)
            TRY(send(SocketMessage::Kind::pong, message.bytes, PONG_TIMEOUT_MS));
        if (message.kind == SocketMessage::Kind::close)
            return make_error(Code::unavailable, "the server closed the connection: {}", message.bytes);
    }
    return out;
}

}  // namespace belfry::http
