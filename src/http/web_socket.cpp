#include "http/web_socket.h"

#include "base/ascii.h"
#include "base/base64.h"

#include <openssl/sha.h>

#include <array>

namespace belfry::http {
namespace {

constexpr std::string_view VERSION = "13";
constexpr size_t KEY_BYTES = 16;

/// Is `wanted` one of the words of a header like `keep-alive, Upgrade`?
bool lists(std::string_view header, std::string_view wanted) {
    while (!header.empty()) {
        const size_t comma = std::min(header.find(','), header.size());
        std::string_view word = header.substr(0, comma);
        header.remove_prefix(std::min(comma + 1, header.size()));
        while (!word.empty() && (word.front() == ' ' || word.front() == '\t'))
            word.remove_prefix(1);
        while (!word.empty() && (word.back() == ' ' || word.back() == '\t'))
            word.remove_suffix(1);
        if (equals_ignoring_case(word, wanted)) return true;
    }
    return false;
}

}  // namespace

std::string web_socket_accept_key(std::string_view key) {
    const std::string text = std::string(key) + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11";
    std::array<unsigned char, SHA_DIGEST_LENGTH> digest{};
    SHA1(reinterpret_cast<const unsigned char*>(text.data()), text.size(), digest.data());
    return encode_base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

bool WebSocket::enqueue(SocketMessage::Kind kind, std::string_view text) {
    const std::lock_guard lock(mutex_);
    const size_t unsent = waiting_.size() + taken_bytes_;
    const bool fits = unsent + text.size() <= options_.unsent_bytes_max || (unsent == 0 && options_.sends_any_size);
    if (!open_ || !fits) return false;
    const bool wakes = waiting_.empty();
    append_frame(waiting_, kind, text);
    if (wakes && wake_) wake_();
    return true;
}

void WebSocket::close(SocketEnd end, std::string_view reason) {
    const std::lock_guard lock(mutex_);
    if (!open_) return;
    open_ = false;
    closes_ = true;
    append_close_frame(waiting_, end, reason);
    if (wake_) wake_();
}

bool WebSocket::open() const {
    const std::lock_guard lock(mutex_);
    return open_;
}

void WebSocket::attach(std::function<void()> wake) {
    const std::lock_guard lock(mutex_);
    wake_ = std::move(wake);
    if (!waiting_.empty()) wake_();
}

void WebSocket::detach() {
    const std::lock_guard lock(mutex_);
    open_ = false;
    wake_ = nullptr;
    waiting_.clear();
}

std::string WebSocket::take(bool* closes) {
    const std::lock_guard lock(mutex_);
    taken_bytes_ = waiting_.size();
    *closes = closes_;
    return std::exchange(waiting_, {});
}

void WebSocket::receive(SocketMessage message) const {
    if (options_.on_message) options_.on_message(std::move(message));
}

bool asks_for_web_socket(const Request& request) {
    return lists(request.header("upgrade"), "websocket");
}

Response accept_web_socket(const Request& request, const std::shared_ptr<WebSocket>& socket) {
    const auto refuse = [](int status, std::string_view message) {
        Response out = error_response(status, "bad_data", message);
        out.set_header("Upgrade", "websocket");
        out.set_header("Sec-WebSocket-Version", VERSION);
        return out;
    };
    if (request.http2) return refuse(400, "a WebSocket upgrade requires HTTP/1.1");
    if (request.method != "GET" || !asks_for_web_socket(request) || !lists(request.header("connection"), "upgrade"))
        return refuse(426, "this endpoint requires a WebSocket upgrade");
    if (request.header("sec-websocket-version") != VERSION)
        return refuse(426, "only WebSocket version 13 is supported");
    const std::string_view key = request.header("sec-websocket-key");
    const auto decoded = decode_base64(key);
    if (!decoded || decoded->size() != KEY_BYTES) return refuse(400, "Sec-WebSocket-Key must be 16 bytes in base64");
    SocketOffer offer{.accept_key = web_socket_accept_key(key), .socket = nullptr};
    // whoever drops the answer, drops the client
    offer.socket = std::shared_ptr<WebSocket>(socket.get(), [socket](WebSocket* last) { last->detach(); });
    Response out;
    out.status = 101;
    out.content_type.clear();
    out.more = std::move(offer);
    return out;
}

std::string SocketOffer::head() const {
    return "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: " +
           accept_key + "\r\n\r\n";
}

}  // namespace belfry::http
