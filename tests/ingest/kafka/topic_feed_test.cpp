#include "ingest/kafka/topic_feed.h"

#include "support/kafka_broker.h"

#include <doctest/doctest.h>

using namespace belfry;
using belfry::ingest::kafka::TopicFeeds;

namespace {

struct Feeds {
    tests::KafkaBroker broker;
    std::vector<std::string> sent;
    int status = 204;

    void put(const std::string& topic, const std::vector<std::string>& values) {
        std::vector<kafka::BatchRecord> records;
        for (const std::string& value : values)
            records.push_back({.key = std::nullopt, .value = value, .headers = {}});
        const std::string batch = kafka::make_batch(records);
        kafka::Sent one = broker.topic(topic)->partitions[0]->append(batch, kafka::read_batch_header(batch), 1);
        one.wait();
        CHECK(one.fault == kafka::Fault::none);
    }
    bool take() {
        TopicFeeds feeds(
            *broker.broker, {{"lines", "influx", "default"}, {"spans", "otlp_traces", "default"}},
            [this](const http::Request& request) {
                sent.push_back(request.path + " " + std::string(request.header("content-type")) + " " + request.body);
                return http::Response{.status = status};
            });
        return feeds.take_once();
    }
};

}  // namespace

TEST_CASE("records of a topic are sent on once; what is busy gets them again, what refuses them does not") {
    Feeds f;
    CHECK_FALSE(f.take());
    f.put("lines", {"a b=1 5", "c d=2 6\n"});
    f.put("spans", {"{}", "\x0a{"});
    f.status = 503;
    CHECK_FALSE(f.take());
    f.sent.clear();
    f.status = 204;
    CHECK(f.take());
    CHECK(f.sent == std::vector<std::string>{"/api/v2/write application/x-protobuf a b=1 5\nc d=2 6\n",
                                             "/v1/traces application/json {}",
                                             "/v1/traces application/x-protobuf \x0a{"});
    CHECK_FALSE(f.take());
    f.broker.restart(false);
    f.put("lines", {"wrong"});
    f.sent.clear();
    f.status = 400;
    CHECK(f.take());
    CHECK_FALSE(f.take());
    CHECK(f.sent.size() == 1);
}

TEST_CASE("a backlog gives the same samples as single records, and each entry for a topic gets all of them") {
    Feeds f;
    std::vector<kafka::BatchRecord> records;
    for (const char* value : {"up 1 1000", "up 2 2000", "up 3 3\n# EOF", "up{a=\"b 1\"} 4", " up 5"})
        records.push_back(
            {.timestamp_ms = 100 + static_cast<int64_t>(records.size()), .key = {}, .value = value, .headers = {}});
    const std::string batch = kafka::make_batch(records);
    f.broker.topic("t")->partitions[0]->append(batch, kafka::read_batch_header(batch), 1).wait();
    TopicFeeds feeds(*f.broker.broker, {{"t", "prometheus", "default"}, {"t", "log_json", "default"}},
                     [&](const http::Request& request) {
                         f.sent.push_back(request.query.get("timestamp").value_or("-") + " " + request.body);
                         return http::Response{.status = 204};
                     });
    CHECK(feeds.take_once());
    REQUIRE(f.sent.size() == 5);
    CHECK(f.sent.back().starts_with("- up 1 1000\nup 2"));
    f.sent.pop_back();
    CHECK(f.sent == std::vector<std::string>{"- up 1 1000\nup 2 2000\n", "102 up 3 3\n# EOF\n", "103 up{a=\"b 1\"} 4\n",
                                             "104  up 5\n"});
}

TEST_CASE("a record that is ahead of the server's clock waits only until a later one is accepted") {
    Feeds f;
    TopicFeeds feeds(*f.broker.broker, {{"t", "prometheus", "default"}}, [&](const http::Request& request) {
        if (request.body.starts_with("future"))
            return http::error_response(503, "unavailable", "the server's clock appears to be 86400 s behind");
        f.sent.push_back(request.body);
        return http::empty_response();
    });
    f.put("t", {"future 1 99999999999"});
    CHECK_FALSE(feeds.take_once());
    f.put("t", {"good 1"});
    CHECK(feeds.take_once());
    CHECK_FALSE(feeds.take_once());
    CHECK(f.sent == std::vector<std::string>{"good 1\n"});
}
