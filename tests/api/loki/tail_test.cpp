#include "api/loki/loki_api.h"
#include "api/loki/tails.h"
#include "base/json.h"
#include "query/logql/parser.h"
#include "query/workers.h"
#include "support/memory_logs.h"
#include "support/web_socket_client.h"

#include <doctest/doctest.h>

#include <future>

namespace belfry::loki {
namespace {

constexpr int64_t SECOND_NS = 1'000'000'000;

std::shared_ptr<const model::LogLines> lines(const std::vector<test::NewLine>& all) {
    auto out = std::make_shared<model::LogLines>();
    out->tenant = "default";
    for (const test::NewLine& line : all) {
        out->streams.push_back(
            {out->texts.emplace_back(line.stream.bytes()), static_cast<uint32_t>(out->lines.size()), 1});
        out->lines.push_back({.time_ns = line.time_ns, .text = out->texts.emplace_back(line.text)});
    }
    return out;
}

struct Fixture {
    tests::HttpFixture server;
    test::MemoryLogs logs;
    Clock& clock = system_clock();
    query::Workers workers{0};
    Tails tails{clock};

    Fixture() {
        api::add_loki_routes(server.router, {logs, clock, workers, {}, &tails});
        server.start();
    }
    ~Fixture() { server.stop(); }

    static std::string texts(const JsonView& message) {
        std::string out;
        const JsonView streams = message.get("streams");
        for (size_t i = 0; i < streams.size(); ++i)
            for (size_t k = 0; k < streams.at(i).get("values").size(); ++k)
                out += *streams.at(i).get("values").at(k).at(1).as_string() + " ";
        return out;
    }
};

}  // namespace

TEST_CASE("who follows logs gets the newest lines there are and then each new one that the query finds") {
    Fixture f;
    const int64_t now_ns = f.clock.now_ns();
    for (int i = 5; i > 0; --i)
        f.logs.add({.stream = {{"app", "a"}}, .time_ns = now_ns - i * SECOND_NS, .text = fmt::format("old{}", i)});
    tests::SocketClient client(f.server, "/loki/api/v1/tail?limit=2&query=%7Bapp%3D%22a%22%7D%7C~%22old%7Cnew%22");
    REQUIRE(client.accepted());
    const auto next = [&] { return JsonView::parse(client.next().value().bytes).value(); };
    CHECK(Fixture::texts(next()) == "old2 old1 ");
    f.tails.put(lines({{{{"app", "a"}}, now_ns - SECOND_NS, "old1"},  // is among the earlier ones
                       {{{"app", "b"}}, now_ns, "new of another"},
                       {{{"app", "a"}}, now_ns, "no match"},
                       {{{"app", "a"}}, now_ns + 2, "new2"},
                       {{{"app", "a"}}, now_ns + 1, "new1"}}));
    const JsonView message = next();
    CHECK(Fixture::texts(message) == "new1 new2 ");
    CHECK(message.get("streams").at(0).get("stream").dump() == R"({"app":"a"})");
    CHECK_FALSE(message.has("dropped_entries"));
}

TEST_CASE("lines that cannot wait for a slow client are told to be missing") {
    const auto socket = std::make_shared<http::WebSocket>(http::WebSocket::Options{.unsent_bytes_max = 1'000});
    const auto tail = Tail::make({.tenant = "default", .query = logql::parse(R"({app="a"})").value()}, socket).value();
    tail->begin({});
    tail->take(*lines({{{{"app", "a"}}, 5, std::string(2'000, 'x')}}), 10);
    tail->send(10);
    tail->take(*lines({{{{"app", "a"}}, 6, "short"}}), 20);
    tail->send(20);
    bool closes = false;
    std::string frames = socket->take(&closes);
    const auto frame = tests::take_server_frame(frames);
    REQUIRE(frame.has_value());
    CHECK(frame->bytes == R"({"streams":[{"stream":{"app":"a"},"values":[["6","short"]]}],)"
                          R"("dropped_entries":[{"labels":{"app":"a"},"timestamp":"5"}]})");
    CHECK(frames.empty());
}

TEST_CASE("the lines that wait for the live tail are limited by size, and clients are told of the gap") {
    struct StalledClock : ManualClock {
        StalledClock() : ManualClock(0) {}
        int64_t monotonic_ns() const override {
            resumed.wait();
            return 0;
        }
        std::promise<void> resume;
        std::shared_future<void> resumed = resume.get_future().share();
    } clock;
    const auto socket = std::make_shared<http::WebSocket>();
    const auto tail = Tail::make({.tenant = "default", .query = logql::parse(R"({app="b"})").value()}, socket).value();
    tail->begin({});
    Tails tails(clock);
    CHECK(tails.add(tail).ok());
    const std::string half(Tails::QUEUED_BYTES_MAX / 2, 'x');
    const auto queued = lines({{{{"app", "a"}}, 1, half}});
    const auto dropped = lines({{{{"app", "a"}}, 2, half}});
    for (const auto& batch : {queued, dropped, lines({{{{"app", "b"}}, 3, "small"}})})
        tails.put(batch);
    CHECK(queued.use_count() == 2);
    CHECK(dropped.use_count() == 1);
    clock.resume.set_value();
    std::string frames;
    for (bool closes = false; frames.empty(); frames = socket->take(&closes))
        std::this_thread::yield();
    CHECK(tests::take_server_frame(frames)->bytes == R"({"streams":[{"stream":{"app":"b"},"values":[["3","small"]]}],)"
                                                     R"("dropped_entries":[{"labels":{},"timestamp":"2"}]})");
}

TEST_CASE("with a delay lines of several senders come in the order of their times") {
    const auto socket = std::make_shared<http::WebSocket>();
    const auto tail =
        Tail::make({.tenant = "default", .query = logql::parse("{}").value(), .delay_ms = 1'000}, socket).value();
    tail->begin({});
    tail->take(*lines({{{{"app", "a"}}, 7, "second"}}), 0);
    tail->take(*lines({{{{"app", "a"}}, 6, "first"}}), 500);
    bool closes = false;
    tail->send(900);
    CHECK(socket->take(&closes).empty());
    tail->send(1'500);
    std::string frames = socket->take(&closes);
    CHECK(tests::take_server_frame(frames)->bytes ==
          R"({"streams":[{"stream":{"app":"a"},"values":[["6","first"],["7","second"]]}]})");
}

TEST_CASE("what cannot be followed is refused before a socket is made") {
    Fixture f;
    const auto status = [&](const std::string& query) {
        return f.server.client().ask(tests::handshake("/loki/api/v1/tail?" + query), true).status;
    };
    CHECK(status("query=rate(%7Ba%3D%22b%22%7D%5B5m%5D)") == 400);
    CHECK(status("query=%7Ba%3D") == 400);
    CHECK(status("query=%7Ba%3D%22b%22%7D&delay_for=6") == 400);
    CHECK(f.server.get("/loki/api/v1/tail?query=%7Ba%3D%22b%22%7D").status == 426);
}

}  // namespace belfry::loki
