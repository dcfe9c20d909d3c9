#include "api/jaeger/jaeger_api.h"

#include "api/trace_fixture.h"

namespace belfry::jaeger {
namespace {

using tests::TraceFixture;

TEST_CASE("a trace has tags, logs and references as Jaeger's pages read them") {
    const TraceFixture f;
    const std::string body = f.get("/api/traces/ab").body;
    CHECK(body == f.get("/jaeger/api/traces/ab").body);
    const auto json = JsonView::parse(body);
    REQUIRE(json.ok());
    CHECK(json->get("errors").is_null());
    const JsonView trace = json->get("data").at(0);
    CHECK(trace.string_or("traceID", "") == "00000000000000ab");
    CHECK(body.find(R"({"traceID":"00000000000000ab","spanID":"0000000000000002","operationName":"pay",)"
                    R"("references":[{"refType":"CHILD_OF","traceID":"00000000000000ab","spanID":"0000000000000001"},)"
                    R"({"refType":"FOLLOWS_FROM","traceID":"0000000000000007","spanID":"0000000000000008"}],)"
                    R"("startTime":1010000,"duration":50000,"tags":[{"key":"http.status","type":"int64","value":500},)"
                    R"({"key":"otel.scope.name","type":"string","value":"library"},)"
                    R"({"key":"otel.scope.version","type":"string","value":"1.2"},)"
                    R"({"key":"span.kind","type":"string","value":"internal"},)"
                    R"({"key":"error","type":"bool","value":true},)"
                    R"({"key":"otel.status_code","type":"string","value":"ERROR"},)"
                    R"({"key":"otel.status_description","type":"string","value":"declined"}],)"
                    R"("logs":[{"timestamp":1013000,"fields":[{"key":"event","type":"string","value":"exception"},)"
                    R"({"key":"type","type":"string","value":"Declined"}]}],"processID":"p2","warnings":null})") !=
          std::string::npos);
    CHECK(trace.get("processes").get("p1").string_or("serviceName", "") == "web");
    const http::Response none = f.get("/api/traces/99");
    CHECK(none.status == 404);
    CHECK(none.body ==
          R"({"data":null,"total":0,"limit":0,"offset":0,"errors":[{"code":404,"msg":"trace 99 not found"}]})");
}

TEST_CASE("a span that starts before its caller is moved into it, unless the trace is asked for raw") {
    TraceFixture f;
    using model::SpanKind;
    f.traces.add({.trace = 0xef,
                  .id = 1,
                  .name = "ask",
                  .service = "web",
                  .start_ms = 2'000,
                  .duration_ms = 100,
                  .kind = SpanKind::client});
    f.traces.add({.trace = 0xef,
                  .id = 2,
                  .parent = 1,
                  .name = "answer",
                  .start_ms = 1'000,
                  .duration_ms = 40,
                  .kind = SpanKind::server,
                  .events = {{"half", 20}}});
    f.traces.add({.trace = 0xef, .id = 3, .parent = 2, .name = "below", .start_ms = 1'010, .duration_ms = 5});
    f.traces.add({.trace = 0xef,
                  .id = 4,
                  .parent = 1,
                  .name = "late",
                  .start_ms = 6'600,
                  .duration_ms = 40,
                  .kind = SpanKind::server});
    const auto span = [&](const tests::Parameters& params, const std::string& name) {
        const JsonView spans = JsonView::parse(f.get("/api/traces/ef", params).body)->get("data").at(0).get("spans");
        for (size_t i = 0; i < spans.size(); ++i)
            if (spans.at(i).string_or("operationName", "") == name) return spans.at(i);
        return JsonView();
    };
    CHECK(span({}, "ask").int_or("startTime", 0) == 2'000'000);
    CHECK(span({}, "answer").int_or("startTime", 0) == 2'030'000);
    CHECK(span({}, "answer").get("logs").at(0).int_or("timestamp", 0) == 2'050'000);
    CHECK(span({}, "answer").get("warnings").size() == 1);
    CHECK(span({}, "below").int_or("startTime", 0) == 2'040'000);
    CHECK(span({}, "late").int_or("startTime", 0) == 6'600'000);  // the client may have timed out
    CHECK(span({}, "late").get("warnings").is_null());
    CHECK(span({{"raw", "true"}}, "answer").int_or("startTime", 0) == 1'000'000);
    CHECK(span({{"raw", "true"}}, "answer").get("warnings").is_null());
    CHECK(f.get("/api/traces/ef", {{"raw", "x"}}).status == 400);
}

TEST_CASE("the first version searches by service, operation, tags, durations and times") {
    const TraceFixture f;
    const auto count = [&](const tests::Parameters& params) {
        const http::Response answer = f.get("/api/traces", params);
        CAPTURE(answer.body);
        CHECK(answer.status == 200);
        return JsonView::parse(answer.body)->get("data").size();
    };
    CHECK(count({{"service", "web"}}) == 2);
    CHECK(count({{"service", "web"}, {"limit", "1"}}) == 1);
    CHECK(count({{"service", "web"}, {"operation", "GET /"}}) == 1);
    CHECK(count({{"service", "shop"}, {"tags", R"({"http.status":"500","error":"true"})"}}) == 1);
    CHECK(count({{"service", "shop"}, {"tag", "http.status:404"}}) == 0);
    CHECK(count({{"service", "web"}, {"minDuration", "50ms"}}) == 1);
    CHECK(count({{"service", "web"}, {"start", "3000000"}, {"end", "6000000"}}) == 1);
    CHECK(count({{"service", "web"}, {"lookback", "1h"}}) == 0);  // it is 2023
    CHECK(count({{"service", "web"}, {"lookback", "custom"}}) == 2);
    CHECK(count({{"traceID", "ab"}, {"traceID", "cd"}, {"traceID", "ef"}}) == 2);
    CHECK(f.get("/api/traces").status == 400);
    CHECK(f.get("/api/traces", {{"service", "web"}, {"tags", "x"}}).status == 400);
    CHECK(f.get("/api/traces", {{"service", "web"}, {"tag", "x"}}).status == 400);
    CHECK(f.get("/api/traces", {{"service", "web"}, {"minDuration", "x"}}).status == 400);
    CHECK(f.get("/api/traces", {{"service", "web"}, {"start", "x"}}).status == 400);
}

TEST_CASE("services, operations and who calls whom") {
    const TraceFixture f;
    CHECK(f.get("/api/services").body == R"({"data":["shop","web"],"total":2,"limit":0,"offset":0,"errors":null})");
    CHECK(JsonView::parse(f.get("/api/services/shop/operations").body)->get("data").dump() == R"(["list","pay"])");
    const auto operations = [&](const tests::Parameters& params) {
        return JsonView::parse(f.get("/api/operations", params).body)->get("data").dump();
    };
    CHECK(operations({{"service", "web"}}) ==
          R"([{"name":"GET /","spanKind":"server"},{"name":"POST /","spanKind":"internal"}])");
    CHECK(operations({{"service", "web"}, {"spanKind", "server"}}) == R"([{"name":"GET /","spanKind":"server"}])");
    CHECK(operations({{"service", "web"}, {"spanKind", "client"}}) == "[]");
    CHECK(f.get("/api/operations").status == 400);
    const tests::Parameters all = {{"endTs", "10000"}, {"lookback", "10000"}};
    CHECK(JsonView::parse(f.get("/api/dependencies", all).body)->get("data").dump() ==
          R"([{"callCount":2,"child":"shop","parent":"web"}])");
    tests::Parameters of_bank = all;
    of_bank.emplace_back("service", "bank");
    CHECK(JsonView::parse(f.get("/api/dependencies", of_bank).body)->get("data").size() == 0);
    CHECK(f.get("/api/dependencies", {{"endTs", "soon"}}).status == 400);
}

TEST_CASE("the third version speaks OpenTelemetry's JSON") {
    const TraceFixture f;
    CHECK(f.get("/api/v3/services").body == R"({"services":["shop","web"]})");
    CHECK(f.get("/jaeger/api/v3/operations", {{"service", "shop"}}).body ==
          R"({"operations":[{"name":"list","spanKind":"internal"},{"name":"pay","spanKind":"internal"}]})");
    const auto trace = JsonView::parse(f.get("/api/v3/traces/cd").body);
    REQUIRE(trace.ok());
    const JsonView span = trace->get("result").get("resourceSpans").at(0).get("scopeSpans").at(0).get("spans").at(0);
    CHECK(span.string_or("traceId", "") == "000000000000000000000000000000cd");
    CHECK(span.int_or("kind", 0) == 1);
    CHECK(f.get("/api/v3/traces/99").body == R"({"error":{"httpCode":404,"message":"trace 99 not found"}})");
    const tests::Parameters times = {{"query.startTimeMin", "1970-01-01T00:00:00Z"},
                                     {"query.start_time_max", "1970-01-01T00:00:04Z"}};
    CHECK(f.get("/api/v3/trace-summaries", times).body ==
          R"({"summaries":[{"traceId":"000000000000000000000000000000ab",)"
          R"("traceID":"000000000000000000000000000000ab","rootServiceName":"web",)"
          R"("rootOperationName":"GET /","minStartTimeUnixNano":"1000000000","maxEndTimeUnixNano":"1100000000",)"
          R"("spanCount":3,"errorSpanCount":1,"orphanSpanCount":0,"services":[)"
          R"({"name":"shop","spanCount":2,"errorSpanCount":1},{"name":"web","spanCount":1,"errorSpanCount":0}]}]})");
    tests::Parameters narrow = times;
    narrow.emplace_back("query.attributes", R"({"http.status":"404"})");
    CHECK(f.get("/api/v3/traces", narrow).body == R"({"error":{"httpCode":404,"message":"No traces found"}})");
    const auto found = [&](std::string name, std::string value) {
        tests::Parameters params = {{"query.start_time_min", "1970-01-01T00:00:00Z"},
                                    {"query.start_time_max", "1970-01-01T00:00:09Z"}};
        params.emplace_back(std::move(name), std::move(value));
        return JsonView::parse(f.get("/api/v3/trace-summaries", params).body)->get("summaries").size();
    };
    CHECK(found("query.service_name", "web") == 2);
    CHECK(found("query.num_traces", "1") == 1);
    CHECK(found("query.span_name", "pay") == 1);
    CHECK(found("query.duration_min", "0.05s") == 1);
    CHECK(f.get("/api/v3/traces").status == 400);
    const std::string calls = R"({"dependencies":[{"parent":"web","child":"shop","callCount":"2"}]})";
    CHECK(f.get("/api/v3/dependencies").body == calls);
    CHECK(f.get("/api/v3/dependencies", times).body == calls);
    CHECK(f.get("/api/v3/dependencies", {{"startTime", "soon"}}).status == 400);
}

}  // namespace
}  // namespace belfry::jaeger
