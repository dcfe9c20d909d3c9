#include "http/web_socket.h"

#include "support/web_socket_client.h"

#include <doctest/doctest.h>

namespace belfry::http {
namespace {

using tests::client_frame;
using tests::HttpFixture;
using Kind = SocketMessage::Kind;

constexpr uint8_t TEXT = 0x81;
constexpr uint8_t CLOSE = 0x88;

/// What is read, or why not; however the bytes are cut.
std::string read(std::string_view bytes, size_t piece = SIZE_MAX, size_t most = 1'000) {
    SocketReader reader(most);
    std::vector<SocketMessage> messages;
    std::string out;
    for (; !bytes.empty(); bytes.remove_prefix(std::min(piece, bytes.size())))
        if (const auto fault = reader.read(bytes.substr(0, piece), messages))
            return fmt::format("{} {}", static_cast<int>(fault->end), fault->reason);
    for (const SocketMessage& m : messages)
        out += fmt::format("{}{}:{}", out.empty() ? "" : " ", static_cast<int>(m.kind), m.bytes);
    return out;
}

}  // namespace

TEST_CASE("messages are put together from frames, with control frames between them, whatever their pieces") {
    const std::string bytes = client_frame(0x01, "bells ") + client_frame(0x89, "?") + client_frame(0x80, "ring") +
                              client_frame(0x82, std::string(300, 'x')) + client_frame(TEXT, "");
    for (const size_t piece : {1UL, 2UL, 7UL, SIZE_MAX})
        CHECK(read(bytes, piece) == "9:? 1:bells ring 2:" + std::string(300, 'x') + " 1:");
}

TEST_CASE("frames that the protocol does not have end the socket with the right code") {
    CHECK(read(std::string("\x81\x01x", 3)) == "1002 client frames must be masked");
    CHECK(read(client_frame(0xc1, "x")).starts_with("1002 frame uses an extension"));
    CHECK(read(client_frame(0x83, "x")) == "1002 unknown frame opcode");
    CHECK(read(client_frame(0x8b, "x")) == "1002 unknown frame opcode");
    CHECK(read(client_frame(0x80, "x")) == "1002 frames of two messages are interleaved");
    CHECK(read(client_frame(0x01, "x") + client_frame(TEXT, "y")) == "1002 frames of two messages are interleaved");
    CHECK(read(client_frame(0x09, "x")).starts_with("1002 a control frame"));
    CHECK(read(client_frame(0x89, std::string(126, 'x'))).starts_with("1002 a control frame"));
    CHECK(read(std::string("\x81\xfe\x00\x05", 4) + "maskhello").starts_with("1002 frame length"));
    CHECK(read(client_frame(TEXT, "\xff")) == "1007 a text message is not UTF-8");
    CHECK(read(client_frame(TEXT, "0123456789"), SIZE_MAX, 9).starts_with("1009"));
    CHECK(read(client_frame(0x01, "01234") + client_frame(0x80, "56789"), SIZE_MAX, 9).starts_with("1009"));
    CHECK(read(client_frame(CLOSE, "x")).starts_with("1002"));
    CHECK(read(client_frame(CLOSE, std::string("\x03\xed", 2))).starts_with("1002"));  // 1005 is never sent
    CHECK(read(client_frame(CLOSE, std::string("\x03\xe8"
                                               "bye"))) == "8:bye");
}

TEST_CASE("a request becomes a socket that says and hears messages until one side closes it") {
    HttpFixture f;
    std::mutex mutex;
    std::vector<std::string> heard;
    const auto socket = std::make_shared<WebSocket>(WebSocket::Options{.on_message = [&](const SocketMessage& message) {
        const std::lock_guard lock(mutex);
        heard.push_back(message.bytes);
    }});
    f.router.add("GET", "/live", Access::read, [&](const Request& r) { return accept_web_socket(r, socket); });
    f.start();
    CHECK(socket->send("early"));
    tests::RawClient client = f.client();
    const auto answer = client.ask(tests::handshake("/live"), true);
    REQUIRE(answer.status == 101);
    CHECK(answer.headers.at("sec-websocket-accept") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");  // the example of RFC 6455
    CHECK(socket->send(std::string(70'000, 'x')));
    CHECK(client.send(client_frame(TEXT, "hello") + client_frame(0x89, "are you there")));
    CHECK(tests::eventually([&] {
        const std::lock_guard lock(mutex);
        return heard == std::vector<std::string>{"hello"};
    }));
    CHECK(client.send(client_frame(CLOSE, std::string("\x03\xe8", 2))));
    std::string bytes;
    CHECK(client.closed_by_peer(&bytes));
    std::multiset<std::string> said;
    while (const auto frame = tests::take_server_frame(bytes))
        said.insert(fmt::format("{}:{}", static_cast<int>(frame->kind), frame->bytes.substr(0, 13)));
    CHECK(said == std::multiset<std::string>{"1:early", "1:" + std::string(13, 'x'), "10:are you there",
                                             "8:" + std::string("\x03\xe8", 2)});
    CHECK(tests::eventually([&] { return !socket->open(); }));
    CHECK_FALSE(socket->send("late"));
}

TEST_CASE("a socket is refused to pages of other sites and to requests that do not ask for one") {
    HttpFixture f;
    const auto socket = std::make_shared<WebSocket>();
    f.router.add("GET", "/live", Access::read, [&](const Request& r) { return accept_web_socket(r, socket); });
    f.start();
    CHECK(f.client().ask(tests::handshake("/live", "Origin: http://evil.example\r\n")).status == 403);
    CHECK(f.get("/live").status == 426);
    CHECK(f.get("/live", "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 8\r\n").status == 426);
    CHECK(f.client().ask(tests::handshake("/live", "Sec-WebSocket-Key: again\r\n")).status == 400);
    CHECK(socket->open());  // nobody has had it yet
}

TEST_CASE("a client that does not read loses messages, and one that leaves ends the socket") {
    HttpFixture f;
    const auto socket = std::make_shared<WebSocket>(WebSocket::Options{.unsent_bytes_max = 100'000});
    f.router.add("GET", "/live", Access::read, [&](const Request& r) { return accept_web_socket(r, socket); });
    f.start();
    {
        tests::RawClient client(f.port(), 4096);
        CHECK(client.ask(tests::handshake("/live"), true).status == 101);
        const std::string text(50'000, 'x');
        CHECK(tests::eventually([&] { return !socket->send(text); }));
        CHECK(socket->open());
    }
    CHECK(tests::eventually([&] { return !socket->open(); }));
}

TEST_CASE("a stop ends sockets at once") {
    HttpFixture f;
    const auto socket = std::make_shared<WebSocket>();
    f.router.add("GET", "/live", Access::read, [&](const Request& r) { return accept_web_socket(r, socket); });
    f.start();
    tests::RawClient client = f.client();
    CHECK(client.ask(tests::handshake("/live"), true).status == 101);
    f.stop();
    std::string bytes;
    CHECK(client.closed_by_peer(&bytes));
    const auto last = tests::take_server_frame(bytes);
    REQUIRE(last.has_value());
    CHECK(last->kind == Kind::close);
    CHECK(last->bytes.substr(0, 2) == std::string("\x03\xe9", 2));
    CHECK_FALSE(socket->open());
}

}  // namespace belfry::http
