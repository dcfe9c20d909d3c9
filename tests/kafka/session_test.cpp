// One connection, with a client that sends what real ones do not.
#include "kafka/session.h"

#include "support/heap_bytes.h"
#include "support/http_fixture.h"
#include "support/kafka_broker.h"

#include <doctest/doctest.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

using namespace belfry;
using namespace belfry::kafka;

namespace {

constexpr uint64_t MEMORY_BYTES = 1 << 20;

struct Connection {
    tests::KafkaBroker b;
    Groups groups{b.clock};
    Transactions transactions{*b.broker};
    Service service{*b.broker, groups, transactions, [](auto, auto, const auto&) { return Rights(); }, "cluster"};
    RequestMemory memory{MEMORY_BYTES};
    int client = -1;
    int server = -1;
    std::thread thread;

    explicit Connection(const Rights& rights = {.reads = true, .writes = true}) {
        int pair[2] = {-1, -1};
        REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, pair) == 0);
        client = pair[0];
        server = pair[1];
        thread = std::thread([this, rights] {
            Session(service, memory, server, {.rights = rights, .peer = {}, .local = {}}).run();
            ::shutdown(server, SHUT_RDWR);
        });
    }
    ~Connection() {
        ::shutdown(client, SHUT_RDWR);
        thread.join();
        ::close(client);
        ::close(server);
    }
    Connection(const Connection&) = delete;
    Connection& operator=(const Connection&) = delete;

    /// How many of these the server has room for at the moment.
    [[nodiscard]] size_t send(std::string_view bytes) const {
        constexpr int PATIENCE_MS = 100;
        const size_t all = bytes.size();
        pollfd one{client, POLLOUT, 0};
        while (!bytes.empty() && ::poll(&one, 1, PATIENCE_MS) > 0) {
            const ssize_t sent = ::send(client, bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
            if (sent > 0) bytes.remove_prefix(static_cast<size_t>(sent));
        }
        return all - bytes.size();
    }
    /// The server has closed it, and said nothing before.
    [[nodiscard]] bool ends() const {
        constexpr int PATIENCE_MS = 5'000;
        char byte = 0;
        pollfd one{client, POLLIN, 0};
        return ::poll(&one, 1, PATIENCE_MS) > 0 && ::recv(client, &byte, 1, 0) == 0;
    }
};

/// Wants no answer.
std::string produce(std::string_view topic) {
    std::string body;
    ResponseWriter to(body, false);
    to.i16(PRODUCE).i16(7).i32(1).text("test").text_or_null(std::nullopt).i16(0).i32(1'000);
    to.begin_list(1).text(topic).begin_list(1).i32(0).bytes(tests::batch_of(-1, -1, -1, 1).bytes);
    std::string out;
    put_be32(out, static_cast<uint32_t>(body.size()));
    return out + body;
}

}  // namespace

// It would write to a node that does not lead any more for ever.
TEST_CASE("who wants no answers learns from the end of the connection that his records were refused") {
    Connection c;
    const TopicPtr topic = c.b.topic("a");
    const std::string good = produce("a");
    CHECK(c.send(good) == good.size());
    CHECK(tests::eventually([&] { return topic->partitions[0]->end() == 1; }));
    (void)c.send(produce("none"));
    CHECK(c.ends());
}

TEST_CASE("a request is read when there is memory for it, whatever its length says") {
    Connection c;
    std::string large;
    put_be32(large, 4 * MEMORY_BYTES);
    large.resize(4 * MEMORY_BYTES);
    const RequestMemory::Hold others(c.memory, MEMORY_BYTES);
    CHECK(c.send(large) < large.size());
}

TEST_CASE("who has not signed in sends small requests only") {
    Connection c(Rights{});
    std::string length;
    put_be32(length, MEMORY_BYTES);
    (void)c.send(length);
    CHECK(c.ends());
}

TEST_CASE("an idle connection frees the buffer of a large response") {
    constexpr int16_t FETCH_KEY = 1;
    constexpr size_t BYTES = 8 << 20;
    Connection c;
    c.b.fill("a", BYTES);
    std::string body;
    ResponseWriter to(body, false);
    to.i16(FETCH_KEY).i16(4).i32(1).text("test").i32(-1).i32(0).i32(1).i32(INT32_MAX).i8(0);
    to.begin_list(1).text("a").begin_list(1).i32(0).i64(0).i32(INT32_MAX);
    std::string request;
    put_be32(request, static_cast<uint32_t>(body.size()));
    std::string response(BYTES, '\0');
    const uint64_t before = tests::heap_bytes();
    (void)c.send(request + body);
    REQUIRE(::recv(c.client, response.data(), 4, MSG_WAITALL) == 4);
    const size_t size = get_be32(response.data());
    REQUIRE(size > BYTES);
    REQUIRE(::recv(c.client, response.data(), size - BYTES, MSG_WAITALL) > 0);
    REQUIRE(::recv(c.client, response.data(), BYTES, MSG_WAITALL) > 0);
    CHECK(tests::eventually([&] { return tests::heap_bytes() < before + BYTES / 2; }));
}
