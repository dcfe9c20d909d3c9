#include "shard/ingestion_gap.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

struct GapFixture {
    void block(int64_t duration_ms) {
        gap.update(true);
        clock.advance_ms(duration_ms);
        gap.update(true);
        gap.update(false);
    }
    [[nodiscard]] IngestionGap start() const { return {real_file_system(), clock, dir.path() + "/gap"}; }

    tests::TempDir dir;
    ManualClock clock{1'700'000'000'000};
    IngestionGap gap = start();
};

TEST_CASE_FIXTURE(GapFixture, "an ingestion gap outlasts a long outage, and a short one neither opens nor ends it") {
    block(5'000);
    CHECK_FALSE(gap.is_open(60'000));
    block(60'000);
    block(1'000);
    clock.advance_ms(118'999);
    CHECK(gap.is_open());
    clock.advance_ms(1);
    CHECK_FALSE(gap.is_open());
    CHECK(gap.is_open(1));
    block(700'000);
    clock.advance_ms(IngestionGap::RECOVERY_MS_MAX);
    CHECK_FALSE(gap.is_open());
}

TEST_CASE_FIXTURE(GapFixture, "a restart neither ends nor renews an ingestion gap") {
    block(60'000);
    clock.advance_ms(119'000);
    CHECK(start().is_open());
    clock.advance_ms(11'000);
    CHECK_FALSE(start().is_open());
    CHECK(start().is_open(1));
}

}  // namespace
}  // namespace belfry::shard
