#include "http/client.h"

#include <doctest/doctest.h>

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include <thread>

using namespace belfry;
using namespace belfry::http;

TEST_CASE("a URL falls into scheme, host, port and path") {
    auto url = parse_url("http://127.0.0.1:2353/pre/fix/");
    REQUIRE(url.ok());
    CHECK(url->scheme == "http");
    CHECK(url->host == "127.0.0.1");
    CHECK(url->port == 2353);
    CHECK(url->path == "/pre/fix");
    CHECK(parse_url("http://[::1]:1")->host == "::1");
    CHECK(parse_url("http://h")->port == 80);
    for (const char* bad : {"", "h:1", "http://", "http://:1", "http://h:0", "http://h:99999", "http://h:x",
                            "http://u:p@h:1", "http://[::1", "http://h/?q"}) {
        CAPTURE(bad);
        CHECK_FALSE(parse_url(bad).ok());
    }
}

TEST_CASE("the error about a URL does not quote its password") {
    for (const char* url : {"http://ann:hunter@h", "http://ann:hunter/2@h", "ann:hunter@h:80", "ftp://ann:hunter?@h"}) {
        const auto parsed = parse_url(url);
        REQUIRE_FALSE(parsed.ok());
        CHECK(parsed.error().message.find("ann:***@h") != std::string::npos);
    }
}

TEST_CASE("https has its own port, other schemes are refused, and a closed port is unavailable") {
    CHECK(parse_url("https://h/x")->port == 443);
    CHECK(parse_url("https://h")->authority() == "h");
    CHECK(parse_url("http://h:443")->authority() == "h:443");
    CHECK(send({.base_url = "ftp://127.0.0.1:1"}, {}).error().code == Code::invalid);
    CHECK(send({.base_url = "http://127.0.0.1:1"}, {.path = "/"}).error().code == Code::unavailable);
}

TEST_CASE("a rejection that arrives before the body is sent is the response, but a success is not") {
    for (const int status : {413, 200}) {
        const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
        sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
        socklen_t size = sizeof address;
        REQUIRE(::bind(listener, reinterpret_cast<sockaddr*>(&address), size) == 0);
        REQUIRE(::listen(listener, 1) == 0);
        REQUIRE(::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size) == 0);
        std::thread server([&] {
            const int fd = ::accept(listener, nullptr, nullptr);
            char first = 0;
            (void)::recv(fd, &first, 1, 0);
            const std::string response = fmt::format("HTTP/1.1 {} X\r\nContent-Length: 2\r\n\r\nno", status);
            (void)::send(fd, response.data(), response.size(), MSG_NOSIGNAL);
            ::close(fd);
        });
        const auto response = send({.base_url = fmt::format("http://127.0.0.1:{}", ntohs(address.sin_port))},
                                   {.method = "POST", .path = "/", .body = std::string(32 << 20, 'x')});
        server.join();
        ::close(listener);
        REQUIRE(response.ok() == (status == 413));
        if (response.ok()) CHECK(response->status == 413);
    }
}
