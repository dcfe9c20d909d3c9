#include "api/trace_fixture.h"

using namespace belfry;

TEST_CASE("groups of spans have names for their parts, quantiles and an example") {
    tests::TraceFixture f;
    f.traces.add(
        {.trace = 1,
         .id = 2,
         .start_ms = 1'000,
         .duration_ms = 10,
         .attributes = {{"messaging.system", std::string("kafka")}, {"messaging.destination", std::string("a")}},
         .kind = model::SpanKind::producer});
    const http::Response answer = f.get("/api/v1/belfry/traces/queues");
    CHECK(answer.status == 200);
    const auto row = JsonView::parse(answer.body)->get("queues").at(0);
    CHECK(row.string_or("service", "") == "shop");
    CHECK(row.string_or("system", "") == "kafka");
    CHECK(row.string_or("queue", "") == "a");
    CHECK(row.string_or("does", "") == "send");
    CHECK(row.int_or("count", 0) == 1);
    CHECK(row.double_or("p50_ms", 0) == doctest::Approx(10).epsilon(0.04));
    CHECK(row.string_or("trace", "") == "00000000000000000000000000000001");
    CHECK(f.get("/api/v1/belfry/traces/exceptions").body == R"({"exceptions":[],"more":false})");
    CHECK(f.get("/api/v1/belfry/traces/databases", {{"limit", "0"}}).status == 400);
    CHECK(f.get("/api/v1/belfry/traces/outside", {{"start", "soon"}}).status == 400);
}
