#include "kafka/server.h"

#include "support/http_fixture.h"
#include "support/kafka_broker.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <sys/socket.h>
#include <unistd.h>

using namespace belfry;
using namespace belfry::kafka;

namespace {

struct Listening {
    tests::KafkaBroker b;
    std::optional<Groups> groups;
    std::optional<Transactions> transactions;
    std::unique_ptr<Service> service;
    std::unique_ptr<Server> server;
    std::atomic<int32_t> leader{1};

    explicit Listening(uint32_t connections_max) {
        b.stop(true);
        b.config.listen = "127.0.0.1:0";
        b.config.connections_max = connections_max;
        b.start();
        const SignIn sign_in = [](auto, auto, const auto&) { return Rights{.reads = true}; };
        service.reset(
            new Service{*b.broker, groups.emplace(b.clock), transactions.emplace(*b.broker), sign_in, "cluster"});
        service->cluster = [this] {
            return Brokers{.nodes = {{.id = 1, .host = "this-node", .port = 1},
                                     {.id = 2, .host = "unreachable-node", .port = 2, .there = false}},
                           .leader = leader};
        };
        server = Server::open(*service).value();
    }
};

struct TestClient {
    const int socket = ::socket(AF_INET, SOCK_STREAM, 0);

    explicit TestClient(const Listening& at) {
        sockaddr_in to{};
        to.sin_family = AF_INET;
        to.sin_port = htons(static_cast<uint16_t>(at.server->address().port));
        to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        REQUIRE(::connect(socket, reinterpret_cast<const sockaddr*>(&to), sizeof to) == 0);
    }
    ~TestClient() { ::close(socket); }
    TestClient(const TestClient&) = delete;
    TestClient& operator=(const TestClient&) = delete;

    void send(int16_t key, int16_t version, const std::string& body) const {
        std::string request;
        ResponseWriter(request, false)
            .i32(static_cast<int32_t>(14 + body.size()))
            .i16(key)
            .i16(version)
            .i32(1)
            .text("test");
        request += body;
        (void)::send(socket, request.data(), request.size(), MSG_NOSIGNAL);
    }
    /// Empty if the connection is closed.
    [[nodiscard]] std::string metadata() const {
        constexpr int16_t METADATA = 3;
        send(METADATA, 1, std::string(4, '\0'));
        char size[4];
        if (::recv(socket, size, sizeof size, MSG_WAITALL) != 4) return "";
        std::string out(get_be32(size), '\0');
        (void)::recv(socket, out.data(), out.size(), MSG_WAITALL);
        return out;
    }
    [[nodiscard]] bool is_served() const { return !metadata().empty(); }
};

}  // namespace

TEST_CASE("a connection that has ended leaves its place to the next one") {
    const Listening at(1);
    for (int i = 0; i < 3; ++i)
        CHECK(tests::eventually(
            [&] { return TestClient(at).is_served(); }));  // the server sees the end of the one before
}

TEST_CASE("a client that disconnects during a fetch frees its connection") {
    Listening at(1);
    const TopicPtr topic = at.b.topic("a");
    constexpr int16_t FETCH = 1;
    std::string body;
    ResponseWriter fetch(body, false);
    fetch.i32(-1).i32(60'000).i32(1).i32(1'000).boolean(false);
    fetch.begin_list(1).text("a").begin_list(1).i32(0).i64(0).i32(1'000);
    {
        const TestClient client(at);
        REQUIRE(client.is_served());
        client.send(FETCH, 4, body);
    }
    CHECK(tests::eventually([&] { return TestClient(at).is_served(); }));
}

TEST_CASE("a node without a leader sends its clients to the other nodes") {
    Listening at(10);
    const TestClient client(at);
    CHECK(client.metadata().find("unreachable-node") == std::string::npos);

    at.leader = -1;
    at.server->tick();
    CHECK(client.metadata().find("unreachable-node") != std::string::npos);  // still served during an election

    at.b.clock.advance_ms(5'000);
    at.server->tick();
    CHECK_FALSE(client.is_served());
    CHECK_FALSE(TestClient(at).is_served());

    at.leader = 1;
    CHECK(TestClient(at).is_served());
}
