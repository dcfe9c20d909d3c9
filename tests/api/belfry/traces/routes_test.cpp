#include "api/belfry/traces/routes.h"

#include "api/trace_fixture.h"

namespace belfry::api {
namespace {

struct Fixture : tests::TraceFixture {
    [[nodiscard]] http::Response get(const std::string& path, const tests::Parameters& params = {}) const {
        return TraceFixture::get("/api/v1/belfry/traces" + path, params);
    }
    [[nodiscard]] std::string ids(const tests::Parameters& params) const {
        const auto json = JsonView::parse(get("", params).body);
        REQUIRE(json.ok());
        std::string out;
        for (size_t i = 0; i < json->get("traces").size(); ++i)
            out += json->get("traces").at(i).string_or("id", "").substr(30) + " ";
        return out + (json->bool_or("more", false) ? "more" : "all");
    }
};

TEST_CASE("a search tells of each trace what a row of the page shows") {
    Fixture f;
    CHECK(
        f.get("", {{"q", "{ .http.status >= 500 } | select(status)"}}).body ==
        R"({"traces":[{"id":"000000000000000000000000000000ab","service":"web","name":"GET /","start_ms":1000,)"
        R"("duration_ms":100,"spans":3,"errors":1,"services":[{"name":"shop","spans":2,"errors":1,)"
        R"("after_ms":10,"lasted_ms":65},{"name":"web","spans":1,"errors":0,"after_ms":0,"lasted_ms":100}],"matched":[{"id":"0000000000000002","service":"shop",)"
        R"("name":"pay","start_ms":1010,"duration_ms":50,"attributes":[["http.status",500],)"
        R"(["status","error"]]}],"matched_spans":1}],"more":false,"total":1})");
}

TEST_CASE("traces come in the order that is asked for, and the answer says when there are more") {
    Fixture f;
    CHECK(f.ids({}) == "cd ab all");
    CHECK(f.ids({{"limit", "1"}}) == "cd more");
    CHECK(f.ids({{"sort", "oldest"}}) == "ab cd all");
    CHECK(f.ids({{"sort", "duration"}}) == "ab cd all");
    CHECK(f.ids({{"sort", "duration"}, {"limit", "1"}}) == "ab more");
    CHECK(f.ids({{"sort", "spans"}, {"limit", "1"}}) == "ab more");
    CHECK(f.ids({{"sort", "errors"}}) == "ab cd all");
    CHECK(f.get("", {{"sort", "spans"}, {"limit", "1"}}).body.ends_with(R"("more":true,"total":2})"));
    CHECK(f.get("", {{"limit", "1"}}).body.ends_with(R"("more":true})"));
    CHECK(f.ids({{"q", "{ trace:spanCount > 2 }"}}) == "ab all");
    CHECK(f.ids({{"start", "3"}}) == "cd all");
    CHECK(f.ids({{"end", "3"}}) == "ab all");
    CHECK(f.ids({{"q", "{ name = \"nowhere\" }"}}) == "all");
}

TEST_CASE("spans are rows of their own, with the root of their trace") {
    Fixture f;
    CHECK(f.get("/spans", {{"q", "{ .http.status >= 500 }"}}).body ==
          R"({"spans":[{"trace":"000000000000000000000000000000ab","root_service":"web","root_name":"GET /",)"
          R"("kind":"internal","status":"error","id":"0000000000000002","service":"shop","name":"pay",)"
          R"("start_ms":1010,"duration_ms":50,"attributes":[["http.status",500]]}],"more":false,"total":1})");
    const auto durations = [&](const tests::Parameters& params) {
        const auto json = JsonView::parse(f.get("/spans", params).body);
        REQUIRE(json.ok());
        std::string out;
        for (size_t i = 0; i < json->get("spans").size(); ++i)
            out += std::to_string(json->get("spans").at(i).int_or("duration_ms", 0)) + " ";
        return out + (json->bool_or("more", false) ? "more" : "all");
    };
    CHECK(durations({}) == "7 100 50 5 all");
    CHECK(durations({{"sort", "duration"}, {"limit", "3"}}) == "100 50 7 more");
    CHECK(f.get("/spans", {{"sort", "errors"}}).status == 400);
}

TEST_CASE("the overview counts traces or spans by start and duration, with the worst one as an example") {
    Fixture f;
    const tests::Parameters range = {{"start", "0"}, {"end", "9.999"}, {"columns", "2"}};
    // 100 ms are row 40 of eight a decade from 1 µs, 7 ms row 30
    CHECK(f.get("/overview", range).body ==
          R"({"from_ms":0,"column_ms":5000,"rows_per_decade":8,"complete_from_ms":0,"count":2,"errors":1,"cells":[)"
          R"([0,40,1,1,"000000000000000000000000000000ab"],[1,30,1,0,"000000000000000000000000000000cd"]]})");
    tests::Parameters spans = range;
    spans.emplace_back("of", "spans");
    spans.emplace_back("q", "{ duration > 20ms }");
    CHECK(f.get("/overview", spans).body.find(R"("count":2,"errors":1,"cells":[[0,37,1,1,)") != std::string::npos);
    CHECK(f.get("/overview").status == 400);
    CHECK(f.get("/overview", {{"start", "5"}, {"end", "4"}}).status == 400);
    CHECK(f.get("/overview", {{"start", "0"}, {"end", "5"}, {"of", "services"}}).status == 400);
    CHECK(f.get("/overview", {{"start", "0"}, {"end", "5"}, {"columns", "0"}}).status == 400);
}

TEST_CASE("a trace can be had in the form that /v1/traces takes") {
    Fixture f;
    const std::string body = f.get("/ab", {{"format", "otlp"}}).body;
    CHECK(body.starts_with(R"({"resourceSpans":[{"resource":{"attributes":[{"key":"service.name")"));
    CHECK(body.find(R"("traceId":"000000000000000000000000000000ab")") != std::string::npos);
    CHECK(f.get("/ab", {{"format", "svg"}}).status == 400);
}

TEST_CASE("what cannot be answered is refused with a sentence") {
    Fixture f;
    CHECK(f.get("", {{"q", "{ .a = }"}}).status == 400);
    CHECK(f.get("", {{"q", "{ .a = }"}}).body.find("1:8: parse error") != std::string::npos);
    CHECK(f.get("", {{"limit", "0"}}).status == 400);
    CHECK(f.get("", {{"limit", "1001"}}).status == 400);
    CHECK(f.get("", {{"sort", "name"}}).status == 400);
    CHECK(f.get("", {{"start", "soon"}}).status == 400);
    CHECK(f.get("/xyz").status == 400);
    CHECK(f.get("/0123").status == 404);
    CHECK(f.get("/0123").body.find("trace 0123 not found") != std::string::npos);
    CHECK(f.get("/operations").status == 400);
    CHECK(f.get("/attributes", {{"scope", "galaxy"}}).status == 400);
}

TEST_CASE("a trace has its spans with times as texts, which a page's numbers cannot hold") {
    Fixture f;
    const std::string body = f.get("/AB").body;
    const auto json = JsonView::parse(body);
    REQUIRE(json.ok());
    CHECK(json->string_or("id", "") == "000000000000000000000000000000ab");
    REQUIRE(json->get("spans").size() == 3);
    const JsonView span = json->get("spans").at(1);
    CHECK(json->get("resources").at(static_cast<size_t>(span.int_or("resource", 99))).dump() ==
          R"({"attributes":[["service.name","shop"]],"service":"shop"})");
    CHECK(body.find(R"("id":"0000000000000002","parent":"0000000000000001","resource":1,"library":"library 1.2",)"
                    R"("name":"pay","kind":"internal","status":"error","message":"declined",)"
                    R"("start_ns":"1010000000","duration_ns":50000000,"attributes":[["http.status",500]],)"
                    R"("events":[{"time_ns":"1013000000","name":"exception","attributes":[["type","Declined"]]}],)"
                    R"("links":[{"trace":"00000000000000000000000000000007","span":"0000000000000008",)"
                    R"("attributes":[]}]})") != std::string::npos);
    CHECK(json->get("spans").at(0).string_or("parent", "x").empty());
}

TEST_CASE("a part of a trace has its upper spans, and says what is below them") {
    Fixture f;
    f.traces.add({.trace = 0xab, .id = 4, .parent = 2, .name = "deep", .start_ms = 1'020, .duration_ms = 5});
    const auto names = [&](const tests::Parameters& params) {
        const auto json = JsonView::parse(f.get("/ab", params).body);
        REQUIRE(json.ok());
        std::string out;
        for (size_t i = 0; i < json->get("spans").size(); ++i) {
            const JsonView span = json->get("spans").at(i);
            out += span.string_or("name", "") + "+" + std::to_string(span.int_or("below", -1)) + " ";
        }
        return out;
    };
    CHECK(names({{"depth", "0"}}) == "GET /+3 ");
    CHECK(names({{"limit", "2"}}) == "GET /+3 pay+1 ");
    CHECK(names({{"limit", "3"}}) == "GET /+3 pay+1 list+0 ");
    CHECK(names({{"root", "2"}}) == "pay+1 deep+0 ");
    CHECK(names({{"root", "0000000000000002"}, {"depth", "0"}}) == "pay+1 ");
    CHECK(f.get("/ab", {{"limit", "1"}})
              .body.find(R"("all":{"spans":4,"errors":1,"start_ns":"1000000000","duration_ns":100000000})") !=
          std::string::npos);
    CHECK(f.get("/ab", {{"root", "9"}}).status == 404);
    CHECK(f.get("/ab", {{"root", "web"}}).status == 400);
    CHECK(f.get("/ab", {{"limit", "0"}}).status == 400);
    CHECK(f.get("/ab", {{"depth", "-1"}}).status == 400);
    CHECK(f.get("/ab", {{"depth", "1"}, {"format", "otlp"}}).status == 400);
}

TEST_CASE("the shape of a trace has names and times of its spans in columns") {
    Fixture f;
    CHECK(f.get("/ab", {{"format", "shape"}}).body ==
          R"({"id":"000000000000000000000000000000ab","resources":[{"service":"web","attributes":[]},)"
          R"({"service":"shop","attributes":[]},{"service":"shop","attributes":[]}],"names":["GET /","pay","list"],)"
          R"("ids":"000000000000000100000000000000020000000000000003","start_ns":"1000000000","parents":[-1,0,0],)"
          R"("after_ns":[0,10000000,70000000],"durations_ns":[100000000,50000000,5000000],"name":[0,1,2],)"
          R"("resource":[0,1,2],"kinds":"211","statuses":"020",)"
          R"("links":[[1,"00000000000000000000000000000007","0000000000000008"]]})");
    f.traces.add({.trace = 0xef, .id = 6, .parent = 5, .start_ms = 1});
    CHECK(f.get("/ef", {{"format", "shape"}}).body.find(R"("parents":[-2])") != std::string::npos);
}

TEST_CASE("events of a trace come by time, and words are found in all that its spans say") {
    Fixture f;
    CHECK(
        f.get("/ab/events").body ==
        R"({"count":1,"events":[{"time_ns":"1013000000","span":"0000000000000002","service":"shop","operation":"pay",)"
        R"("name":"exception","attributes":[["type","Declined"]]}]})");
    CHECK(f.get("/ab/find", {{"text", "declined EXCEPTION"}}).body == R"({"spans":["0000000000000002"]})");
    CHECK(f.get("/ab/find", {{"text", "http.status=500"}}).body == R"({"spans":["0000000000000002"]})");
    CHECK(f.get("/ab/find", {{"text", "web nowhere"}}).body == R"({"spans":[]})");
    CHECK(f.get("/ab/find", {{"text", " "}}).status == 400);
    CHECK(f.get("/abc/events").status == 404);
}

TEST_CASE("names are listed with how many spans have them") {
    Fixture f;
    CHECK(f.get("/services").body == R"({"services":[{"name":"shop","spans":2},{"name":"web","spans":2}]})");
    CHECK(f.get("/services", {{"start", "3"}}).body == R"({"services":[{"name":"web","spans":1}]})");
    CHECK(f.get("/operations", {{"service", "shop"}}).body ==
          R"({"operations":[{"name":"list","spans":1},{"name":"pay","spans":1}]})");
    CHECK(f.get("/attributes", {{"scope", "span"}}).body == R"({"attributes":[{"name":"http.status","spans":1}]})");
    CHECK(f.get("/attributes/http.status/values").body == R"({"values":[{"name":"500","spans":1}]})");
}

TEST_CASE("a trace that is too large for the memory of a query is refused") {
    Fixture f;
    for (uint64_t i = 10; i < 3'000; ++i)
        f.traces.add({.trace = 0xab, .id = i, .parent = 1, .name = std::string(400, 'x'), .start_ms = 2'000});
    http::Router small;
    query::BudgetLimits limits;
    limits.memory_bytes_max = 1 << 20;
    add_trace_routes(small, {f.traces, f.clock, limits});
    const auto match = small.find("GET", "/api/v1/belfry/traces/ab");
    http::Request request;
    request.path_params = match.path_params;
    CHECK(match.route->handler(request).status == 422);
}

}  // namespace
}  // namespace belfry::api
