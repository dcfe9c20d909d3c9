#include "ingest/datadog/listener.h"

#include "base/json.h"
#include "support/recorded_spans.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;
using std::string_literals::operator""s;  // NOLINT(misc-unused-using-decls): it does not see literals

namespace {

using Texts = std::vector<std::string>;

/// What Datadog's tracer for Node sent; tests/clients/otel-traces/datadog.mjs makes this trace.
std::string sent_as(const std::string& form) {
    std::ifstream file("tests/fuzz/corpus/datadog/" + form, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()).substr(1);
}

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "datadog_test", "Datadog", ""};
    tests::RecordedSpans recorded;
    http::Router router;
    Fixture() { ingest::datadog::register_routes(router, recorded.sink(), stats); }
    http::Response put(const std::string& path, std::string body, const std::string& type = "application/msgpack") {
        http::Request request;
        request.headers = {{"content-type", type}, {"datadog-meta-lang", "nodejs"}};
        request.body = std::move(body);
        return router.find("PUT", path).route->handler(request);
    }
    [[nodiscard]] const model::Span& span(std::string_view name) const {
        for (const model::Span& one : recorded.batch.spans)
            if (one.name == name) return one;
        FAIL("no span " << name);
        return recorded.batch.spans[0];
    }
};

/// [["", "a"], [[[service, name, resource, trace, span, parent, start, duration, error, meta, metrics, type]]]]
std::string row(const std::string& service, const std::string& meta = "\x80") {
    return "\x92\x92\xa0\xa1"
           "a\x91\x91\x9c" +
           service + "\x01\x01\x01\x02\x00\x05\x01\x00"s + meta + "\x80\x00"s;
}

}  // namespace

TEST_CASE("what Datadog's tracer sends is stored, in versions 0.4 and 0.5") {
    for (const auto& version : {std::pair("/v0.4/traces", "maps"), std::pair("/v0.5/traces", "rows")}) {
        const std::string path = version.first;
        CAPTURE(path);
        Fixture f;
        const http::Response answer = f.put(path, sent_as(version.second));
        CHECK(answer.status == 200);
        CHECK(answer.body == R"({"rate_by_service":{"service:,env:":1}})");
        REQUIRE(f.recorded.batch.spans.size() == 3);
        const model::Span& root = f.span("GET /cart");
        CHECK(root.kind == model::SpanKind::server);
        CHECK(root.flags == 1);
        const model::Span& query = f.span("sqlite.query");
        CHECK(query.trace_id == root.trace_id);
        CHECK(root.trace_id[0] == 0x6b);  // of _dd.p.tid, which the root alone has
        CHECK(query.parent_id == root.span_id);
        CHECK(query.status == model::SpanStatus::error);
        CHECK(query.status_message == "no such table");
        Texts tags = f.recorded.attributes(query.attributes);
        REQUIRE(tags.size() == 7);
        CHECK(tags.back().starts_with("process.pid="));
        tags.pop_back();
        CHECK(tags == Texts{"db.query.text=SELECT * FROM carts WHERE id = 7", "span.type=sql", "db.type=sqlite",
                            "error.type=RangeError", "rows=7", "share=0.5"});
        const auto events = f.recorded.batch.events_of(query);
        REQUIRE(events.size() == 2);
        CHECK(events[0].name == "retry");
        CHECK(f.recorded.attributes(events[0].attributes) == Texts{"attempt=2"});
        CHECK(events[1].name == "exception");
        const auto links = f.recorded.batch.links_of(f.span("render"));
        REQUIRE(links.size() == 1);
        CHECK(links[0].span_id == query.span_id);
        CHECK(f.recorded.attributes(links[0].attributes) == Texts{"why=it"});
        const Texts resource = f.recorded.attributes(f.recorded.batch.resource_of(root).attributes);
        CHECK(resource[0] == "service.name=shop");
        CHECK(resource[1] == "service.version=1.2");
        CHECK(std::find(resource.begin(), resource.end(), "deployment.environment.name=test") != resource.end());
    }
}

TEST_CASE("Datadog's traces may be JSON, with ids of all 64 bits") {
    Fixture f;
    CHECK(f.put("/v0.3/traces", sent_as("json"), "application/json").body == "OK\n");
    REQUIRE(f.recorded.batch.spans.size() == 1);
    const model::Span& span = f.recorded.batch.spans[0];
    CHECK(std::count(span.trace_id.begin(), span.trace_id.end(), 0xff) == 8);
    CHECK(f.recorded.attributes(span.attributes) ==
          Texts{"operation.name=web.request", "span.type=web", "cart=7", "share=0.5"});
}

TEST_CASE("a call of Datadog's is named by its method, for its path may hold values") {
    Fixture f;
    const std::string calls = R"([[{"name":"requests.request","resource":"GET /cart/7","type":"http"}]])";
    CHECK(f.put("/v0.4/traces", calls, "application/json").status == 200);
    const model::Span& span = f.recorded.batch.spans.at(0);
    CHECK(span.name == "GET");
    CHECK(span.kind == model::SpanKind::client);
    CHECK(f.recorded.attributes(span.attributes) ==
          Texts{"operation.name=requests.request", "resource.name=GET /cart/7", "span.type=http"});
}

TEST_CASE("events and links may be fields of their own in version 0.4") {
    // [[{"span_events": [{"name": "e", "attributes": {"k": {"type": 4, "array_value": {"values": [{"int_value": 5}]}}}}],
    //    "span_links": [{"trace_id": 1, "trace_id_high": 2, "span_id": 3}]}]]
    const std::string body =
        "\x91\x91\x82\xab"
        "span_events\x91\x82\xa4"
        "name\xa1"
        "e\xaa"
        "attributes\x81\xa1k\x82\xa4type\x04\xab"
        "array_value\x81\xa6values\x91\x81\xa9int_value\x05\xaa"
        "span_links\x91\x83\xa8trace_id\x01\xad"
        "trace_id_high\x02\xa7span_id\x03";
    Fixture f;
    CHECK(f.put("/v0.4/traces", body).status == 200);
    REQUIRE(f.recorded.batch.spans.size() == 1);
    const auto events = f.recorded.batch.events_of(f.recorded.batch.spans[0]);
    REQUIRE(events.size() == 1);
    CHECK(f.recorded.attributes(events[0].attributes) == Texts{"k=[5]"});
    const auto links = f.recorded.batch.links_of(f.recorded.batch.spans[0]);
    REQUIRE(links.size() == 1);
    CHECK(links[0].trace_id == model::TraceId{0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1});
}

TEST_CASE("requests of Datadog's that are none are refused and counted") {
    Fixture f;
    const std::string whole = sent_as("maps");
    CHECK(f.put("/v0.4/traces", whole.substr(0, whole.size() / 2)).status == 400);
    CHECK(f.put("/v0.4/traces", "hello").status == 400);
    CHECK(f.put("/v0.4/traces", "{}", "application/json").status == 400);
    CHECK(f.put("/v0.5/traces", row("\x01"s)).status == 200);
    CHECK(f.put("/v0.5/traces", row("\x02"s)).status == 400);  // a text that is not in the list
    CHECK(f.recorded.messages.size() == 1);
    CHECK(f.stats.snapshot().refused_total == 4);
    CHECK(f.put("/v0.4/traces", "\x90").status == 200);  // how tracers ask whether anybody is there
    f.recorded.error = make_error(Code::try_again, "a full disk");
    CHECK(f.put("/v0.4/traces", whole).status == 503);
}

TEST_CASE("a short request of Datadog's cannot become a long one") {
    // one text of 1 MiB that 200 spans have as their name
    std::string body = "\x92\x91\xdb\x00\x10\x00\x00"s + std::string(1 << 20, 'x') + "\x91\xcc\xc8"s;
    body.replace(body.size() - 2, 2, "\xdc\x00\xc8"s);
    for (int i = 0; i < 200; ++i)
        body += "\x9c\x00\x00\x00\x01\x02\x00\x05\x01\x00\x80\x80\x00"s;
    Fixture f;
    const http::Response answer = f.put("/v0.5/traces", body);
    CHECK(answer.status == 413);
    CHECK(answer.body.find("128 MiB") != std::string::npos);
}

TEST_CASE("tracers are told to send all traces, and no statistics") {
    Fixture f;
    http::Request request;
    const auto told = JsonView::parse(f.router.find("GET", "/info").route->handler(request).body).value();
    CHECK(told.get("endpoints").size() == 3);
    CHECK(told.get("client_drop_p0s").as_bool() == false);
    CHECK(f.router.find("PUT", "/v0.6/stats").route == nullptr);
}

TEST_CASE("a value of an unexpected type does not fail a Datadog request") {
    const std::string json = R"([[{"span_id":"7","parent_id":null,"start":1,"duration":5.5,"error":true,"span_links":3,
        "meta":{"x":404},"metrics":{"y":"1.5"}}]])";
    const std::string msgpack =
        "\x91\x91\x88\xa7span_id\xa1"
        "7\xa9parent_id\xc0\xa5start\x01\xa8"
        "duration\xca\x40\xb0\x00\x00\xa5"
        "error\xc3\xaaspan_links\x03\xa4meta\x81\xa1x\xcd\x01\x94\xa7metrics\x81\xa1y\xa3"
        "1.5"s;
    for (const bool is_json : {false, true}) {
        Fixture f;
        REQUIRE(f.put("/v0.4/traces", is_json ? json : msgpack, is_json ? "application/json" : "application/msgpack")
                    .status == 200);
        const model::Span& span = f.recorded.batch.spans.at(0);
        CHECK(span.span_id[7] == 7);
        CHECK(span.end_ns - span.start_ns == 5);
        CHECK(span.status == model::SpanStatus::error);
        CHECK(f.recorded.attributes(span.attributes) == Texts{"x=404", "y=1.5"});
    }
    CHECK(Fixture()
              .put("/v0.5/traces", "\x92\x91\xa0\x91\x91\x9c\x00\x00\x00\x01\x02\xc0\x05\x01\xc3\x80\x80\x00"s)
              .status == 200);
}
