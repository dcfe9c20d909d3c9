#include "shard/evaluation_slots.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

TEST_CASE("a query waits for its own evaluation slots only") {
    EvaluationSlots slots(1);
    query::Budget canceled({}, system_clock());
    canceled.cancel();
    std::shared_ptr<void> first = slots.take(1, canceled).value();
    CHECK_FALSE(slots.take(1, canceled).ok());
    CHECK(slots.take(2, canceled).ok());
    first.reset();
    CHECK(slots.take(1, canceled).ok());
}

}  // namespace
}  // namespace belfry::shard
