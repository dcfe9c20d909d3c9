#include "shard/evaluation_slots.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

struct SlotFixture {
    using Ticket = EvaluationSlots::Ticket;
    using enum Ticket::Hold;
    SlotFixture() { canceled.cancel(); }
    EvaluationSlots slots{1};
    query::Budget canceled{{}, system_clock()};  // fails instead of waiting
};

TEST_CASE_FIXTURE(SlotFixture, "a query waits for its own evaluation slots only, in the order of its reads") {
    std::optional<Ticket> first(std::in_place, slots, 1, 0);
    Ticket second(slots, 1, 1);
    CHECK_FALSE(second.take(until_read, canceled).ok());
    CHECK(first->take(until_read, canceled).ok());
    CHECK(Ticket(slots, 2, 5).take(until_read, canceled).ok());
    first.reset();
    CHECK(second.take(until_read, canceled).ok());
}

TEST_CASE_FIXTURE(SlotFixture,
                  "an overtaken aggregation exceeds the slots instead of deadlocking, and a search waits") {
    Ticket later(slots, 1, 7);
    REQUIRE(later.take(until_read, canceled).ok());
    CHECK_FALSE(Ticket(slots, 1, 0).take(while_running, {{.wall_ms_max = 250}, system_clock()}).ok());
    CHECK(Ticket(slots, 1, 0).take(until_read, {{}, system_clock()}).ok());
}

TEST_CASE_FIXTURE(SlotFixture, "only the first shard of a query holds more than a share of its memory limit") {
    std::optional<Ticket> first(std::in_place, slots, 1, 0);
    Ticket second(slots, 1, 1);
    const uint64_t limit = canceled.limits().memory_bytes_max;
    CHECK(first->admit_memory(canceled, limit).ok());
    CHECK(second.admit_memory(canceled, limit / 2).ok());
    CHECK_FALSE(second.admit_memory(canceled, limit).ok());
    first.reset();
    CHECK(second.admit_memory(canceled, limit).ok());
}

}  // namespace
}  // namespace belfry::shard
