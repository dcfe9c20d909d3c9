#include "ingest/zipkin/listener.h"

#include "model/span_parts.h"
#include "support/recorded_spans.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;

namespace {

struct Fixture {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "zipkin_test", "Zipkin", ""};
    tests::RecordedSpans recorded;
    http::Router router;
    Fixture() { ingest::zipkin::register_routes(router, recorded.sink(), stats); }
    http::Response post(std::string_view path, std::string_view body, const std::string& type = "application/json") {
        http::Request request;
        request.method = "POST";
        request.path = path;
        request.headers["content-type"] = type;
        request.body = body;
        return router.find("POST", path).route->handler(request);
    }
    [[nodiscard]] std::vector<std::string> attributes(size_t span) const {
        return recorded.attributes(recorded.batch.spans.at(span).attributes);
    }
    [[nodiscard]] std::vector<std::string> resource(size_t span) const {
        return recorded.attributes(recorded.batch.resource_of(recorded.batch.spans.at(span)).attributes);
    }
};

using Texts = std::vector<std::string>;

/// What py_zipkin sent in a binary form; tests/clients/otel-traces/zipkin.py makes this trace.
std::string sent_as(const std::string& form) {
    std::ifstream file("tests/fuzz/corpus/zipkin_binary/" + form, std::ios::binary);
    return std::string(std::istreambuf_iterator<char>(file), std::istreambuf_iterator<char>()).substr(1);
}

}  // namespace

TEST_CASE("Zipkin's spans of version 2 become OpenTelemetry's") {
    Fixture f;
    const http::Response out = f.post("/api/v2/spans", R"([
      {"traceId":"5982fe77008310cc80f1da5e10147519","parentId":"90394f6bcffb5d13","id":"67fae42571535f60","kind":"SERVER",
       "name":"/m/n/2.6.1","timestamp":1516781775726000,"duration":26000,"shared":true,
       "localEndpoint":{"serviceName":"api","ipv4":"10.0.0.1"},"remoteEndpoint":{"serviceName":"app","port":8080},
       "tags":{"error":"no route","http.path":"/m","n":5,"otel.scope.name":"lib"},
       "annotations":[{"timestamp":1516781775727000,"value":"retry"}]},
      {"traceId":"1","id":"2","localEndpoint":{"serviceName":"api"},"timestamp":1516781775726000}])");
    CHECK(out.status == 202);
    CHECK(out.body.empty());
    REQUIRE(f.recorded.batch.spans.size() == 2);
    const model::Span& span = f.recorded.batch.spans[0];
    CHECK(span.kind == model::SpanKind::server);
    CHECK(span.start_ns == 1'516'781'775'726'000'000);
    CHECK(span.end_ns - span.start_ns == 26'000'000);
    CHECK(span.status == model::SpanStatus::error);
    CHECK(span.status_message == "no route");
    CHECK(f.recorded.batch.scopes[span.scope].name == "lib");
    CHECK(f.resource(0) == Texts{"service.name=api"});
    CHECK(f.attributes(0) == Texts{"network.local.address=10.0.0.1", "peer.service=app", "network.peer.port=8080",
                                   "http.path=/m", "n=5", "zipkin.shared=true"});
    CHECK(f.recorded.batch.events_of(span)[0].name == "retry");
    CHECK(f.recorded.batch.spans[1].trace_id.back() == 1);
    CHECK(f.recorded.batch.resources.size() == 1);
}

TEST_CASE("a Zipkin span of version 1 that has both sides becomes two") {
    Fixture f;
    const http::Response out = f.post("/api/v1/spans", R"([{"traceId":"a","id":"b","name":"get","timestamp":1000,
      "duration":900,"annotations":[
        {"timestamp":1000,"value":"cs","endpoint":{"serviceName":"web"}},
        {"timestamp":1100,"value":"sr","endpoint":{"serviceName":"api"}},
        {"timestamp":1800,"value":"ss","endpoint":{"serviceName":"api"}},
        {"timestamp":1850,"value":"note","endpoint":{"serviceName":"web"}},
        {"timestamp":1900,"value":"cr","endpoint":{"serviceName":"web"}}],
      "binaryAnnotations":[{"key":"http.path","value":"/x","endpoint":{"serviceName":"web"}},
        {"key":"sa","value":true,"endpoint":{"serviceName":"api","ipv4":"10.0.0.2"}}]}])");
    CHECK(out.status == 202);
    REQUIRE(f.recorded.batch.spans.size() == 2);
    const model::Span& client = f.recorded.batch.spans[0];
    const model::Span& server = f.recorded.batch.spans[1];
    CHECK(client.kind == model::SpanKind::client);
    CHECK(server.kind == model::SpanKind::server);
    CHECK(client.span_id == server.span_id);
    CHECK(client.start_ns == 1'000'000);
    CHECK(client.end_ns == 1'900'000);
    CHECK(server.start_ns == 1'100'000);
    CHECK(server.end_ns == 1'800'000);
    CHECK(f.resource(0) == Texts{"service.name=web"});
    CHECK(f.resource(1) == Texts{"service.name=api"});
    CHECK(f.attributes(0) == Texts{"http.path=/x", "peer.service=api", "network.peer.address=10.0.0.2"});
    CHECK(f.attributes(1) == Texts{"zipkin.shared=true"});
    CHECK(client.events.count == 1);
    CHECK(server.events.count == 0);
}

TEST_CASE("Zipkin's binary forms say the same as its JSON") {
    struct Form {
        std::string path;
        std::string type;
        std::string body;
    };
    const Form forms[] = {{"/api/v2/spans", "application/x-protobuf", sent_as("v2_protobuf")},
                          {"/api/v1/spans", "application/x-thrift", sent_as("v1_thrift")}};
    for (const Form& form : forms) {
        CAPTURE(form.type);
        Fixture f;
        CHECK(f.post(form.path, form.body, form.type).status == 202);
        REQUIRE(f.recorded.batch.spans.size() == 2);
        const model::Span& query = f.recorded.batch.spans[0];
        const model::Span& root = f.recorded.batch.spans[1];
        CHECK(query.name == "select carts");
        CHECK(query.kind == model::SpanKind::client);
        CHECK(query.status == model::SpanStatus::error);
        CHECK(query.status_message == "no such table");
        CHECK(query.parent_id == root.span_id);
        CHECK(query.trace_id == root.trace_id);
        CHECK(query.trace_id.front() == 0x6b);
        CHECK(root.kind == model::SpanKind::server);
        CHECK(root.start_ns / 1'000'000'000'000 == 1'798'054);
        CHECK(root.end_ns > root.start_ns);
        Texts tags = f.attributes(0);
        std::sort(tags.begin(), tags.end());
        CHECK(tags == Texts{"network.local.address=127.0.0.1", "network.local.port=8080",
                            "network.peer.address=10.0.0.7", "network.peer.port=5432", "peer.service=carts-db",
                            "rows=7"});
        CHECK(f.resource(0) == Texts{"service.name=shop"});
        REQUIRE(f.recorded.batch.events_of(query).size() == 1);
        CHECK(f.recorded.batch.events_of(query)[0].name == "retry");
        // cut anywhere it is refused, or fewer spans
        for (size_t size = 1; size < form.body.size(); ++size) {
            const int status = f.post(form.path, form.body.substr(0, size), form.type).status;
            CHECK((status == 400 || f.recorded.batch.spans.size() == 1));
        }
    }
}

TEST_CASE("more spans than a request may have are refused as a whole") {
    Fixture f;
    std::string many;
    for (int i = 0; i < 100'001; ++i)
        many.append("\x0a\x00", 2);
    CHECK(f.post("/api/v2/spans", many, "application/x-protobuf").status == 413);
}

TEST_CASE("Zipkin's senders are told what is wrong") {
    Fixture f;
    CHECK(f.post("/api/v2/spans", "").status == 202);
    CHECK(f.post("/api/v2/spans", "[]").status == 202);
    CHECK(f.post("/api/v2/spans", "{}").status == 400);
    CHECK(f.post("/api/v2/spans", "[1").status == 400);
    CHECK(f.post("/api/v2/spans", "x", "application/x-thrift").status == 415);
    CHECK(f.post("/api/v1/spans", "x", "application/x-thrift").status == 400);
    f.recorded.error = make_error(Code::try_again, "a full disk");
    CHECK(f.post("/api/v2/spans", "[]").status == 503);
}

TEST_CASE("one bad value in Zipkin's JSON costs at most its span, and times may be any number") {
    for (const char* path : {"/api/v1/spans", "/api/v2/spans"}) {
        CAPTURE(path);
        Fixture f;
        f.post(path, R"([{"traceId":"x1","id":"1"},
            {"traceId":"1","id":"2","name":"a \ud83c","timestamp":1.7953488e+15,"duration":5000.0},
            {"traceId":"1","id":"3","timestamp":"1795348800000000","duration":"5000"}])");
        const auto& spans = f.recorded.batch.spans;
        REQUIRE(spans.size() == 3);
        CHECK(spans[0].trace_id == model::TraceId{});
        CHECK(spans[1].name == "a \ufffd");
        for (const size_t i : {1, 2}) {
            CHECK(spans[i].start_ns == 1'795'348'800'000'000'000);
            CHECK(spans[i].end_ns - spans[i].start_ns == 5'000'000);
        }
    }
}

TEST_CASE("in version 1 tags go to the side of their endpoint, and ws and wr alone are annotations") {
    Fixture f;
    CHECK(f.post("/api/v1/spans", R"([{"traceId":"1","id":"1","name":"get","annotations":[
      {"timestamp":1,"value":"cs","endpoint":{"serviceName":"web"}},{"timestamp":2,"value":"ws","endpoint":{"serviceName":"web"}},
      {"timestamp":3,"value":"sr","endpoint":{"serviceName":"api"}},{"timestamp":4,"value":"wr","endpoint":{"serviceName":"api"}},
      {"timestamp":5,"value":"ss","endpoint":{"serviceName":"api"}},{"timestamp":6,"value":"cr","endpoint":{"serviceName":"web"}}],
      "binaryAnnotations":[{"key":"error","value":"no stock","endpoint":{"serviceName":"api"}}]}])")
              .status == 202);
    const model::SpanBatch& batch = f.recorded.batch;
    REQUIRE(batch.spans.size() == 2);
    CHECK(batch.spans[0].status == model::SpanStatus::unset);
    CHECK(batch.spans[1].status_message == "no stock");
    REQUIRE(batch.events.size() == 2);
    CHECK(batch.events_of(batch.spans[0])[0].name == "ws");
    CHECK(batch.events_of(batch.spans[1])[0].name == "wr");
}

TEST_CASE("a part without a timestamp or duration is flagged in both versions") {
    for (const char* path : {"/api/v1/spans", "/api/v2/spans"}) {
        Fixture f;
        CHECK(f.post(path, R"([{"traceId":"1","id":"1"},{"traceId":"1","id":"2","timestamp":5},
                               {"traceId":"1","id":"3","timestamp":5,"duration":1}])")
                  .status == 202);
        REQUIRE(f.recorded.batch.spans.size() == 3);
        CHECK(f.recorded.batch.spans[0].flags == model::SPAN_UNTIMED);
        CHECK(f.recorded.batch.spans[1].flags == model::SPAN_UNFINISHED);
        CHECK(f.recorded.batch.spans[2].flags == 0);
    }
}
