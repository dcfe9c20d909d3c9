#include "notify/smtp.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/number.h"
#include "http/fetch.h"
#include "http/resolve.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <future>
#include <thread>

namespace belfry::notify {
namespace {

bool is_loopback(const sockaddr_storage& address) {
    if (address.ss_family == AF_INET)
        return ntohl(reinterpret_cast<const sockaddr_in&>(address).sin_addr.s_addr) >> 24 == 127;
    return address.ss_family == AF_INET6 &&
           IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address).sin6_addr);
}

/// What stands between < and >: nothing that could end the command.
bool is_safe(std::string_view address) {
    return !address.empty() && std::none_of(address.begin(), address.end(), [](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte <= 0x20 || byte == 0x7f || c == '<' || c == '>';
    });
}

/// What a server says to no (5xx) it will say again; the rest may pass (RFC 5321, 4.2.1).
Error refused(std::string_view what, int code, std::string_view text) {
    return make_error(code / 100 == 5 ? Code::invalid : Code::unavailable, "{}{}{} {}", what, what.empty() ? "" : ": ",
                      code, text);
}

/// Before a mail is spoken of, a "no" is about the server or the login: somebody mends it, and the mail still counts.
Status soften(Status done) {
    if (done.ok() || done.error().code != Code::invalid) return done;
    return make_error(Code::unavailable, "{}", done.error().message);
}

/// The machine's name with its domain; "" when it has none.
std::string find_full_name() {
    char name[256] = {};
    if (::gethostname(name, sizeof name - 1) != 0) return "";
    if (std::strchr(name, '.') != nullptr) return name;
    addrinfo hints{};
    hints.ai_flags = AI_CANONNAME;
    addrinfo* found = nullptr;
    if (::getaddrinfo(name, nullptr, &hints, &found) != 0) return "";
    const std::string full = found->ai_canonname == nullptr ? "" : found->ai_canonname;
    ::freeaddrinfo(found);
    return full.find('.') == std::string::npos ? "" : full;
}

/// Looked up once. A resolver that does not answer is left behind, as http::resolve does it.
std::string full_name() {
    static const std::shared_future<std::string> NAME = [] {
        std::packaged_task<std::string()> task(find_full_name);
        std::shared_future<std::string> out = task.get_future().share();
        std::thread(std::move(task)).detach();
        return out;
    }();
    return NAME.wait_for(std::chrono::seconds(2)) == std::future_status::ready ? NAME.get() : "";
}

}  // namespace

SmtpClient::~SmtpClient() {
    if (ssl_ != nullptr) SSL_free(ssl_);
    if (fd_ >= 0) ::close(fd_);
}

std::string SmtpClient::where() const {
    return fmt::format("mail server {}:{}", server_.host, server_.port);
}

Status SmtpClient::wait(short events) {
    while (true) {
        const int64_t left_ms = deadline_ms_ - clock_.monotonic_ms();
        if (left_ms <= 0)
            return make_error(Code::timeout, "no response within {} ({})", format_duration_ms(allowed_ms_),
                              allowed_by_);
        pollfd fds[2] = {{fd_, events, 0}, {cancel_fd_, POLLIN, 0}};
        const int ready = ::poll(fds, cancel_fd_ < 0 ? 1 : 2, static_cast<int>(std::min<int64_t>(left_ms, 1 << 30)));
        if (ready < 0 && errno != EINTR) return errno_error("poll", errno);
        if (ready > 0 && cancel_fd_ >= 0 && fds[1].revents != 0)
            return make_error(Code::unavailable, "canceled because Belfry is shutting down");
        if (ready > 0 && fds[0].revents != 0) return {};
    }
}

void SmtpClient::allow(int64_t timeout_ms, std::string_view key) {
    allowed_ms_ = timeout_ms;
    allowed_by_ = key;
    deadline_ms_ = clock_.monotonic_ms() + timeout_ms;
    if (deadline_ms_ <= end_ms_) return;
    deadline_ms_ = end_ms_;
    allowed_ms_ = server_.test_timeout_ms;
    allowed_by_ = "notify.test_timeout";
}

Status SmtpClient::connect() {
    allow(server_.connect_timeout_ms, "notify.timeout");
    const auto addresses = TRY(http::resolve(clock_, server_.host, server_.port, deadline_ms_));
    const int64_t end_ms = deadline_ms_;
    std::optional<Error> last;
    for (size_t i = 0; i < addresses.size(); ++i) {
        const http::ResolvedAddress& address = addresses[i];
        if (Status may = networks_.check(address.address); !may.ok()) {
            last = std::move(may).error();
            continue;
        }
        fd_ = ::socket(address.address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
        if (fd_ < 0) return errno_error("socket", errno);
        int error = 0;
        if (::connect(fd_, reinterpret_cast<const sockaddr*>(&address.address), address.size) != 0) error = errno;
        if (error == EINPROGRESS) {
            // time is shared among the addresses that are left: a dead one does not hide a living one
            const int64_t now_ms = clock_.monotonic_ms();
            deadline_ms_ =
                now_ms + std::max<int64_t>((end_ms - now_ms) / static_cast<int64_t>(addresses.size() - i), 1);
            if (Status ready = wait(POLLOUT); !ready.ok()) {
                if (ready.error().code != Code::timeout) return ready;
                error = ETIMEDOUT;
            } else {
                socklen_t size = sizeof error;
                ::getsockopt(fd_, SOL_SOCKET, SO_ERROR, &error, &size);
            }
        }
        loopback_ = is_loopback(address.address);
        if (error == 0) return {};
        last = make_error(Code::unavailable, "cannot connect: {}",
                          std::error_code(error, std::generic_category()).message());
        ::close(fd_);
        fd_ = -1;
    }
    return last ? *last : make_error(Code::unavailable, "the host name has no address");
}

Status SmtpClient::start_tls() {
    allow(server_.timeout_ms, "notify.smtp_timeout");
    http::TlsOptions options = server_.tls;
    if (options.ca_file.empty()) options.ca_file = server_.ca_file;
    http::TlsClient tls(std::move(options));
    context_ = TRY(tls.context(clock_.monotonic_ms()));
    ERR_clear_error();
    ssl_ = SSL_new(context_.get());
    SSL_set_fd(ssl_, fd_);
    std::array<uint8_t, 16> bytes{};
    const char* host = (server_.tls.server_name.empty() ? server_.host : server_.tls.server_name).c_str();
    if (::inet_pton(AF_INET, host, bytes.data()) == 1 || ::inet_pton(AF_INET6, host, bytes.data()) == 1) {
        X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl_), host);
    } else {
        SSL_ctrl(ssl_, SSL_CTRL_SET_TLSEXT_HOSTNAME, TLSEXT_NAMETYPE_host_name, const_cast<char*>(host));
        SSL_set1_host(ssl_, host);
    }
    while (true) {
        const int done = SSL_connect(ssl_);
        if (done == 1) return {};
        const int why = SSL_get_error(ssl_, done);
        if (why == SSL_ERROR_WANT_READ || why == SSL_ERROR_WANT_WRITE) {
            TRY(wait(why == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT));
            continue;
        }
        const long verified = SSL_get_verify_result(ssl_);
        const char* reason = verified != X509_V_OK ? X509_verify_cert_error_string(verified)
                                                   : ERR_reason_error_string(ERR_peek_last_error());
        ERR_clear_error();
        return make_error(Code::unavailable, "TLS: {}", reason == nullptr ? "the connection closed" : reason);
    }
}

Status SmtpClient::write_all(std::string_view bytes) {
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
                return make_error(Code::unavailable, "the connection closed while sending");
        } else {
            sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
            if (sent < 0 && errno != EAGAIN && errno != EINTR)
                return make_error(Code::unavailable, "the connection closed while sending");
        }
        if (sent > 0) {
            bytes.remove_prefix(static_cast<size_t>(sent));
            continue;
        }
        TRY(wait(wanted));
    }
    return {};
}

Result<size_t> SmtpClient::read_some(char* out, size_t count) {
    while (true) {
        short wanted = POLLIN;
        if (ssl_ != nullptr) {
            ERR_clear_error();
            const int got = SSL_read(ssl_, out, static_cast<int>(count));
            if (got > 0) return static_cast<size_t>(got);
            const int why = SSL_get_error(ssl_, got);
            if (why == SSL_ERROR_WANT_WRITE)
                wanted = POLLOUT;
            else if (why != SSL_ERROR_WANT_READ)
                return make_error(Code::unavailable, "the connection closed");
        } else {
            const ssize_t got = ::recv(fd_, out, count, 0);
            if (got > 0) return static_cast<size_t>(got);
            if (got == 0 || (errno != EAGAIN && errno != EINTR))
                return make_error(Code::unavailable, "the connection closed");
        }
        TRY(wait(wanted));
    }
}

Result<SmtpClient::Answer> SmtpClient::read_answer() {
    Answer out;
    size_t begin = 0;
    while (true) {
        const size_t end = received_.find('\n', begin);
        if (end == std::string::npos) {
            if (received_.size() > ANSWER_BYTES_MAX)
                return make_error(Code::exhausted, "a reply is longer than {} bytes", ANSWER_BYTES_MAX);
            char buffer[4096];
            const size_t got = TRY(read_some(buffer, sizeof buffer));
            received_.append(buffer, got);
            continue;
        }
        std::string_view line = std::string_view(received_).substr(begin, end - begin);
        if (line.ends_with('\r')) line.remove_suffix(1);
        const auto code = line.size() >= 3 ? parse_uint(line.substr(0, 3)) : std::nullopt;
        if (!code || *code < 200 || *code > 599) return make_error(Code::corrupt, "not an SMTP server");
        out.code = static_cast<int>(*code);
        const bool more = line.size() > 3 && line[3] == '-';
        const std::string_view text = line.size() > 4 ? line.substr(4) : std::string_view();
        out.text += (out.text.empty() ? "" : "\n") + std::string(text);
        begin = end + 1;
        if (more) continue;
        received_.erase(0, begin);
        return out;
    }
}

Result<SmtpClient::Answer> SmtpClient::ask(std::string_view line, int hundred, std::string_view shown) {
    allow(server_.timeout_ms, "notify.smtp_timeout");
    TRY(write_all(std::string(line) + "\r\n"));
    Answer answer = TRY(read_answer());
    if (answer.code / 100 == hundred) return answer;
    return refused(shown.empty() ? line : shown, answer.code, answer.text);
}

bool SmtpClient::offers(std::string_view capability) const {
    return std::any_of(capabilities_.begin(), capabilities_.end(), [&](const std::string& line) {
        return line == capability || line.starts_with(std::string(capability) + " ");
    });
}

std::string SmtpClient::own_name() const {
    if (!server_.hello.empty()) return server_.hello;
    if (std::string name = full_name(); is_safe(name)) return name;
    // without a name, the address that the server sees (RFC 5321, 4.1.3)
    sockaddr_storage own{};
    socklen_t size = sizeof own;
    char text[INET6_ADDRSTRLEN] = "127.0.0.1";
    if (::getsockname(fd_, reinterpret_cast<sockaddr*>(&own), &size) != 0) return fmt::format("[{}]", text);
    if (own.ss_family != AF_INET6) {
        ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in&>(own).sin_addr, text, sizeof text);
        return fmt::format("[{}]", text);
    }
    ::inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6&>(own).sin6_addr, text, sizeof text);
    return fmt::format("[IPv6:{}]", text);
}

Status SmtpClient::greet() {
    const std::string name = own_name();
    capabilities_.clear();
    const auto answer = ask("EHLO " + name, 2);
    if (!answer.ok()) {
        if (answer.error().code != Code::invalid) return answer.error();
        TRY(ask("HELO " + name, 2));  // a server of old
        return {};
    }
    std::string_view rest = answer->text;
    while (!rest.empty()) {
        const size_t end = std::min(rest.find('\n'), rest.size());
        capabilities_.push_back(upper(rest.substr(0, end)));
        rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    return {};
}

Status SmtpClient::log_in_by_token() {
    allow(server_.timeout_ms, "notify.smtp_timeout");
    const std::string secret = fmt::format("user={}\1auth=Bearer {}\1\1", server_.user, server_.token);
    TRY(write_all("AUTH XOAUTH2 " + encode_base64(secret) + "\r\n"));
    Answer answer = TRY(read_answer());
    if (answer.code / 100 == 2) return {};
    std::string why;
    if (answer.code == 334) {  // says what is wrong, and waits for an empty line to refuse
        why = decode_base64(answer.text).value_or("");
        TRY(write_all("\r\n"));
        answer = TRY(read_answer());
    }
    return refused("AUTH XOAUTH2", answer.code, answer.text + (why.empty() ? "" : " " + why));
}

Status SmtpClient::log_in() {
    if (server_.user.empty() && server_.token.empty()) return {};
    if (ssl_ == nullptr && !loopback_)
        return make_error(Code::invalid, "passwords are not sent without TLS (notify.smtp_security)");
    if (!server_.token.empty()) return log_in_by_token();
    std::string methods;
    for (const std::string& line : capabilities_)
        if (line.starts_with("AUTH ") || line.starts_with("AUTH=")) methods += line.substr(4) + " ";
    if (methods.find("PLAIN") == std::string::npos && methods.find("LOGIN") != std::string::npos) {
        TRY(ask("AUTH LOGIN", 3));
        TRY(ask(encode_base64(server_.user), 3, "AUTH LOGIN"));
        TRY(ask(encode_base64(server_.password), 2, "AUTH LOGIN"));
        return {};
    }
    if (methods.find("PLAIN") == std::string::npos && methods.find("XOAUTH2") != std::string::npos)
        return make_error(Code::invalid,
                          "the server accepts only access tokens, not passwords (option token or token_url, or "
                          "notify.smtp_token_url)");
    const std::string secret = '\0' + server_.user + '\0' + server_.password;
    TRY(ask("AUTH PLAIN " + encode_base64(secret), 2, "AUTH PLAIN"));
    return {};
}

Result<std::vector<Refusal>> SmtpClient::name_recipients(const Mail& mail) {
    std::vector<Refusal> out;
    for (const std::string& to : mail.to) {
        const std::string address = parse_mailbox(to).address;
        if (!is_safe(address)) {
            out.push_back({.to = to, .code = 553, .answer = "invalid address"});
            continue;
        }
        allow(server_.timeout_ms, "notify.smtp_timeout");
        TRY(write_all("RCPT TO:<" + address + ">\r\n"));
        const Answer answer = TRY(read_answer());
        if (answer.code == 421) return refused("", answer.code, answer.text);  // it closes
        if (answer.code / 100 != 2) out.push_back({.to = to, .code = answer.code, .answer = answer.text});
    }
    return out;
}

Result<std::vector<Refusal>> SmtpClient::talk(const Mail& mail) {
    const std::string from = parse_mailbox(mail.from).address;
    if (!is_safe(from)) return make_error(Code::invalid, "invalid sender address: {}", mail.from);
    TRY(connect());
    if (server_.security == "tls") TRY(start_tls());
    allow(server_.timeout_ms, "notify.smtp_timeout");
    const Answer hello = TRY(read_answer());
    if (hello.code != 220) return make_error(Code::unavailable, "{} {}", hello.code, hello.text);
    TRY(soften(greet()));
    if (server_.security == "starttls") {
        if (!offers("STARTTLS"))
            return make_error(Code::unavailable, "the server does not offer STARTTLS (notify.smtp_security)");
        if (const auto may = ask("STARTTLS", 2); !may.ok()) TRY(soften(may.error()));
        received_.clear();  // nothing that came before TLS counts after it
        TRY(start_tls());
        TRY(soften(greet()));
    }
    TRY(soften(log_in()));
    const bool is_plain = is_ascii(from) && std::all_of(mail.to.begin(), mail.to.end(), [](const std::string& to) {
                              return is_ascii(parse_mailbox(to).address);
                          });
    TRY(ask("MAIL FROM:<" + from + ">" + (!is_plain && offers("SMTPUTF8") ? " SMTPUTF8" : ""), 2));
    std::vector<Refusal> refusals = TRY(name_recipients(mail));
    if (refusals.size() < mail.to.size()) {
        TRY(ask("DATA", 3));
        allow(server_.data_timeout_ms, "notify.smtp_data_timeout");
        TRY(write_all(render_mail(mail) + ".\r\n"));
        const Answer taken = TRY(read_answer());
        if (taken.code / 100 != 2) return refused("the mail", taken.code, taken.text);
    }
    (void)write_all("QUIT\r\n");
    return refusals;
}

Result<std::vector<Refusal>> SmtpClient::send(const Mail& mail) {
    if (server_.test_timeout_ms != INT64_MAX) end_ms_ = clock_.monotonic_ms() + server_.test_timeout_ms;
    auto out = talk(mail);
    if (!out.ok()) return std::move(out).error().context("{}", where());
    return out;
}

}  // namespace belfry::notify
