#include "api/zipkin/zipkin_api.h"

#include "api/trace_fixture.h"

namespace belfry::zipkin {
namespace {

using tests::TraceFixture;

const tests::Parameters ALL = {{"endTs", "10000"}, {"lookback", "10000"}};

TEST_CASE("a trace is a list of spans whose tags are texts") {
    const TraceFixture f;
    const std::string body = f.get("/api/v2/trace/ab").body;
    CHECK(body == f.get("/zipkin/api/v2/trace/ab").body);
    CHECK(body.find(R"({"traceId":"00000000000000ab","parentId":"0000000000000001",)"
                    R"("id":"0000000000000002","name":"pay","timestamp":1010000,"duration":50000,)"
                    R"("localEndpoint":{"serviceName":"shop"},)"
                    R"("annotations":[{"timestamp":1013000,"value":"\"exception\":{\"type\":\"Declined\"}"}],)"
                    R"("tags":{"error":"declined","http.status":"500","otel.status_code":"ERROR"}})") !=
          std::string::npos);
    CHECK(JsonView::parse(body)->at(0).string_or("kind", "") == "SERVER");
    CHECK(f.get("/api/v2/trace/99").status == 404);
    CHECK(f.get("/api/v2/trace/99").content_type.starts_with("text/plain"));
    CHECK(JsonView::parse(f.get("/api/v2/traceMany", {{"traceIds", "ab,cd,ef"}}).body)->size() == 2);
    CHECK(f.get("/api/v2/traceMany", {{"traceIds", "ab,xyz"}}).status == 400);
}

TEST_CASE("endpoints have names, addresses and ports") {
    TraceFixture f;
    f.traces.add({.trace = 0xef,
                  .attributes = {{"peer.service", std::string("db")},
                                 {"network.peer.address", std::string("10.0.0.7")},
                                 {"network.peer.port", int64_t{5432}},
                                 {"network.local.address", std::string("::1")},
                                 {"zipkin.shared", true}}});
    CHECK(f.get("/api/v2/trace/ef")
              .body.find(R"("shared":true,"localEndpoint":{"serviceName":"shop","ipv6":"::1"},)"
                         R"("remoteEndpoint":{"serviceName":"db","ipv4":"10.0.0.7","port":5432})") !=
          std::string::npos);
}

TEST_CASE("Zipkin's parameters find traces") {
    TraceFixture f;
    f.traces.add({.trace = 0xcd,
                  .id = 2,
                  .service = "web",
                  .start_ms = 5'000,
                  .attributes = {{"peer.service", std::string("bank")}}});
    const auto count = [&](const tests::Parameters& more) {
        tests::Parameters params = ALL;
        params.insert(params.end(), more.begin(), more.end());
        const http::Response answer = f.get("/api/v2/traces", params);
        CAPTURE(answer.body);
        CHECK(answer.status == 200);
        return JsonView::parse(answer.body)->size();
    };
    CHECK(count({}) == 2);
    CHECK(count({{"serviceName", "all"}}) == 2);
    CHECK(count({{"serviceName", "shop"}}) == 1);
    CHECK(count({{"serviceName", "web"}, {"spanName", "POST /"}}) == 1);
    CHECK(count({{"annotationQuery", "error and http.status=500"}}) == 1);
    CHECK(count({{"annotationQuery", "exception"}}) == 1);
    CHECK(count({{"annotationQuery", "nowhere"}}) == 0);
    CHECK(count({{"minDuration", "60000"}}) == 1);
    CHECK(count({{"limit", "1"}}) == 1);
    CHECK(count({{"serviceName", "web"}, {"remoteServiceName", "shop"}}) == 1);
    CHECK(count({{"serviceName", "shop"}, {"remoteServiceName", "web"}}) == 0);
    CHECK(count({{"serviceName", "web"}, {"remoteServiceName", "bank"}}) == 1);
    CHECK(f.get("/api/v2/traces").body == "[]");  // of the last day
    CHECK(f.get("/api/v2/traces", {{"minDuration", "1ms"}}).status == 400);
}

TEST_CASE("an answer that is too large for the memory of a query is refused") {
    TraceFixture f;
    f.traces.add({.trace = 0xab, .id = 9, .parent = 1, .name = std::string(2'000'000, 'x'), .start_ms = 1'050});
    query::BudgetLimits limits;
    limits.memory_bytes_max = 1 << 20;
    f.router = http::Router();
    api::add_trace_apis(f.router, {f.traces, f.clock, limits});
    CHECK(f.get("/api/v2/traces", ALL).status == 422);
    CHECK(f.get("/api/v2/trace/ab").status == 422);
    CHECK(f.get("/api/v2/trace/cd").status == 200);
    CHECK(f.get("/api/traces/ab").status == 422);
    CHECK(f.get("/api/v3/traces/ab").status == 422);
    CHECK(f.get("/tempo/api/traces/ab").status == 422);
}

TEST_CASE("names and who calls whom, as Zipkin lists them") {
    const TraceFixture f;
    CHECK(f.get("/api/v2/services").body == R"(["shop","web"])");
    CHECK(f.get("/api/v2/spans", {{"serviceName", "web"}}).body == R"(["GET /","POST /"])");
    CHECK(f.get("/api/v2/autocompleteKeys").body == R"(["http.status"])");
    CHECK(f.get("/api/v2/autocompleteValues", {{"key", "http.status"}}).body == R"(["500"])");
    CHECK(f.get("/api/v2/dependencies", ALL).body ==
          R"([{"parent":"web","child":"shop","callCount":2,"errorCount":1}])");
    tests::Parameters web = ALL;
    web.emplace_back("serviceName", "web");
    CHECK(f.get("/api/v2/remoteServices", web).body == R"(["shop"])");
}

}  // namespace
}  // namespace belfry::zipkin
