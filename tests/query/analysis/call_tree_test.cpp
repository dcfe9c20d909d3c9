#include "query/analysis/call_tree.h"

#include "model/span_text.h"
#include "support/memory_traces.h"

#include <doctest/doctest.h>

namespace belfry::analysis {
namespace {

TEST_CASE("calls beyond the limit count for those that made them") {
    test::MemoryTraces traces;
    traces.add({.id = 1, .name = "root", .duration_ms = 1'000'000});
    for (uint64_t i = 2; i <= CallTree::CALLS_MAX + 10; ++i)
        traces.add({.id = i,
                    .parent = 1,
                    .name = "item " + std::to_string(i),
                    .start_ms = static_cast<int64_t>(i) * 10,
                    .duration_ms = 2});
    CallTree calls;
    ManualClock clock{0};
    query::Context context("default", {}, clock);
    REQUIRE(traces
                .find(context, *model::parse_trace_id("1"),
                      [&](const model::SpanBatch& trace) {
                          traceql::TraceView view(trace);
                          calls.add(view);
                      })
                .ok());
    CHECK(calls.left_out() == 10);
    REQUIRE(calls.calls().size() == CallTree::CALLS_MAX);
    CHECK(calls.calls()[0].self_ns / 1'000'000 == 1'000'000 - 2 * static_cast<int64_t>(CallTree::CALLS_MAX + 9) + 20);
}

}  // namespace
}  // namespace belfry::analysis
