#include "kafka/channel.h"

#include "kafka/stats.h"

#include <poll.h>
#include <sys/socket.h>

#include <cstring>

namespace belfry::kafka {
namespace {

constexpr char TLS_HANDSHAKE = 0x16;  // a request begins with its length, and none is so large
constexpr size_t RECEIVE_BYTES = 64UL << 10;
constexpr size_t ENCRYPT_BYTES = 256UL << 10;

}  // namespace

bool Channel::has_input(int wait_ms) const {
    if (taken_ < plain_.size()) return true;
    pollfd one{socket_, POLLIN, 0};
    return ::poll(&one, 1, wait_ms) > 0;
}

bool Channel::is_closed() const {
    pollfd one{socket_, POLLRDHUP, 0};
    return ::poll(&one, 1, 0) > 0;
}

bool Channel::wait(int64_t idle_ms) const {
    while (true) {
        pollfd one{socket_, POLLIN, 0};
        const int ready = ::poll(&one, 1, static_cast<int>(std::min<int64_t>(idle_ms, INT32_MAX)));
        if (ready < 0 && errno == EINTR) continue;
        return ready > 0 && !stop_.stop_requested();
    }
}

size_t Channel::receive(char* to, size_t size, int64_t idle_ms) const {
    while (wait(idle_ms)) {
        const ssize_t got = ::recv(socket_, to, size, 0);
        if (got < 0 && errno == EINTR) continue;
        return got <= 0 ? 0 : static_cast<size_t>(got);
    }
    return 0;
}

bool Channel::begin(int64_t idle_ms) {
    begun_ = true;
    char first = 0;
    if (!wait(idle_ms) || ::recv(socket_, &first, 1, MSG_PEEK) != 1) return false;
    if (first != TLS_HANDSHAKE) return true;
    if (encrypt_) codec_ = encrypt_();
    if (codec_ == nullptr) refused.at({"no_certificate"}).add();
    return codec_ != nullptr;
}

bool Channel::decode_more(int64_t idle_ms) {
    received_.resize(RECEIVE_BYTES);
    const size_t got = receive(received_.data(), received_.size(), idle_ms);
    if (got == 0) return false;
    plain_.clear();
    taken_ = 0;
    to_send_.clear();
    const auto state = codec_->decode(std::string_view(received_).substr(0, got), plain_, to_send_);
    // also after an error, which the client is told
    const bool sent = to_send_.empty() || write_plain(to_send_);
    return sent && state != net::StreamCodec::State::broken &&
           (state == net::StreamCodec::State::open || !plain_.empty());
}

bool Channel::read(char* to, size_t size, int64_t idle_ms) {
    if (!begun_ && !begin(idle_ms)) return false;
    while (size > 0) {
        size_t got = 0;
        if (codec_ == nullptr) {
            got = receive(to, size, idle_ms);
            if (got == 0) return false;
        } else if (taken_ == plain_.size()) {
            if (!decode_more(idle_ms)) return false;
        } else {
            got = std::min(size, plain_.size() - taken_);
            std::memcpy(to, plain_.data() + taken_, got);
            taken_ += got;
        }
        to += got;
        size -= got;
    }
    return true;
}

bool Channel::write_plain(std::string_view bytes) const {
    while (!bytes.empty()) {
        const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
        if (sent < 0 && errno == EINTR) continue;
        if (sent <= 0) return false;
        bytes.remove_prefix(static_cast<size_t>(sent));
    }
    return true;
}

bool Channel::write(std::string_view bytes) {
    if (codec_ == nullptr) return write_plain(bytes);
    for (size_t at = 0; at < bytes.size(); at += ENCRYPT_BYTES) {
        to_send_.clear();
        if (!codec_->encode(bytes.substr(at, ENCRYPT_BYTES), to_send_) || !write_plain(to_send_)) return false;
    }
    return true;
}

}  // namespace belfry::kafka
