#include "query/budget.h"

#include "app/current_source.h"
#include "support/memory_source.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("all queries together have one budget of memory, and each gives back what it had") {
    ManualClock clock(0);
    query::BudgetLimits limits{.memory_bytes_max = 0};
    limits.all_memory = std::make_shared<query::MemoryPool>(100 << 20);
    {
        query::Budget first(limits, clock);
        query::Budget second(limits, clock);
        REQUIRE(first.charge_memory(70 << 20).ok());
        const Status busy = second.charge_memory(50 << 20);
        REQUIRE_FALSE(busy.ok());
        CHECK(busy.error().code == Code::try_again);  // others have it now
        const Status too_much = second.charge_memory(101 << 20);
        REQUIRE_FALSE(too_much.ok());
        CHECK(too_much.error().code == Code::exhausted);  // it would never fit
        CHECK(too_much.error().message.find("query.all_memory_bytes_max") != std::string::npos);
        first.release_memory(40 << 20);
        CHECK(second.charge_memory(50 << 20).ok());
        CHECK(limits.all_memory->used() == 80 << 20);
    }
    CHECK(limits.all_memory->used() == 0);
}

TEST_CASE("a query waits once for what was acknowledged before, however many selectors it has") {
    ManualClock clock(0);
    const test::MemorySource stored;
    int waits = 0;
    const app::CurrentSource source(stored, [&] { ++waits; });
    for (int queries = 1; queries <= 2; ++queries) {
        query::Context context("default", {}, clock);
        for (int i = 0; i < 5; ++i)
            (void)source.select(context, {}, {0, 1'000});
        CHECK(waits == queries);
    }
}
