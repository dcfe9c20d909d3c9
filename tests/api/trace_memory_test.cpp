#include "api/trace_memory.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("a trace is not serialized while other queries hold the memory for it, and is charged once") {
    const std::string text(600'000, 'x');
    model::SpanBatch trace;
    trace.attributes.push_back({"body", {.kind = model::ValueKind::text, .text = text}});
    trace.spans.emplace_back().attributes = {.begin = 0, .count = 1};
    const ManualClock clock(1);
    const query::BudgetLimits limits{.all_memory = std::make_shared<query::MemoryPool>(1'000'000)};
    query::Budget first(limits, clock);
    query::Budget second(limits, clock);
    bool second_has_run = false;
    const Status charged = api::charge_serialization(first, trace, [&] {
        const Status refused = api::charge_serialization(second, trace, [&] {
            second_has_run = true;
            return text.size();
        });
        CHECK((!refused.ok() && refused.error().code == Code::try_again));
        return text.size() + 100;
    });
    CHECK(charged.ok());
    CHECK_FALSE(second_has_run);
    CHECK(limits.all_memory->used() == text.size() + 100);
}
