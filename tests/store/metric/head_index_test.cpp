#include "store/metric/head_index.h"

#include "support/heap_bytes.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("sorting the head's series takes no memory per series that has expired") {
    constexpr store::Slot EXPIRED_SERIES = 4'000'000;
    store::HeadIndex index;
    index.reserve_slots(EXPIRED_SERIES);
    std::vector<store::Slot> slots;
    for (model::HeadId id = 1; id <= 500; ++id)
        slots.push_back(index.add(id, model::Labels{{"pod", std::to_string(2'000 - id)}}, 0));
    const std::vector<store::Slot> sorted(slots.rbegin(), slots.rend());
    const uint64_t before = tests::heap_bytes();
    index.sort_by_labels(slots);
    CHECK(slots == sorted);
    CHECK(tests::heap_bytes() < before + EXPIRED_SERIES / 10);
}
