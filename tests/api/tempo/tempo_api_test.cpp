#include "api/tempo/tempo_api.h"

#include "api/tempo/search.h"
#include "api/tempo/tag_values.h"
#include "api/trace_fixture.h"
#include "codec/otlp_spans.h"
#include "codec/protobuf.h"

namespace belfry::tempo {
namespace {

using tests::TraceFixture;

TEST_CASE("Grafana gets a trace as protobuf, and its second version in a message around it") {
    const TraceFixture f;
    for (const std::string path : {"/api/traces/ab", "/tempo/api/traces/ab"}) {
        const http::Response first = f.get(path, {}, "application/protobuf");
        CHECK(first.content_type == "application/protobuf");
        model::SpanBatch trace;
        REQUIRE(codec::decode_otlp_spans(first.body, trace).ok());
        CHECK(trace.spans.size() == 3);
    }
    const http::Response second = f.get("/api/v2/traces/ab", {}, "application/protobuf");
    codec::ProtoReader fields(second.body);
    REQUIRE(fields.next());
    CHECK(fields.field() == 1);
    model::SpanBatch trace;
    REQUIRE(codec::decode_otlp_spans(fields.bytes(), trace).ok());
    CHECK(trace.spans.size() == 3);
    CHECK(f.get("/tempo/api/traces/99").status == 404);
    CHECK(f.get("/tempo/api/traces/99").body == "trace 99 not found");
    CHECK(f.get("/api/v2/traces/xyz").status == 400);
}

TEST_CASE("JSON traces have ids in base64 and enums by name") {
    const TraceFixture f;
    const auto first = JsonView::parse(f.get("/tempo/api/traces/cd").body);
    REQUIRE(first.ok());
    const JsonView span = first->get("batches").at(0).get("scopeSpans").at(0).get("spans").at(0);
    CHECK(span.string_or("traceId", "") == "AAAAAAAAAAAAAAAAAAAAzQ==");
    CHECK(span.string_or("kind", "") == "SPAN_KIND_INTERNAL");
    CHECK(span.string_or("startTimeUnixNano", "") == "5000000000");
    const auto second = JsonView::parse(f.get("/tempo/api/v2/traces/cd").body);
    CHECK(second->get("trace").get("resourceSpans").size() == 1);
}

TEST_CASE("a search answers with sets of spans") {
    const TraceFixture f;
    const http::Response answer =
        f.get("/api/search", {{"q", "{ .http.status = 500 } | count() > 0"}, {"start", "1"}, {"end", "1"}});
    CHECK(answer.status == 200);
    const auto json = JsonView::parse(answer.body);
    REQUIRE(json.ok());
    REQUIRE(json->get("traces").size() == 1);
    const JsonView trace = json->get("traces").at(0);
    CHECK(trace.string_or("traceID", "") == "000000000000000000000000000000ab");
    CHECK(trace.string_or("rootServiceName", "") == "web");
    CHECK(trace.string_or("rootTraceName", "") == "GET /");
    CHECK(trace.string_or("startTimeUnixNano", "") == "1000000000");
    CHECK(trace.int_or("durationMs", 0) == 100);
    CHECK(trace.get("spanSets").at(0).dump() ==
          R"-({"attributes":[{"key":"count()","value":{"intValue":"1"}}],"matched":1,"spans":[{"attributes":)-"
          R"-([{"key":"http.status","value":{"intValue":"500"}}],"durationNanos":"50000000","name":"pay",)-"
          R"-("spanID":"0000000000000002","startTimeUnixNano":"1010000000"}]})-");
    CHECK(trace.get("serviceStats").dump() == R"({"shop":{"errorCount":1,"spanCount":2},"web":{"spanCount":1}})");
    CHECK(JsonView::parse(f.get("/api/search", {{"limit", "1"}}).body)->get("traces").size() == 1);
    const auto few = JsonView::parse(f.get("/api/search", {{"q", "{}"}, {"spss", "2"}, {"end", "2"}}).body);
    CHECK(few->get("traces").at(0).get("spanSets").at(0).get("spans").size() == 2);
    CHECK(few->get("traces").at(0).get("spanSets").at(0).int_or("matched", 0) == 3);
    CHECK(f.get("/api/search", {{"limit", "0"}, {"spss", "0"}}).status == 200);  // the defaults
    CHECK(f.get("/api/search", {{"limit", "10001"}}).body == "limit must be from 1 to 10000, not 10001");
    CHECK(f.get("/api/search", {{"spss", "many"}}).body == "spss must be from 1 to 10000, not many");
}

TEST_CASE("the older search by tags and durations becomes TraceQL") {
    const TraceFixture f;
    const auto count = [&](const tests::Parameters& params) {
        const http::Response answer = f.get("/api/search", params);
        CAPTURE(answer.body);
        CHECK(answer.status == 200);
        return JsonView::parse(answer.body)->get("traces").size();
    };
    CHECK(count({{"tags", "service.name=shop http.status=500"}}) == 1);
    CHECK(count({{"tags", "service.name=web name=\"POST /\""}}) == 1);
    CHECK(count({{"tags", "error=true"}}) == 1);
    CHECK(count({{"tags", "service.name=web"}}) == 2);
    CHECK(count({{"minDuration", "50ms"}}) == 1);
    CHECK(count({{"maxDuration", "50ms"}}) == 1);
    CHECK(f.get("/api/search", {{"tags", "x"}}).status == 400);
    CHECK(f.get("/api/search", {{"minDuration", "long"}}).status == 400);
    CHECK(f.get("/api/search", {{"q", "{"}}).body.starts_with("1:2: parse error"));
    CHECK(f.get("/api/search", {{"start", "9"}, {"end", "3"}}).status == 400);
    CHECK_FALSE(query_of_tags("a=\"b").ok());
}

TEST_CASE("tags and their values are offered by scope and with a type") {
    const TraceFixture f;
    const auto scopes = JsonView::parse(f.get("/api/v2/search/tags").body);
    REQUIRE(scopes.ok());
    CHECK(scopes->get("scopes").size() == 6);
    CHECK(f.get("/api/v2/search/tags", {{"scope", "span"}}).body ==
          R"({"scopes":[{"name":"span","tags":["http.status"]}]})");
    CHECK(f.get("/api/search/tags", {{"scope", "resource"}}).body == R"({"tagNames":["service.name"]})");
    CHECK(f.get("/api/v2/search/tags", {{"scope", "galaxy"}}).status == 400);
    CHECK(f.get("/api/v2/search/tag/resource.service.name/values").body ==
          R"({"tagValues":[{"type":"string","value":"shop"},{"type":"string","value":"web"}]})");
    CHECK(f.get("/api/v2/search/tag/span.http.status/values").body ==
          R"({"tagValues":[{"type":"int","value":"500"}]})");
    CHECK(f.get("/api/search/tag/http.status/values").body == R"({"tagValues":["500"]})");
    CHECK(f.get("/api/search/tag/status/values").body == R"({"tagValues":["error","ok","unset"]})");
    CHECK(f.get("/api/search/tag/name/values").body == R"({"tagValues":["GET /","POST /","list","pay"]})");
    CHECK(f.get("/api/search/tag/rootServiceName/values").body == R"({"tagValues":["web"]})");
}

TEST_CASE("values have the types that spans gave them, and conditions leave others out") {
    TraceFixture f;
    f.traces.add({.trace = 0xef,
                  .id = 1,
                  .name = "typed",
                  .start_ms = 6'000,
                  .attributes = {{"http.status", std::string("500")}, {"ratio", 0.5}, {"ok", true}}});
    const auto values = [&](const std::string& tag, const std::string& query) {
        return f.get("/api/v2/search/tag/" + tag + "/values", {{"q", query}}).body;
    };
    CHECK(values("span.http.status", "") ==
          R"({"tagValues":[{"type":"int","value":"500"},{"type":"string","value":"500"}]})");
    CHECK(values("span.ratio", "") == R"({"tagValues":[{"type":"float","value":"0.5"}]})");
    CHECK(values("span.ok", "{}") == R"({"tagValues":[{"type":"bool","value":"true"}]})");
    CHECK(values("event:name", "") == R"({"tagValues":[{"type":"string","value":"exception"}]})");
    CHECK(values("name", "{ status = error }") == R"({"tagValues":[{"type":"string","value":"pay"}]})");
    CHECK(values("resource.service.name", "{ name = \"list\" && .x = }") ==
          R"({"tagValues":[{"type":"string","value":"shop"}]})");
    CHECK(f.get("/api/v2/search/tags", {{"q", "{ name = \"typed\" }"}, {"scope", "span"}}).body ==
          R"({"scopes":[{"name":"span","tags":["http.status","ok","ratio"]}]})");
    CHECK(f.get("/api/search/tag/service.name/values", {{"limit", "1"}}).body == R"({"tagValues":["shop"]})");
}

TEST_CASE("of what is being typed the finished conditions count") {
    CHECK(usable_conditions("") == "");
    CHECK(usable_conditions("{}") == "");
    CHECK(usable_conditions("{ .a = 1 || .b = 2 }") == "( .a = 1 || .b = 2 )");
    CHECK(usable_conditions("{ .a = 1 && .b = }") == "( .a = 1 )");
    CHECK(usable_conditions("{ .a = 1 && (.b = 2 || .c) && .d = \"x") == "( .a = 1 ) && ( (.b = 2 || .c) )");
    CHECK(usable_conditions("{ .a = 1 } | rate(") == "( .a = 1 )");
    CHECK(usable_conditions("nonsense") == "");
}

TEST_CASE("a part of a trace has what matches, and the levels around it that are wanted") {
    const TraceFixture f;
    const auto names = [&](const tests::Parameters& params) {
        const auto json = JsonView::parse(f.get("/api/v2/traces/ab", params).body);
        std::string out = json->string_or("status", "all") + ":";
        for (size_t i = 0; i < json->get("trace").get("resourceSpans").size(); ++i) {
            const JsonView spans = json->get("trace").get("resourceSpans").at(i).get("scopeSpans").at(0).get("spans");
            for (size_t j = 0; j < spans.size(); ++j)
                out += " " + spans.at(j).string_or("name", "");
        }
        return out;
    };
    CHECK(names({}) == "all: GET / pay list");
    CHECK(names({{"q", "{ status = error }"}}) == "PARTIAL: pay");
    CHECK(names({{"q", "{ status = error }"}, {"keep_hierarchy", "true"}}) == "PARTIAL: GET / pay");
    CHECK(names({{"q", "{ status = error }"}, {"keep_hierarchy", "true"}, {"ancestor_depth", "0"}}) == "PARTIAL: pay");
    CHECK(names({{"q", "{ kind = server }"}, {"match_depth", "1"}}) == "all: GET / pay list");
    CHECK(names({{"q", "{ kind = server }"}, {"match_depth", "-1"}}) == "all: GET / pay list");
    CHECK(f.get("/api/v2/traces/ab", {{"q", "{"}}).status == 400);
    CHECK(f.get("/api/v2/traces/ab", {{"q", "{}"}, {"match_depth", "-2"}}).status == 400);
    const http::Response answer = f.get("/api/v2/traces/ab", {{"q", "{ status = error }"}}, "application/protobuf");
    codec::ProtoReader fields(answer.body);
    REQUIRE(fields.next());
    REQUIRE(fields.next());
    CHECK(fields.field() == 3);
}

TEST_CASE("series of spans come as Grafana reads them") {
    const TraceFixture f;
    const tests::Parameters range{{"start", "0"}, {"end", "10"}, {"step", "5"}};
    const auto ask = [&](const std::string& path, std::string query, tests::Parameters more = {}) {
        more.insert(more.end(), range.begin(), range.end());
        more.emplace_back("q", std::move(query));
        return f.get(path, more);
    };
    const auto counted = JsonView::parse(ask("/api/metrics/query_range", "{} | count_over_time()").body);
    REQUIRE(counted.ok());
    REQUIRE(counted->get("series").size() == 1);
    const JsonView series = counted->get("series").at(0);
    CHECK(series.get("labels").dump() == R"([{"key":"__name__","value":{"stringValue":"count_over_time"}}])");
    CHECK(series.get("samples").dump() ==
          R"([{"timestampMs":"0","value":0},{"timestampMs":"5000","value":4},{"timestampMs":"10000","value":0}])");
    REQUIRE(series.get("exemplars").size() == 2);
    const JsonView exemplar = series.get("exemplars").at(0);
    CHECK(exemplar.string_or("timestampMs", "") == "1000");
    CHECK(exemplar.double_or("value", 0) == 4);
    CHECK(exemplar.get("labels").at(0).dump() ==
          R"({"key":"trace:id","value":{"stringValue":"000000000000000000000000000000ab"}})");
    CHECK(counted->get("metrics").int_or("inspectedTraces", 0) == 2);

    const auto without =
        JsonView::parse(ask("/tempo/api/metrics/query_range", "{} | rate() with(exemplars=false)").body);
    CHECK_FALSE(without->get("series").at(0).has("exemplars"));
    const auto one = JsonView::parse(ask("/api/metrics/query_range", "{} | rate()", {{"exemplars", "1"}}).body);
    CHECK(one->get("series").at(0).get("exemplars").size() == 1);
    CHECK(JsonView::parse(ask("/api/metrics/query", "{} | count_over_time() by (span.http.status, status)").body)
              ->get("series")
              .dump() == R"-([{"labels":[{"key":"span.http.status","value":{"intValue":"500"}},)-"
                         R"-({"key":"status","value":{"stringValue":"error"}}],"value":1},)-"
                         R"-({"labels":[{"key":"status","value":{"stringValue":"unset"}}],"value":3}])-");
}

TEST_CASE("the time of series is written in many ways") {
    const TraceFixture f;  // it is 2023-11-14 22:13:20
    const auto times = [&](const tests::Parameters& params) {
        tests::Parameters all = params;
        all.emplace_back("query", "{} | rate()");
        const http::Response answer = f.get("/api/metrics/query_range", all);
        if (answer.status != 200) return answer.body;
        const JsonView samples = JsonView::parse(answer.body)->get("series").at(0).get("samples");
        return fmt::format("{} {} {}", samples.size(), samples.at(0).string_or("timestampMs", ""),
                           samples.at(samples.size() - 1).string_or("timestampMs", ""));
    };
    CHECK(times({}) == "241 1699996395000 1699999995000");
    CHECK(times({{"since", "15m"}, {"step", "1m"}}) == "16 1699999080000 1699999980000");
    CHECK(times({{"start", "1699999900"}, {"end", "1700009999"}, {"step", "100"}}) == "2 1699999900000 1700000000000");
    CHECK(times({{"start", "1699999900000000000"}, {"end", "1699999930.5"}, {"step", "10s"}}) ==
          "5 1699999900000 1699999940000");
    CHECK(times({{"start", "2023-11-14T22:00:00Z"}, {"step", "10m"}}) == "2 1699999200000 1699999800000");
    // one step for the whole range, which ends now
    CHECK(times({{"since", "30m"}, {"step", "1800s"}}) == "1 1700000000000 1700000000000");
    CHECK(times({{"start", "5"}, {"end", "3"}}) == "end must be greater than start");
    CHECK(times({{"start", "soon"}}) == "could not parse 'start' parameter: soon");
    CHECK(times({{"step", "-1"}}) == "could not parse 'step' parameter: -1");
    CHECK(times({{"since", "1d"}, {"step", "1s"}}).find("maximum resolution") != std::string::npos);
    CHECK(f.get("/api/metrics/query", {{"q", "{}"}}).status == 400);
}

TEST_CASE("Grafana's test of the connection succeeds") {
    const TraceFixture f;
    CHECK(f.get("/api/echo").body == "echo");
    CHECK(f.get("/tempo/api/echo").body == "echo");
    CHECK(JsonView::parse(f.get("/api/status/buildinfo").body)->has("version"));
}

}  // namespace
}  // namespace belfry::tempo
