#include "api/trace_fixture.h"

namespace belfry::api {
namespace {

JsonView json_of(const http::Response& response) {
    CHECK_MESSAGE(response.status == 200, response.body);
    auto json = JsonView::parse(response.body);
    REQUIRE(json.ok());
    return *json;
}

/// 100 visits: the ten slow ones are those of shard 3, which read more rows in the database.
struct Visits : tests::TraceFixture {
    Visits() {
        for (uint64_t i = 0; i < 100; ++i) {
            const bool slow = i % 10 == 3;
            const auto start_ms = static_cast<int64_t>(100'000 + i * 1'000);
            traces.add({.trace = 1'000 + i,
                        .id = 1,
                        .name = "GET /",
                        .service = "web",
                        .start_ms = start_ms,
                        .duration_ms = slow ? 500 : 50,
                        .attributes = {{"shard", static_cast<int64_t>(i % 10)}, {"user.id", "u" + std::to_string(i)}}});
            traces.add({.trace = 1'000 + i,
                        .id = 2,
                        .parent = 1,
                        .name = "SELECT",
                        .service = "db",
                        .start_ms = start_ms + 10,
                        .duration_ms = slow ? 480 : 30,
                        .attributes = {{"db.rows", static_cast<int64_t>(slow ? 4'000 + i : 40 + i)}}});
        }
    }
    [[nodiscard]] JsonView difference(tests::Parameters params) const {
        params.emplace_back("start", "100");
        return json_of(get("/api/v1/belfry/traces/difference", params));
    }
};

TEST_CASE("the fields that explain slow traces come first, with the shares of both sets") {
    Visits f;
    const JsonView found = f.difference({{"selection", "{ traceDuration > 100ms }"}});
    CHECK(found.int_or("selected", 0) == 10);
    CHECK(found.int_or("others", 0) == 90);
    std::string names;
    for (size_t i = 0; i < found.get("fields").size(); ++i)
        names += found.get("fields").at(i).string_or("field", "") + " ";
    CHECK(names == ".db.rows .shard ");  // names and users say nothing
    const JsonView rows = found.get("fields").at(0);
    CHECK(rows.int_or("values_count", 0) == 100);
    CHECK(rows.get("values").at(rows.get("values").size() - 1).dump() ==
          R"({"from":2000,"others":0,"selected":10,"to":5000})");
    CHECK(found.get("fields").at(1).get("values").at(0).dump() == R"({"others":0,"selected":10,"value":"3"})");
}

TEST_CASE("the operations in which slow traces spend their time come first") {
    Visits f;
    const JsonView found = f.difference({{"selection", "{ traceDuration > 100ms }"}}).get("operations");
    REQUIRE(found.size() == 2);
    CHECK(found.at(0).dump() ==
          R"({"name":"SELECT","others_calls":1,"others_ms":30,"selected_calls":1,"selected_ms":480,"service":"db"})");
    CHECK(found.at(1).double_or("selected_ms", 0) == 20);
}

TEST_CASE("network time counts for the service that the slow calls share, and faster operations come last") {
    Visits f;
    const std::string chain[] = {"gateway", "cart", "stock"};
    for (const bool slow : {false, true}) {
        test::NewSpan span{
            .trace = slow ? 5'001U : 5'000U, .id = 0, .start_ms = 150'000, .duration_ms = slow ? 300 : 900};
        span.attributes = {{"slow", slow}};
        for (const std::string& service : chain) {
            span.service = service;
            for (const model::SpanKind kind : {model::SpanKind::server, model::SpanKind::client}) {
                span.parent = span.id++;
                span.kind = kind;
                f.traces.add(span);
            }
            span.duration_ms -= slow ? 100 : 1;
        }
    }
    const JsonView found =
        f.difference({{"q", "{ .slow != nil }"}, {"selection", "{ .slow = true }"}}).get("operations");
    CHECK(found.at(0).dump() == R"({"name":"network time","network":true,"others_calls":2,"others_ms":2,)"
                                R"("selected_calls":2,"selected_ms":200,"service":"cart"})");
    CHECK(found.at(found.size() - 1).string_or("service", "") == "stock");
}

TEST_CASE("a selection can be a part of the time, and spans can be compared instead of traces") {
    Visits f;
    const JsonView half = f.difference({{"selection_start", "100"}, {"selection_end", "149.999"}});
    CHECK(half.int_or("selected", 0) == 50);
    REQUIRE(half.get("fields").size() == 1);  // rows become more with time
    CHECK(half.get("fields").at(0).string_or("field", "") == ".db.rows");
    const JsonView spans =
        f.difference({{"q", "{ name = \"SELECT\" }"}, {"selection", "{ duration > 100ms }"}, {"of", "spans"}});
    CHECK(spans.int_or("selected", 0) == 10);
    CHECK(spans.int_or("others", 0) == 90);
    CHECK(spans.get("fields").at(0).string_or("field", "") == ".db.rows");
    CHECK(spans.get("operations").size() == 0);
    CHECK(f.get("/api/v1/belfry/traces/difference").status == 400);
    CHECK(f.get("/api/v1/belfry/traces/difference", {{"selection", "{ .a = }"}}).status == 400);
    CHECK(f.get("/api/v1/belfry/traces/difference", {{"selection", "{}"}, {"of", "hosts"}}).status == 400);
}

TEST_CASE("a time can be compared with an earlier one") {
    Visits f;
    const JsonView found =
        json_of(f.get("/api/v1/belfry/traces/difference", {{"start", "100"},
                                                           {"end", "130"},  // both ends belong to a range
                                                           {"selection_start", "130"},
                                                           {"selection_end", "160"}}));
    CHECK(found.int_or("others", 0) == 30);
    CHECK(found.int_or("selected", 0) == 30);
    CHECK(found.get("fields").at(0).string_or("field", "") == ".db.rows");
}

}  // namespace
}  // namespace belfry::api
