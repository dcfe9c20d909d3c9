#include "store/shelf/disk_budget.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::store {
namespace {

FileEntry whole_day_file(int32_t day, uint64_t bytes, FileKind kind = FileKind::part) {
    return {.name = std::to_string(day),
            .kind = kind,
            .first_day = day,
            .last_day = day,
            .min_ms = day * DAY_MS,
            .max_ms = (day + 1) * DAY_MS - 1,
            .items = 1,
            .bytes = bytes};
}

}  // namespace

TEST_CASE("the disk budget keeps exactly the newest days that fit, whichever store has them") {
    for (uint32_t seed = 0; seed < 100; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        const uint64_t bytes_max = random() % 2'000;
        std::vector<StoreFiles> stores(4);
        std::vector<std::set<std::string>> expected(stores.size());
        uint64_t newer_bytes = 0;
        for (int32_t day = 30; day > 0; --day) {
            const size_t owner = random() % stores.size();
            const FileEntry& file = stores[owner].files.emplace_back(whole_day_file(day, 1 + random() % 100));
            newer_bytes += file.bytes;
            if (newer_bytes > bytes_max) expected[owner].insert(file.name);
        }
        CHECK(plan_eviction(stores, bytes_max) == expected);
    }
}

TEST_CASE("the disk budget counts flushed files, and evicts future-dated data first") {
    const std::vector<StoreFiles> stores = {
        {{whole_day_file(1, 10, FileKind::seal), whole_day_file(2, 10)}, {}},
        {{whole_day_file(3, 10), whole_day_file(900, 10)}, {.future_from_ms = 5 * DAY_MS}}};
    CHECK(plan_eviction(stores, 30) == std::vector<std::set<std::string>>{{}, {"900"}});
    CHECK(plan_eviction(stores, 20) == plan_eviction(stores, 30));  // the flushed file is older than the parts
    CHECK(plan_eviction(stores, 1) == std::vector<std::set<std::string>>{{"2"}, {"3", "900"}});
}

TEST_CASE("the disk budget's forecast uses the last week") {
    CHECK_FALSE(growth_bytes_per_day({}, 20 * DAY_MS));
    CHECK(growth_bytes_per_day({whole_day_file(19, 700)}, 20 * DAY_MS).value() == doctest::Approx(700));
    CHECK(growth_bytes_per_day({whole_day_file(1, 9'000), whole_day_file(19, 700)}, 20 * DAY_MS).value() ==
          doctest::Approx(100));
}

}  // namespace belfry::store
