#include "http/live_body.h"

#include "support/h2_client.h"
#include "support/http_fixture.h"

#include <doctest/doctest.h>

namespace belfry::http {
namespace {

using tests::eventually;

constexpr std::string_view GET_LIVE = "GET /live HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ann\r\n\r\n";

/// Serves bodies that stay idle until `ends` is set.
struct LiveServer {
    std::atomic<bool> ends = false;
    std::atomic<int> polls = 0;
    std::shared_ptr<int> held = std::make_shared<int>();  // each open body has a copy
    tests::HttpFixture http;

    LiveServer() {
        http.config.workers = 1;
        http.authenticator.keys["ann"] = {.role = Role::read, .user = "ann"};
        http.router.add("GET", "/short", Access::read, [](const Request&) { return json_response("short"); });
        http.router.add("GET", "/live", Access::read, [this](const Request&) {
            Response out = json_response("first,");
            const auto poll = [this, copy = held](std::string& part) {
                ++polls;
                if (!ends) return true;
                part += "last";
                return false;
            };
            out.more = LiveBody{.poll = poll,
                                .abort = [](const Error& reason, std::string& part) { part += reason.message; },
                                .idle_ms = 1};
            return out;
        });
        http.start();
    }
    [[nodiscard]] bool has_open(long count) const {
        return eventually([&] { return held.use_count() == count + 1; });
    }
};

TEST_CASE("idle live bodies hold no worker") {
    LiveServer server;
    std::vector<tests::RawClient> clients;
    for (int i = 0; i < 4; ++i)
        REQUIRE(clients.emplace_back(server.http.port()).send(GET_LIVE));
    REQUIRE(server.has_open(4));
    CHECK(server.http.get("/short").body == "short");
    server.ends = true;
    for (tests::RawClient& client : clients)
        CHECK(client.receive().body == "first,last");
    CHECK(server.has_open(0));
}

TEST_CASE("a live body is released when its HTTP/1 client disconnects") {
    LiveServer server;
    {
        tests::RawClient client = server.http.client();
        REQUIRE(client.send(GET_LIVE));
        REQUIRE(eventually([&] { return server.polls > 2; }));
    }
    CHECK(server.has_open(0));
}

TEST_CASE("a live body is released when its HTTP/2 stream is reset, and another one completes") {
    LiveServer server;
    tests::H2Client client(server.http.port());
    const int32_t canceled = client.begin("GET", "/live");
    const int32_t kept = client.begin("GET", "/live");
    client.flush();
    REQUIRE(server.has_open(2));
    REQUIRE(eventually([&] { return server.polls > 4; }));
    client.reset(canceled);
    client.flush();
    CHECK(server.has_open(1));
    server.ends = true;
    CHECK(client.wait(kept).body == "first,last");
}

TEST_CASE("a shutdown ends a live body with the reason") {
    LiveServer server;
    tests::RawClient client = server.http.client();
    REQUIRE(client.send(GET_LIVE));
    REQUIRE(eventually([&] { return server.polls > 0; }));
    server.http.stop();
    CHECK(client.receive().body == "first,the server is shutting down");
}

}  // namespace
}  // namespace belfry::http
