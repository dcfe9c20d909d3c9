#include "ingest/loki/listener.h"

#include "codec/compress.h"
#include "codec/protobuf.h"
#include "support/recorded_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "loki_test", "Loki", ""};
    tests::RecordedLines recorded;
    http::Router router;
    Fixture() { ingest::loki::register_routes(router, recorded, stats, {}); }
    http::Response post(std::string body, const std::string& type = "application/json") {
        http::Request request;
        request.headers["content-type"] = type;
        request.body = std::move(body);
        return router.find("POST", "/loki/api/v1/push").route->handler(request);
    }
};

}  // namespace

TEST_CASE("lines of Loki's JSON keep their metadata, whatever its values are") {
    Fixture f;
    const std::string body =
        R"({"streams":[{"stream":{"app":"shop"},"values":[["1795348800000000005","no stock",{"items":3,"user":"a"}]]}]})";
    for (const char* type : {"application/json", "application/x-www-form-urlencoded"})
        CHECK(f.post(body, type).status == 204);
    REQUIRE(f.recorded.lines.size() == 2);
    CHECK(f.recorded.lines[1].time_ns == 1'795'348'800'000'000'005);
    CHECK(f.recorded.lines[1].labels.at("items") == "3");
    CHECK(f.recorded.lines[1].labels.at("user") == "a");
}

TEST_CASE("a protobuf timestamp that overflows nanoseconds becomes the time of arrival") {
    const auto field = [](uint32_t number, std::string_view bytes) {
        std::string out;
        codec::ProtoWriter(out).bytes(number, bytes);
        return out;
    };
    std::string timestamp;
    codec::ProtoWriter(timestamp).int64(1, 1'795'348'800'000);
    const std::string push = field(1, field(1, R"({app="shop"})") + field(2, field(1, timestamp) + field(2, "a")));
    Fixture f;
    CHECK(f.post(codec::compress(codec::Coding::snappy, push), "application/x-protobuf").status == 204);
    REQUIRE(f.recorded.lines.size() == 1);
    CHECK(f.recorded.lines[0].time_ns == f.recorded.now_ns);
}

TEST_CASE("a level that comes with a line is one of six words") {
    Fixture f;
    CHECK(f.post(R"({"streams":[{"stream":{},"values":[["0","a",{"detected_level":"CRITICAL"}],)"
                 R"(["0","b error",{"detected_level":"unknown"}],["0","c",{"detected_level":"unknown"}]]}]})")
              .status == 204);
    REQUIRE(f.recorded.lines.size() == 3);
    CHECK(f.recorded.lines[0].labels.at("detected_level") == "fatal");
    CHECK(f.recorded.lines[1].labels.at("detected_level") == "error");
    CHECK(f.recorded.lines[2].labels.empty());
}

TEST_CASE("lines are taken as clients wrote them before Loki 1.0") {
    Fixture f;
    CHECK(f.post(R"({"streams":[{"labels":"{app=\"shop\"}","entries":[{"ts":"2026-11-22T12:00:00Z","line":"a"}]}]})")
              .status == 204);
    REQUIRE(f.recorded.lines.size() == 1);
    CHECK(f.recorded.lines[0].stream == R"({app="shop",service_name="shop"})");
    CHECK(f.recorded.lines[0].time_ns == 1'795'348'800'000'000'000);
    CHECK(f.post(R"({"streams":[{"labels":"{app=\"shop\"}","entries":[{"ts":"soon"}]}]})").status == 400);
}

TEST_CASE("timestamps in seconds, milliseconds and microseconds are recognized") {
    for (const std::string number : {"1795348799", "1795348799000", "1795348799000000"})
        for (const std::string& time : {number, '"' + number + '"'}) {
            Fixture f;
            CHECK(f.post(R"({"streams":[{"stream":{"app":"shop"},"values":[[)" + time + R"(,"a"]]}]})").status == 204);
            REQUIRE(f.recorded.lines.size() == 1);
            CHECK(f.recorded.lines[0].time_ns == 1'795'348'799'000'000'000);
        }
}

TEST_CASE("a timestamp that is too old in any unit is rejected with its date") {
    Fixture f;
    f.recorded.oldest_ns = f.recorded.now_ns - 1'000'000'000;
    const http::Response answer = f.post(R"({"streams":[{"stream":{"app":"shop"},"values":[["1795348","a"]]}]})");
    CHECK(answer.status == 400);
    CHECK(answer.body.find("timestamp 1970-01-01 is older than server.retention") != std::string::npos);
}

TEST_CASE("values that JSON forbids are repaired in a Loki push") {
    const std::pair<std::string, std::string> cases[] = {
        {"\"caf\xe9\"", "caf\ufffd"},
        {R"("a \ud83c b \udf89 \ud83c\udf89")", "a \ufffd b \ufffd \U0001f389"},
        {"\"a\tb\x1b\"", "a\tb\x1b"},
        {R"("C:\users\q \"\\")", R"(C:\users\q "\)"},
        {"NaN", "NaN"},
        {"1e999", "1e999"},
        {"42", "42"},
    };
    for (const auto& one : cases) {
        const std::string& sent = one.first;
        const std::string& stored = one.second;
        CAPTURE(sent);
        Fixture f;
        CHECK(f.post(R"({"streams":[{"stream":{"pid":7},"values":[[1.7953488e18,)" + sent + R"(],["soon","b"]]}]})")
                  .status == 204);
        REQUIRE(f.recorded.lines.size() == 2);
        CHECK(f.recorded.lines[0].text == stored);
        CHECK(f.recorded.lines[0].stream.starts_with(R"({pid="7")"));
        CHECK(f.recorded.lines[0].time_ns == f.recorded.now_ns);
        CHECK(f.recorded.lines[1].labels.at("timestamp") == "soon");
    }
}

TEST_CASE("a malformed stream or entry of a Loki push costs only itself") {
    Fixture f;
    const http::Response answer =
        f.post(R"({"streams":[{"labels":"{a","entries":[]},5,{"stream":{},"values":[["0"],["0","a"]]}]})");
    CHECK(answer.status == 400);
    CHECK(answer.body.ends_with("; 1 other lines were stored"));
    CHECK(f.recorded.lines.size() == 1);
}
