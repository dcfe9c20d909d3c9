#include "shard/ingestion_gap.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

TEST_CASE("an ingestion gap outlasts a long outage, and a short one neither opens nor ends it") {
    IngestionGap gap;
    const auto block = [&](int64_t from_ms, int64_t to_ms) {
        gap.update(true, from_ms);
        gap.update(true, to_ms);
        gap.update(false, to_ms);
    };
    block(0, 5'000);
    CHECK_FALSE(gap.is_open(5'000));
    block(10'000, 70'000);
    block(75'000, 76'000);
    CHECK(gap.is_open(189'999));
    CHECK_FALSE(gap.is_open(190'000));
    block(200'000, 900'000);
    CHECK_FALSE(gap.is_open(900'000 + IngestionGap::RECOVERY_MS_MAX));
}

}  // namespace
}  // namespace belfry::shard
