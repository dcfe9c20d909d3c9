#include "ingest/xray/listener.h"

#include "base/json.h"
#include "ingest/xray/waiting.h"
#include "support/datagrams.h"
#include "support/http_fixture.h"
#include "support/recorded_spans.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;

namespace {

using Texts = std::vector<std::string>;

/// What X-Ray's SDK for Node sent; tests/clients/otel-traces/xray.mjs makes this trace.
std::string sent() {
    std::ifstream file("tests/fuzz/corpus/xray/segment", std::ios::binary);
    return {std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()};
}

std::string document(const std::string& members) {
    return "{\"format\":\"json\",\"version\":1}\n{\"trace_id\":\"1-581cf771-a006649127e371903a2de979\",\"start_time\":"
           "1000,"
           "\"end_time\":1000.5," +
           members + "}";
}

/// What comes in, and what became of it.
struct Joined {
    ManualClock clock{1'000};
    ingest::xray::WaitingParts parts{clock};
    std::deque<ingest::SpanBuilder> taken;

    /// How many spans are complete now.
    size_t take(const std::string& datagram) {
        CHECK(parts.take(datagram, taken.emplace_back()).ok());
        return taken.back().batch().spans.size();
    }
    size_t late(bool all = false) {
        parts.add_late(taken.emplace_back(), all);
        return taken.back().batch().spans.size();
    }
    /// Of the span at this place in the last batch.
    std::string service(size_t place) {
        const model::SpanBatch& batch = taken.back().batch();
        const auto attributes = batch.attributes_of(batch.resource_of(batch.spans[place]).attributes);
        return attributes.empty() ? "" : std::string(attributes[0].value.text);
    }
};

}  // namespace

TEST_CASE("a segment that X-Ray's SDK sends becomes a span for each of its parts") {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "xray_test", "AWS X-Ray", ""};
    tests::RecordedSpans recorded;
    const auto receiver = ingest::xray::open_daemon(clock, {.listen = "127.0.0.1:0"}, recorded.sink(), stats).value();
    const tests::DatagramSender sender(*receiver->address());
    CHECK(sender.send("hits:1|c"));
    CHECK(sender.send(sent()));
    receiver->start();
    CHECK(tests::eventually([&] { return stats.snapshot().records_total == 3; }));
    receiver->stop();
    CHECK(stats.snapshot().refused_total == 1);
    REQUIRE(recorded.batch.spans.size() == 3);
    const model::Span& root = recorded.batch.spans[0];
    const model::Span& query = recorded.batch.spans[1];
    CHECK(root.name == "shop");
    CHECK(root.kind == model::SpanKind::server);
    CHECK(root.trace_id[0] == 0x6b);
    CHECK(recorded.attributes(root.attributes) == Texts{"cart=7"});
    CHECK(recorded.attributes(recorded.batch.resource_of(query).attributes) ==
          Texts{"service.name=shop", "telemetry.sdk.name=X-Ray for Node.js", "telemetry.sdk.version=3.12.0"});
    CHECK(query.kind == model::SpanKind::client);
    CHECK(query.parent_id == root.span_id);
    CHECK(query.status == model::SpanStatus::error);
    CHECK(query.status_message == "no such table");
    CHECK(query.end_ns - query.start_ns == 16'000'000);
    CHECK(recorded.attributes(query.attributes) ==
          Texts{"peer.service=carts-db", "metadata.default.rows=[1,2]", "aws.xray.sql.database_version=3.45",
                "aws.xray.sql.preparation=statement", "db.connection_string=sqlite:carts", "db.user=ann",
                "aws.xray.fault=true"});
    REQUIRE(recorded.batch.events_of(query).size() == 1);
    CHECK(recorded.batch.events_of(query)[0].name == "exception");
}

TEST_CASE("parts that come before their segment get its service") {
    Joined j;
    CHECK(j.take(document(
              R"("id":"000000000000000c","parent_id":"000000000000000b","type":"subsegment","name":"c")")) == 0);
    CHECK(j.take(document(
              R"("id":"000000000000000b","parent_id":"000000000000000a","type":"subsegment","name":"b")")) == 0);
    CHECK(j.take(document(
              R"("id":"000000000000000d","parent_id":"0000000000000001","type":"subsegment","name":"d")")) == 0);
    CHECK(j.take(document(R"("id":"000000000000000a","name":"shop")")) == 3);
    CHECK(j.service(2) == "shop");
    CHECK(j.late() == 0);
    j.clock.advance_ms(ingest::xray::WaitingParts::WAIT_MS);
    CHECK(j.late() == 1);  // its segment never came
    CHECK(j.service(0).empty());
}

TEST_CASE("parts that come after their segment get its service at once") {
    const auto part = [](char id, char parent) {
        return document(
            fmt::format(R"("id":"{:0>16}","parent_id":"{:0>16}","type":"subsegment","name":"x")", id, parent));
    };
    Joined j;
    CHECK(j.take(document(R"("id":"000000000000000a","name":"shop")")) == 1);
    CHECK(j.take(part('c', 'b')) == 0);
    CHECK(j.take(part('b', 'a')) == 2);
    CHECK(j.service(1) == "shop");
    CHECK(j.take(part('d', 'c')) == 1);
    CHECK(j.service(0) == "shop");
    j.clock.advance_ms(ingest::xray::WaitingParts::WAIT_MS);
    CHECK(j.late() == 0);
    CHECK(j.take(part('e', 'a')) == 0);  // the segment is forgotten
}

TEST_CASE("a segment in progress is replaced by the whole one, or stored when none comes") {
    const std::string begun =
        "{\"format\":\"json\",\"version\":1}\n{\"trace_id\":\"1-581cf771-a006649127e371903a2de979\","
        "\"start_time\":1000,\"id\":\"000000000000000a\",\"name\":\"shop\",\"in_progress\":true}";
    Joined j;
    CHECK(j.take(begun) == 0);
    CHECK(j.take(document(R"("id":"000000000000000a","name":"shop")")) == 1);
    CHECK(j.late(true) == 0);
    CHECK(j.take(begun) == 0);
    CHECK(j.late(true) == 1);
    CHECK(j.service(0) == "shop");
    CHECK(j.taken.back().batch().spans[0].kind == model::SpanKind::unspecified);
}

TEST_CASE("what waits for its segment has a limit") {
    Joined j;
    const std::string filler(60'000, 'x');
    size_t stored = 0;
    for (int i = 0; i < 300; ++i)
        stored += j.take(document(fmt::format(
            R"("id":"{:016x}","parent_id":"0000000000000001","type":"subsegment","name":"{}")", i + 2, filler)));
    CHECK(stored > 0);
    CHECK(stored + j.late(true) == 300);
}

TEST_CASE("datagrams that are no segments are refused with the reason") {
    Joined j;
    ingest::SpanBuilder to;
    for (const std::string text :
         {"", "{}", "{\"format\":\"json\",\"version\":2}\n{}", "{\"format\":\"json\",\"version\":1}\n[]",
          "{\"format\":\"json\",\"version\":1}\n{\"trace_id\":\"1-2\"}"})
        CHECK_FALSE(j.parts.take(text, to).ok());
    CHECK(to.batch().spans.empty());
}

TEST_CASE("X-Ray's SDKs are told which share of requests to trace") {
    http::Router router;
    ingest::xray::register_sampling(router, 0.5);
    http::Request request;
    request.body = "{}";
    const auto rules = JsonView::parse(router.find("POST", "/GetSamplingRules").route->handler(request).body).value();
    CHECK(rules.get("SamplingRuleRecords").at(0).get("SamplingRule").double_or("FixedRate", 0) == 0.5);
    request.body = R"({"SamplingStatisticsDocuments":[{"RuleName":"Default","RequestCount":7}]})";
    const auto targets = JsonView::parse(router.find("POST", "/SamplingTargets").route->handler(request).body).value();
    CHECK(targets.get("SamplingTargetDocuments").at(0).string_or("RuleName", "") == "Default");
    request.body = "x";
    CHECK(router.find("POST", "/SamplingTargets").route->handler(request).status == 400);
}

TEST_CASE("only subsegments in the namespaces remote and aws are client spans") {
    for (const std::string space : {"remote", "aws", "local"}) {
        Joined joined;
        REQUIRE(joined.take(document(R"("id":"0000000000000001","name":"web","subsegments":[)"
                                     R"({"id":"0000000000000002","name":"a","start_time":1000,"end_time":1000.1,)"
                                     R"("namespace":")" +
                                     space + "\"}]")) == 2);
        CHECK(joined.taken.back().batch().spans[1].kind ==
              (space == "local" ? model::SpanKind::internal : model::SpanKind::client));
    }
}

TEST_CASE("the error for an invalid X-Ray trace ID does not quote it") {
    Joined joined;
    const Status taken = joined.parts.take(R"({"format":"json","version":1})"
                                           "\n"
                                           R"({"name":"a","trace_id":"ann@shop.example"})",
                                           joined.taken.emplace_back());
    REQUIRE_FALSE(taken.ok());
    CHECK(taken.error().message.starts_with("trace_id is not an X-Ray trace ID"));
    CHECK(taken.error().message.find("ann@") == std::string::npos);
}

TEST_CASE("a 4xx response is an error for an X-Ray subsegment, but not for a segment") {
    const std::pair<std::string_view, bool> cases[] = {
        {R"("error":true,"http":{"response":{"status":404}})", false},
        {R"("error":true,"http":{"response":{"status":"404"}})", false},
        {R"("error":true,"throttle":true,"http":{"response":{"status":429}})", false},
        {R"("fault":true,"http":{"response":{"status":404}})", true},
        {R"("fault":true,"http":{"response":{"status":500}})", true},
        {R"("error":true,"http":{"response":{"status":200}})", true},
        {R"("error":true)", true},
    };
    for (const auto& [outcome, segment_fails] : cases) {
        const std::string members =
            fmt::format(R"("id":"0000000000000001","name":"web",{0},"subsegments":[)"
                        R"({{"id":"0000000000000002","name":"a","namespace":"remote","start_time":1000,{0}}}])",
                        outcome);
        CAPTURE(members);
        Joined joined;
        REQUIRE(joined.take(document(members)) == 2);
        const model::SpanBatch& batch = joined.taken.back().batch();
        CHECK((batch.spans[0].status == model::SpanStatus::error) == segment_fails);
        CHECK(batch.spans[1].status == model::SpanStatus::error);
    }
}
