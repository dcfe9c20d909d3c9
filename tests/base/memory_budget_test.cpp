#include "base/cardinality_budget.h"
#include "base/memory_ceiling.h"
#include "base/request_memory.h"

#include <doctest/doctest.h>

namespace belfry {

TEST_CASE("one owner leaves a fifth of the cardinality budget to the others") {
    const auto budget = std::make_shared<CardinalityBudget>(1'600);
    CardinalityAccount series(budget);
    CHECK_FALSE(series.has_rejected_recently(0));
    while (series.admit({.bytes = 10, .owner_bytes = series.bytes()}))
        series.set(series.bytes() + 10);
    CHECK(budget->used_bytes() == 1'280);
    CHECK(series.admit({.bytes = 320}));
    CHECK_FALSE(series.admit({.bytes = 321}));
    CHECK(series.has_rejected_recently(60'000));
    CHECK_FALSE(series.has_rejected_recently(3'600'000));
}

TEST_CASE("monitoring exceeds a full cardinality budget by at most an eighth") {
    constexpr uint64_t MIB = 1 << 20;
    CardinalityAccount series(std::make_shared<CardinalityBudget>(80 * MIB));
    series.set(80 * MIB);
    while (series.bytes() < 200 * MIB && series.admit({.bytes = MIB, .is_monitoring = true}))
        series.set(series.bytes() + MIB);
    CHECK(series.bytes() == 90 * MIB);
    series.set(89 * MIB);
    CHECK(series.admit({.bytes = MIB, .is_monitoring = true}));
}

TEST_CASE("small requests do not keep an oversized one waiting") {
    RequestMemory memory(1 << 20);
    const RequestMemory::Hold small(memory, RequestMemory::SMALL_BYTES);
    CHECK_NOTHROW(RequestMemory::Hold(memory, 8 << 20));  // would block forever
}

TEST_CASE("a full cardinality budget admits monitoring and a minimum of each dimension") {
    const auto budget = std::make_shared<CardinalityBudget>(1'600);
    CardinalityAccount streams(budget);
    {
        CardinalityAccount configured(budget, false);
        configured.set(5'000);
        CHECK(configured.admit({.bytes = 500}));
        CHECK(streams.admit({.bytes = 100}));
        CHECK_FALSE(streams.admit({.bytes = 101}));
        CHECK(streams.admit({.bytes = 101, .is_monitoring = true}));
        CHECK_FALSE(streams.admit({.bytes = 101, .owner_bytes = 201, .is_monitoring = true}));
    }
    CHECK(budget->used_bytes() == 0);
}

TEST_CASE("the memory ceiling trims the heap before it sheds work") {
    static uint64_t used_bytes = 0;
    used_bytes = 900;
    set_memory_ceiling({.bytes = 1'000, .measure = [] { return used_bytes; }, .trim = [] { used_bytes = 500; }});
    CHECK(has_memory_for(100));
    CHECK(used_bytes == 900);
    CHECK(has_memory_for(500));
    CHECK_FALSE(has_memory_for(501));
    set_memory_ceiling({});
    CHECK(has_memory_for(1ULL << 40));
}

}  // namespace belfry
