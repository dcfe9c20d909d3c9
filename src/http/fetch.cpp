#include "http/fetch.h"

#include "base/ascii.h"
#include "base/fiber_poll.h"
#include "base/number.h"
#include "base/text.h"
#include "http/chunked.h"
#include "http/resolve.h"
#include "http/trust.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace belfry::http {
namespace {

constexpr std::string_view PROXY_LOGIN_FAILED = "HTTP 407: the proxy credentials are missing or wrong";

std::string_view trimmed(std::string_view s) {
    while (!s.empty() && (s.front() == ' ' || s.front() == '\t'))
        s.remove_prefix(1);
    while (!s.empty() && (s.back() == ' ' || s.back() == '\t' || s.back() == '\r'))
        s.remove_suffix(1);
    return s;
}

bool is_literal_address(const std::string& host) {
    in6_addr six{};
    in_addr four{};
    return ::inet_pton(AF_INET, host.c_str(), &four) == 1 || ::inet_pton(AF_INET6, host.c_str(), &six) == 1;
}

// Status and headers of "HTTP/1.1 200 OK\r\nName: value\r\n...".
Result<FetchResponse> parse_head(std::string_view head, bool* http_1_0) {
    FetchResponse out;
    size_t end = std::min(head.find('\n'), head.size());
    const std::string_view first = head.substr(0, end);
    const bool shaped = (first.starts_with("HTTP/1.1 ") || first.starts_with("HTTP/1.0 ")) && first.size() >= 12;
    const auto status = shaped ? parse_uint(first.substr(9, 3)) : std::nullopt;
    if (!status || *status < 100 || *status > 599)
        return make_error(Code::corrupt, "the response is not HTTP: {:?}", std::string(first.substr(0, 40)));
    *http_1_0 = first[7] == '0';
    out.status = static_cast<int>(*status);
    while (end < head.size()) {
        head.remove_prefix(end + 1);
        end = std::min(head.find('\n'), head.size());
        const std::string_view line = head.substr(0, end);
        const size_t colon = line.find(':');
        if (colon == std::string_view::npos) continue;
        std::string name = lower(line.substr(0, colon));
        const std::string_view value = trimmed(line.substr(colon + 1));
        std::string plain = name == "content-type" ? plain_content_type(value) : std::string(value);
        out.headers.emplace_back(std::move(name), std::move(plain));
    }
    return out;
}

/// A certificate that a trusted CA has issued for this server needs no pin.
Status check_pins(SSL* ssl, const std::vector<std::string>& pins) {
    const std::string shown = public_key_pin(SSL_get0_peer_certificate(ssl));
    if (shown.empty()) return make_error(Code::unavailable, "the server sent no certificate");
    if (SSL_get_verify_result(ssl) == X509_V_OK || std::find(pins.begin(), pins.end(), shown) != pins.end()) return {};
    return make_error(Code::unavailable, "the server's public key ({}) is not in agent.server_pins", shown);
}

int64_t earliest_expiry_ms(SSL* ssl) {
    const auto expiry_ms = [](const X509* certificate) -> int64_t {
        std::tm end{};
        return certificate != nullptr && ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) == 1
                   ? timegm(&end) * 1'000
                   : 0;
    };
    int64_t out = expiry_ms(SSL_get0_peer_certificate(ssl));
    if (SSL_get_verify_result(ssl) != X509_V_OK) return out;
    const STACK_OF(X509)* chain = SSL_get0_verified_chain(ssl);
    for (int i = 1; i < sk_X509_num(chain); ++i)
        out = std::min(out,
                       expiry_ms(static_cast<const X509*>(OPENSSL_sk_value(ossl_check_const_X509_sk_type(chain), i))));
    return out;
}

}  // namespace

std::string_view FetchResponse::header(std::string_view lower_name) const {
    for (const auto& [name, value] : headers)
        if (name == lower_name) return value;
    return {};
}

FetchConnection::FetchConnection(Clock& clock, Url url, std::shared_ptr<TlsClient> tls, int cancel_fd)
    : clock_(clock), url_(std::move(url)), tls_(std::move(tls)), cancel_fd_(cancel_fd) {}

FetchConnection::FetchConnection(Clock& clock, Url url, const ConnectionOptions& options, int cancel_fd)
    : clock_(clock),
      url_(std::move(url)),
      tls_(std::make_shared<TlsClient>(options.tls)),
      cancel_fd_(cancel_fd),
      proxy_options_(options.proxy) {}

FetchConnection::~FetchConnection() {
    close();
}

void FetchConnection::close() {
    if (ssl_ != nullptr) SSL_free(ssl_);
    ssl_ = nullptr;
    context_.reset();
    forwarding_proxy_.reset();
    if (fd_ >= 0) ::close(fd_);
    fd_ = -1;
}

Status FetchConnection::wait(short events, int64_t deadline_ms) {
    if (stall_ms_ == 0) return wait_until(events, deadline_ms);
    // The kernel can buffer a whole request, so progress shows only in its queue of unacknowledged bytes.
    const auto queued_bytes = [this] {
        int bytes = 0;
        return ::ioctl(fd_, TIOCOUTQ, &bytes) == 0 ? bytes : 0;
    };
    constexpr int CHECKS = 8;
    for (int queued = queued_bytes(), stalled = 0;;) {
        Status ready = wait_until(events, clock_.monotonic_ms() + stall_ms_ / CHECKS + 1);
        if (ready.ok() || ready.error().code != Code::timeout) return ready;
        const int before = std::exchange(queued, queued_bytes());
        stalled = queued < before ? 0 : stalled + 1;
        if (stalled < CHECKS) continue;
        stall_ms_ = 0;  // the deadline has passed too, so the rest of the exchange does not wait
        return ready;
    }
}

Status FetchConnection::wait_until(short events, int64_t deadline_ms) {
    while (true) {
        const int64_t left_ms = deadline_ms - clock_.monotonic_ms();
        if (left_ms <= 0) return make_error(Code::timeout, "{}: timed out waiting for a response", url_.authority());
        pollfd fds[2] = {{fd_, events, 0}, {cancel_fd_, POLLIN, 0}};
        const int ready =
            fiber_poll(fds, cancel_fd_ < 0 ? 1 : 2, static_cast<int>(std::min<int64_t>(left_ms, 1 << 30)));
        if (ready < 0 && errno != EINTR) return errno_error("poll", errno);
        if (ready > 0 && cancel_fd_ >= 0 && fds[1].revents != 0)
            return make_error(Code::unavailable, "canceled because Belfry is shutting down");
        if (ready > 0 && fds[0].revents != 0) return {};
    }
}

Status FetchConnection::connect(const Url& peer, int64_t deadline_ms, bool needs_admission) {
    const std::vector<ResolvedAddress> addresses = TRY(resolve(clock_, peer.host, peer.port, deadline_ms));
    std::optional<Error> last;
    for (size_t i = 0; i < addresses.size(); i++) {
        const auto& address = addresses[i];
        if (admit_ && needs_admission) {
            if (Status may = admit_(address.address); !may.ok()) {
                last = std::move(may).error().context("{}", peer.authority());
                continue;
            }
        }
        fd_ = ::socket(address.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd_ < 0) return errno_error("socket", errno);
        const int on = 1;
        ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        int error = 0;
        if (::connect(fd_, reinterpret_cast<const sockaddr*>(&address.address), address.size) != 0) {
            error = errno;
            if (error == EINPROGRESS) {
                // Time is shared among the addresses that are left: a dead one does not hide a living one.
                const int64_t now_ms = clock_.monotonic_ms();
                const auto left = static_cast<int64_t>(addresses.size() - i);
                if (Status ready = wait(POLLOUT, now_ms + std::max<int64_t>((deadline_ms - now_ms) / left, 1));
                    !ready.ok()) {
                    last = make_error(ready.error().code, "{}: connection timed out", peer.authority());
                    close();
                    continue;
                }
                socklen_t size = sizeof error;
                error = 0;
                ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
            }
        }
        if (error == 0) return {};
        last = make_error(Code::unavailable, "{}: cannot connect: {}", peer.authority(),
                          std::error_code(error, std::generic_category()).message());
        close();
    }
    return last ? *last : make_error(Code::unavailable, "{} has no address", peer.host);
}

Status FetchConnection::open_tunnel(const OutboundProxy& proxy, int64_t deadline_ms) {
    const std::string host = url_.host.find(':') == std::string::npos ? url_.host : "[" + url_.host + "]";
    std::string out = fmt::format("CONNECT {0}:{1} HTTP/1.1\r\nHost: {0}:{1}\r\n", host, url_.port);
    if (!proxy.authorization.empty()) out += fmt::format("Proxy-Authorization: {}\r\n", proxy.authorization);
    for (const auto& [name, value] : proxy_options_.connect_headers)
        if (proxy.authorization.empty() || !equals_ignoring_case(name, "Proxy-Authorization"))
            out += fmt::format("{}: {}\r\n", name, value);
    TRY(write_all(out + "\r\n", deadline_ms));
    std::string head;
    std::string rest;
    bool unused = false;
    TRY(read_head(deadline_ms, head, rest, &unused));
    const int status = TRY(parse_head(head, &unused)).status;
    if (status / 100 == 2) return {};
    if (status == 407) return make_error(Code::unavailable, "{}", PROXY_LOGIN_FAILED);
    return make_error(Code::unavailable, "CONNECT to {}:{} failed with HTTP {}", host, url_.port, status);
}

Status FetchConnection::start_tls(TlsClient& tls, const Url& peer, int64_t deadline_ms) {
    context_ = TRY(tls.context(clock_.monotonic_ms()));
    ERR_clear_error();
    if (SSL* const to_proxy = std::exchange(ssl_, SSL_new(context_.get()))) {
        // TLS inside a tunnel through an https proxy. The inner session owns the outer one.
        SSL_set_quiet_shutdown(to_proxy, 1);
        BIO* const tunnel = BIO_new(BIO_f_ssl());
        BIO_ctrl(tunnel, BIO_C_SET_SSL, BIO_CLOSE, to_proxy);
        SSL_set_bio(ssl_, tunnel, tunnel);
    } else {
        SSL_set_fd(ssl_, fd_);
    }
    const TlsOptions& options = tls.options();
    const std::string& name = options.server_name.empty() ? peer.host : options.server_name;
    if (is_literal_address(name)) {
        X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), name.c_str());
    } else {
        SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, const_cast<char*>(name.c_str()));
        SSL_set1_host(ssl_, name.c_str());
    }
    // With pins, the certificate is judged after the handshake, which proves possession of its key.
    const std::vector<std::string> pins = options.skip_verify ? std::vector<std::string>() : pins_of(peer.authority());
    if (!pins.empty()) SSL_set_verify(ssl_, SSL_VERIFY_NONE, nullptr);
    while (true) {
        ERR_clear_error();
        const int done = SSL_connect(ssl_);
        if (done == 1 && &tls == tls_.get()) certificate_expiry_ms_ = earliest_expiry_ms(ssl_);
        if (done == 1) return pins.empty() ? Status() : check_pins(ssl_, pins).context("{}: TLS", peer.authority());
        const int why = SSL_get_error(ssl_, done);
        if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
            if (Status ready = wait(why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, deadline_ms); !ready.ok())
                return ready;
            continue;
        }
        const long verified = SSL_get_verify_result(ssl_);
        const char* reason = verified != X509_V_OK ? X509_verify_cert_error_string(verified)
                                                   : ERR_reason_error_string(ERR_peek_last_error());
        ERR_clear_error();
        return make_error(Code::unavailable, "{}: TLS: {}", peer.authority(),
                          reason == nullptr ? "the connection closed" : reason);
    }
}

Result<int64_t> FetchConnection::certificate_end_ms(int64_t timeout_ms) {
    const int64_t deadline_ms = clock_.monotonic_ms() + timeout_ms;
    close();
    Status done = open({deadline_ms, deadline_ms}, true);
    std::tm end{};
    if (done.ok()) {
        X509* certificate = ssl_ == nullptr ? nullptr : SSL_get1_peer_certificate(ssl_);
        if (certificate == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1)
            done = make_error(Code::corrupt, "{} has no certificate with an expiry date", url_.authority());
        X509_free(certificate);
    }
    close();
    if (!done.ok()) return done.error();
    return static_cast<int64_t>(timegm(&end)) * 1'000;
}

Status FetchConnection::write_all(std::string_view bytes, int64_t deadline_ms) {
    while (!bytes.empty()) {
        short wanted = POLLOUT;
        ssize_t sent = -1;
        if (ssl_ != nullptr) {
            ERR_clear_error();
            const int done = SSL_write(ssl_, bytes.data(), static_cast<int>(std::min<size_t>(bytes.size(), 1 << 20)));
            sent = done;
            const int why = done > 0 ? SSL_ERROR_NONE : SSL_get_error(ssl_, done);
            if (why == SSL_ERROR_WANT_READ)
                wanted = POLLIN;
            else if (done <= 0 && why != SSL_ERROR_WANT_WRITE)
                return make_error(Code::unavailable, "{}: the connection closed while sending", url_.authority());
        } else {
            sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
            if (sent < 0 && errno != EAGAIN && errno != EINTR)
                return make_error(Code::unavailable, "{}: the connection closed while sending", url_.authority());
        }
        if (sent > 0) {
            bytes.remove_prefix(static_cast<size_t>(sent));
            continue;
        }
        if (Status ready = wait(wanted, deadline_ms); !ready.ok()) return ready;
    }
    return {};
}

Result<size_t> FetchConnection::read_some(char* out, size_t count, int64_t deadline_ms) {
    while (true) {
        short wanted = POLLIN;
        if (ssl_ != nullptr) {
            ERR_clear_error();
            const int got = SSL_read(ssl_, out, static_cast<int>(std::min<size_t>(count, 1 << 20)));
            if (got > 0) return static_cast<size_t>(got);
            const int why = SSL_get_error(ssl_, got);
            if (why == SSL_ERROR_ZERO_RETURN) return size_t{0};
            // In TLS 1.3, a rejected client certificate shows only here.
            if (const char* alert = why == SSL_ERROR_SSL ? ERR_reason_error_string(ERR_peek_last_error()) : nullptr)
                return make_error(Code::unavailable, "{}: TLS: {}", url_.authority(), alert);
            if (why == SSL_ERROR_WANT_WRITE)
                wanted = POLLOUT;
            else if (why != SSL_ERROR_WANT_READ)
                return make_error(Code::unavailable, "{}: the connection closed during the response", url_.authority());
        } else {
            const ssize_t got = ::recv(fd_, out, count, 0);
            if (got >= 0) return static_cast<size_t>(got);
            if (errno != EAGAIN && errno != EINTR)
                return make_error(Code::unavailable, "{}: the connection closed during the response", url_.authority());
        }
        if (Status ready = wait(wanted, deadline_ms); !ready.ok()) return ready.error();
    }
}

Result<FetchResponse> FetchConnection::send(const FetchRequest& request) {
    const int64_t start_ms = clock_.monotonic_ms();
    const int64_t deadline_ms = start_ms + request.timeout_ms;
    for (int round = 0;; round++) {
        const bool kept = fd_ >= 0;
        if (!kept) {
            const int64_t connect_ms = std::min(deadline_ms, start_ms + request.connect_timeout_ms);
            TRY(open({connect_ms, deadline_ms}, request.upgrades));
        }
        const std::string proxy = forwarding_proxy_ ? forwarding_proxy_->url.authority() : "";
        bool untouched = true;  // no byte of an answer was seen
        stall_ms_ = request.progress_resets_timeout ? request.timeout_ms : 0;
        Result<FetchResponse> answer = exchange(request, deadline_ms, &untouched);
        stall_ms_ = 0;
        if (!proxy.empty() && (!answer.ok() || answer->status >= 300)) {
            // The proxy itself may have responded, so the next request selects its route again.
            was_proxied_.reset();
            close();
            if (answer.ok() && answer->status == 407)
                return make_error(Code::unavailable, "proxy {}: {}", proxy, PROXY_LOGIN_FAILED);
        }
        if (answer.ok()) return answer;
        close();
        // The server may have let go of a kept connection just now; on a new one it is asked once more.
        const bool again = kept && untouched && round == 0 && answer.error().code == Code::unavailable;
        if (!again) return answer;
    }
}

Status FetchConnection::read_head(int64_t deadline_ms, std::string& head, std::string& rest, bool* untouched) {
    head = std::move(rest);
    rest.clear();
    char buffer[16 << 10];
    size_t searched = 0;
    while (true) {
        // Lenient at the line ends: some servers of metrics write "\n\n".
        const size_t strict = head.find("\r\n\r\n", searched);
        const size_t loose = head.find("\n\n", searched);
        const size_t end = std::min(strict, loose);
        if (end != std::string::npos) {
            const size_t body = end + (end == strict ? 4 : 2);
            rest = head.substr(body);
            head.resize(end);
            return {};
        }
        if (head.size() > HEAD_BYTES_MAX)
            return make_error(Code::exhausted, "{}: the response headers are longer than {} bytes", url_.authority(),
                              HEAD_BYTES_MAX);
        searched = head.size() < 3 ? 0 : head.size() - 3;
        const size_t got = TRY(read_some(buffer, sizeof buffer, deadline_ms));
        if (got == 0)
            return make_error(Code::unavailable, "{}: the connection closed before the response", url_.authority());
        *untouched = false;
        head.append(buffer, got);
    }
}

Result<FetchResponse> FetchConnection::exchange(const FetchRequest& request, int64_t deadline_ms, bool* untouched) {
    std::string out = fmt::format("{} {}{} HTTP/1.1\r\n", request.method,
                                  forwarding_proxy_ ? "http://" + url_.authority() : "", request.target);
    if (std::ranges::none_of(request.headers,
                             [](const auto& header) { return equals_ignoring_case(header.first, "Host"); }))
        out += fmt::format("Host: {}\r\n", url_.authority());
    if (forwarding_proxy_ && !forwarding_proxy_->authorization.empty())
        out += fmt::format("Proxy-Authorization: {}\r\n", forwarding_proxy_->authorization);
    for (const auto& [name, value] : request.headers)
        fmt::format_to(std::back_inserter(out), "{}: {}\r\n", name, value);
    if (!request.body.empty() || request.method == "POST" || request.method == "PUT")
        fmt::format_to(std::back_inserter(out), "Content-Length: {}\r\n", request.body.size() + request.streamed_bytes);
    out += "\r\n";
    out += request.body;
    // A server may reject a request by its headers and close the connection. Its response is then still readable.
    Status sent = write_all(out, deadline_ms);
    for (uint64_t offset = 0; sent.ok() && offset < request.streamed_bytes;) {
        const std::string_view part = TRY(request.read_body(offset)).substr(0, request.streamed_bytes - offset);
        INVARIANT(!part.empty(), "a streamed body has the announced length");
        sent = write_all(part, deadline_ms);
        offset += part.size();
        if (sent.ok()) deadline_ms = clock_.monotonic_ms() + request.timeout_ms;
    }

    std::string head;
    std::string rest;
    bool http_1_0 = false;
    FetchResponse response;
    do {  // 1xx answers come before the real one
        if (Status read = read_head(deadline_ms, head, rest, untouched); !read.ok())
            return sent.ok() ? read.error() : sent.error();
        Result<FetchResponse> parsed = parse_head(head, &http_1_0);
        if (!parsed.ok()) return std::move(parsed).error().context("{}", url_.authority());
        response = std::move(parsed).value();
        if (response.status == 101 && request.upgrades) {
            response.body = std::move(rest);
            return response;
        }
    } while (response.status < 200);
    if (!sent.ok() && (response.status < 300 || response.status == 408)) {
        *untouched = true;  // a success cannot be for an incomplete request, and 408 ends an idle connection
        return sent.error();
    }

    const std::string connection = lower(response.header("connection"));
    const bool keep =
        sent.ok() && (http_1_0 ? connection == "keep-alive" : connection.find("close") == std::string::npos);
    const bool chunked = lower(response.header("transfer-encoding")).find("chunked") != std::string::npos;
    const std::optional<uint64_t> length = parse_uint(response.header("content-length"));
    const bool empty = request.method == "HEAD" || response.status == 204 || response.status == 304;
    std::string& body = response.body;
    const auto too_long = [&] {
        return make_error(Code::exhausted, "{}: the response is longer than {} bytes", url_.authority(),
                          request.body_bytes_max);
    };
    const auto grow = [&](size_t more) -> Status {
        if (body.size() + more > request.body_bytes_max) return too_long();
        if (request.may_grow && !request.may_grow(more))
            return make_error(Code::exhausted, "{}: too many responses in memory", url_.authority());
        return {};
    };
    if (empty) {
        if (!keep) close();
        return response;
    }
    const bool streamed = request.receive && response.status / 100 == 2;
    if (streamed && request.check_head) TRY(request.check_head(response));
    if (!streamed && !chunked && length && *length > request.body_bytes_max) return too_long();
    uint64_t handed_on = 0;
    ChunkedDecoder decoder;
    std::vector<char> buffer(64 << 10);
    std::string_view fresh = rest;
    while (true) {
        bool done = false;
        bool clean = keep;
        if (!streamed)
            if (Status may = grow(fresh.size()); !may.ok()) return std::move(may).error();
        if (chunked) {
            size_t taken = 0;
            const auto state = decoder.feed(fresh, &taken, request.body_bytes_max, &body);
            if (decoder.too_large()) return too_long();
            if (state == ChunkedDecoder::State::bad)
                return make_error(Code::corrupt, "{}: malformed chunked encoding in the response", url_.authority());
            done = state == ChunkedDecoder::State::done;
            clean = clean && taken == fresh.size();
        } else {
            body.append(fresh.substr(0, length ? *length - handed_on - body.size() : fresh.size()));
            done = length && handed_on + body.size() >= *length;
        }
        if (streamed) {
            handed_on += body.size();
            if (!body.empty() && !request.receive(body))
                return make_error(Code::unavailable, "{}: the response was canceled", url_.authority());
            body.clear();
            deadline_ms = clock_.monotonic_ms() + request.timeout_ms;
        }
        if (done) {
            if (!clean) close();
            return response;
        }
        const size_t got = TRY(read_some(buffer.data(), buffer.size(), deadline_ms));
        if (got == 0) {
            if (chunked || length)
                return make_error(Code::unavailable, "{}: the connection closed during the response", url_.authority());
            close();
            return response;  // the end of the connection was the end of the body
        }
        fresh = {buffer.data(), got};
    }
}

}  // namespace belfry::http
