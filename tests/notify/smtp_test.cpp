// Mail servers with their moods, on loopback.
#include "notify/smtp.h"

#include "base/base64.h"

#include <doctest/doctest.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <functional>
#include <thread>

using namespace belfry;

namespace {

/// Takes one connection and answers line by line; "" says nothing.
class MailServer {
  public:
    using Answer = std::function<std::string(const std::string& line)>;
    explicit MailServer(Answer answer) : answer_(std::move(answer)), listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
        sockaddr_in at{};
        at.sin_family = AF_INET;
        at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof at;
        REQUIRE(::bind(listener_, reinterpret_cast<const sockaddr*>(&at), size) == 0);
        REQUIRE(::listen(listener_, 1) == 0);
        REQUIRE(::getsockname(listener_, reinterpret_cast<sockaddr*>(&at), &size) == 0);
        port = ntohs(at.sin_port);
        thread_ = std::thread([this] { talk(); });
    }
    ~MailServer() {
        (void)lines();
        ::close(listener_);
    }
    MailServer(const MailServer&) = delete;
    MailServer& operator=(const MailServer&) = delete;

    /// What it has heard; when the client is done.
    const std::vector<std::string>& lines() {
        ::shutdown(listener_, SHUT_RDWR);
        if (thread_.joinable()) thread_.join();
        return lines_;
    }
    int port = 0;

  private:
    void talk() {
        const int connection = ::accept(listener_, nullptr, nullptr);
        if (connection < 0) return;
        const auto say = [&](const std::string& text) {
            if (!text.empty()) (void)!::send(connection, (text + "\r\n").data(), text.size() + 2, MSG_NOSIGNAL);
        };
        say(answer_("hello"));
        std::string line;
        bool is_mail = false;
        for (char c = 0; ::recv(connection, &c, 1, 0) == 1;) {
            if (c != '\n') {
                line += c;
                continue;
            }
            line.pop_back();
            lines_.push_back(line);
            if (!is_mail) {
                say(answer_(line));
                is_mail = line == "DATA";
            } else if (line == ".") {
                say(answer_("."));
                is_mail = false;
            }
            line.clear();
        }
        ::close(connection);
    }

    const Answer answer_;
    const int listener_;
    std::vector<std::string> lines_;
    std::thread thread_;
};

std::string usual(const std::string& line) {
    if (line == "hello") return "220 ready";
    if (line == "DATA") return "354 go on";
    if (line == "QUIT") return "221 bye";
    return "250 fine";
}

Result<std::vector<notify::Refusal>> send(int port,
                                          std::vector<std::string> to = {"a@b", "c@d"},
                                          notify::MailServer server = {}) {
    static const auto ANY = notify::Networks::make({}, {});
    server.host = "127.0.0.1";
    server.port = port;
    server.security = "none";
    notify::SmtpClient client(system_clock(), *ANY, server, -1);
    return client.send({.from = "Belfry <belfry@example.org>", .to = std::move(to), .subject = "s", .text = "t"});
}

bool has(MailServer& server, std::string_view line) {
    const auto& lines = server.lines();
    return std::find(lines.begin(), lines.end(), line) != lines.end();
}

}  // namespace

TEST_CASE("one recipient that is refused does not keep the mail from the others") {
    MailServer server(
        [](const std::string& line) { return line == "RCPT TO:<left@b>" ? "550 5.1.1 User unknown" : usual(line); });
    const auto refusals = send(server.port, {"left@b", "Ann <ann@b>"});
    REQUIRE(refusals.ok());
    REQUIRE(refusals->size() == 1);
    CHECK(refusals->front().to == "left@b");
    CHECK(refusals->front().code == 550);
    CHECK(refusals->front().answer == "5.1.1 User unknown");
    CHECK(has(server, "MAIL FROM:<belfry@example.org>"));
    CHECK(has(server, "RCPT TO:<ann@b>"));
    CHECK(has(server, "."));
}

TEST_CASE("when nobody is taken, no mail is sent") {
    MailServer server([](const std::string& line) {
        return line.starts_with("RCPT") ? "450 4.2.0 Greylisted, come again in 300 seconds" : usual(line);
    });
    const auto refusals = send(server.port);
    REQUIRE(refusals.ok());
    CHECK(refusals->size() == 2);
    CHECK_FALSE(has(server, "DATA"));
}

TEST_CASE("a mail server hears a full name, an address in brackets, or the name that is set") {
    MailServer server(usual);
    SUBCASE("by itself") {
        REQUIRE(send(server.port).ok());
        REQUIRE(server.lines().front().starts_with("EHLO "));
        const std::string name = server.lines().front().substr(5);
        CHECK((name == "[127.0.0.1]" || name.find('.') != std::string::npos));
    }
    SUBCASE("set") {
        REQUIRE(send(server.port, {"a@b"}, {.hello = "belfry.example.org"}).ok());
        CHECK(server.lines().front() == "EHLO belfry.example.org");
    }
}

TEST_CASE("a mail server without EHLO is greeted as of old") {
    MailServer server(
        [](const std::string& line) { return line.starts_with("EHLO") ? "502 5.5.1 not implemented" : usual(line); });
    CHECK(send(server.port).ok());
    CHECK(server.lines().at(1).starts_with("HELO "));
}

TEST_CASE("what a mail server refuses for good is told from what may pass") {
    std::string answer;
    Code code = Code::internal;
    SUBCASE("for good") {
        answer = "554 5.7.1 spam";
        code = Code::invalid;
    }
    SUBCASE("for now") {
        answer = "451 4.7.1 try again later";
        code = Code::unavailable;
    }
    MailServer server([&](const std::string& line) { return line == "." ? answer : usual(line); });
    const auto refusals = send(server.port);
    REQUIRE_FALSE(refusals.ok());
    CHECK(refusals.error().code == code);
    CHECK(refusals.error().message.find("the mail: " + answer) != std::string::npos);
}

TEST_CASE("a password that is refused may be mended while the mail waits") {
    MailServer server([](const std::string& line) {
        return line.starts_with("AUTH") ? "535 5.7.8 authentication failed" : usual(line);
    });
    const auto refusals = send(server.port, {"a@b"}, {.user = "me", .password = "old"});
    REQUIRE_FALSE(refusals.ok());
    CHECK(refusals.error().code == Code::unavailable);
}

TEST_CASE("a mail server has its own time for the whole mail") {
    MailServer server([](const std::string& line) { return line == "." ? "" : usual(line); });
    const auto refusals = send(server.port, {"a@b"}, {.timeout_ms = 10'000, .data_timeout_ms = 20});
    REQUIRE_FALSE(refusals.ok());
    CHECK(refusals.error().code == Code::timeout);
    CHECK(refusals.error().message.find("no response within 20ms (notify.smtp_data_timeout)") != std::string::npos);
}

TEST_CASE("a test of a mail server ends in time, however often it answers slowly") {
    MailServer server([](const std::string& line) { return line.starts_with("MAIL") ? "" : usual(line); });
    const auto refusals = send(server.port, {"a@b"}, {.test_timeout_ms = 50});
    REQUIRE_FALSE(refusals.ok());
    CHECK(refusals.error().message.find("no response within 50ms (notify.test_timeout)") != std::string::npos);
}

TEST_CASE("an access token goes by XOAUTH2, and the server's reason is shown") {
    std::string refusal;
    SUBCASE("taken") {}
    SUBCASE("refused") {
        refusal = R"({"status":"400"})";
    }
    MailServer server([&](const std::string& line) -> std::string {
        if (line.starts_with("EHLO")) return "250-mail\r\n250 AUTH XOAUTH2";
        if (line.starts_with("AUTH")) return refusal.empty() ? "235 welcome" : "334 " + encode_base64(refusal);
        if (line.empty()) return "535 5.7.3 Authentication unsuccessful";
        return usual(line);
    });
    const auto refusals = send(server.port, {"a@b"}, {.user = "me@example.org", .token = "abc"});
    CHECK(refusals.ok() == refusal.empty());
    CHECK(has(server, "AUTH XOAUTH2 " + encode_base64("user=me@example.org\1auth=Bearer abc\1\1")));
    if (!refusals.ok()) {
        CHECK(refusals.error().message.find("535 5.7.3") != std::string::npos);
        CHECK(refusals.error().message.find(refusal) != std::string::npos);
    }
}
