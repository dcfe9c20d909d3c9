#include "api/trace_fixture.h"

namespace belfry::api {
namespace {

JsonView calls_of(const tests::TraceFixture& f, const tests::Parameters& params) {
    const http::Response response = f.get("/api/v1/belfry/traces/calls", params);
    CHECK_MESSAGE(response.status == 200, response.body);
    auto json = JsonView::parse(response.body);
    REQUIRE(json.ok());
    return *json;
}

TEST_CASE("equal calls of many traces are one, with the time of each on the critical path") {
    tests::TraceFixture f;
    for (uint64_t trace = 1; trace <= 3; ++trace) {
        f.traces.add(
            {.trace = trace, .id = 1, .name = "visit", .service = "web", .start_ms = 10'000, .duration_ms = 100});
        // Two at once: everybody waits for the slower one.
        f.traces.add({.trace = trace, .id = 2, .parent = 1, .name = "fast", .start_ms = 10'010, .duration_ms = 20});
        f.traces.add({.trace = trace, .id = 3, .parent = 1, .name = "slow", .start_ms = 10'010, .duration_ms = 80});
        // It goes on after its parent has ended.
        f.traces.add({.trace = trace, .id = 4, .parent = 3, .name = "late", .start_ms = 10'050, .duration_ms = 500});
    }
    const JsonView found = calls_of(f, {{"q", "{ name = \"visit\" }"}});
    CHECK(found.int_or("traces", 0) == 3);
    CHECK(found.int_or("left_out", 9) == 0);
    std::string all;
    for (size_t i = 0; i < found.get("calls").size(); ++i) {
        const JsonView call = found.get("calls").at(i);
        all += fmt::format("{}<{} x{} self {} critical {}\n", call.string_or("name", ""), call.int_or("parent", 9),
                           call.int_or("count", 0), call.double_or("self_ms", 0), call.double_or("critical_ms", 0));
    }
    CHECK(all ==
          "visit<-1 x3 self 60 critical 60\n"
          "fast<0 x3 self 60 critical 0\n"
          "slow<0 x3 self 120 critical 120\n"
          "late<2 x3 self 1500 critical 120\n");
}

}  // namespace
}  // namespace belfry::api
