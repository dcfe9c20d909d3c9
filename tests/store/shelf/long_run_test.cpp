// 400 days of ingestion, retention and restarts on the injected clock.
#include "store/shelf/subjects.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

using namespace belfry;
using belfry::tests::Subject;

namespace {

constexpr int64_t START_MS = 1'790'000'000'000;
constexpr int64_t RETENTION_DAYS = 30;
constexpr int64_t PERIOD_DAYS = 20;  // between two comparisons
constexpr size_t PERIODS = 20;

Subject::Items items_of(Subject& subject, const store::Store& store) {
    Subject::Items out;
    REQUIRE(subject.read(store, {}, out).ok());
    return out;
}

Subject::Items without(const Subject::Items& items, const Subject::Items& others) {
    Subject::Items out;
    std::ranges::set_difference(items, others, std::inserter(out, out.end()));
    return out;
}

size_t entries_of(const std::string& directory) {
    return static_cast<size_t>(std::distance(std::filesystem::directory_iterator(directory), {}));
}

/// The reference is a second store with the same input that never flushes, restarts or expires anything.
void run_for_400_days(const tests::SubjectRow& row) {
    const tests::TempDir dir;
    ManualClock clock(START_MS);
    const auto subject = row.make(7);
    const auto twin = row.make(7);
    const Subject::Options options{.directory = dir.file("store"), .keep_ms = RETENTION_DAYS * store::DAY_MS};
    auto store = subject->open(real_file_system(), clock, options).value();
    const auto reference =
        twin->open(real_file_system(), clock, {.directory = dir.file("reference"), .keep_ms = 1'000 * store::DAY_MS})
            .value();
    std::vector<Subject::Items> written(3);  // by the end of each period
    std::vector<size_t> files;
    std::vector<size_t> descriptors;
    std::mt19937_64 random(7);
    for (size_t period = 0; period < PERIODS; ++period) {
        CAPTURE(period);
        for (int64_t day = 0; day < PERIOD_DAYS; ++day) {
            clock.advance_ms(store::DAY_MS);
            subject->write(clock.now_ms());
            twin->write(clock.now_ms());
            subject->replay(*store);
            if (random() % 7 == 0) {  // without a flush, as after kill -9
                store = nullptr;
                store = subject->open(real_file_system(), clock, options).value();
                subject->replay(*store);
            }
            REQUIRE(store->maintain().ok());
        }
        twin->replay(*reference);
        written.push_back(items_of(*twin, *reference));
        const auto newest = [&](size_t periods) {
            return without(written.back(), written[written.size() - 1 - periods]);
        };
        const Subject::Items held = items_of(*subject, *store);
        REQUIRE(!newest(1).empty());
        REQUIRE_MESSAGE(without(newest(1), held).empty(), "data within the retention period is missing");
        REQUIRE_MESSAGE(without(held, newest(3)).empty(), "expired, duplicate or unknown data is returned");
        files.push_back(entries_of(options.directory));
        descriptors.push_back(entries_of("/proc/self/fd"));
    }
    for (const std::vector<size_t>& counts : {files, descriptors}) {
        const auto middle = counts.begin() + PERIODS / 2;
        CHECK(*std::max_element(middle, counts.end()) <= *std::max_element(counts.begin(), middle) * 5 / 4);
    }
}

}  // namespace

TEST_CASE("for 400 days, a store keeps its retention period, and its files and descriptors level off") {
    for (const tests::SubjectRow& row : tests::SUBJECTS) {
        const std::string name = row.name;
        if (name == "a diary") continue;  // its compaction rewrites every file
        CAPTURE(name);
        run_for_400_days(row);
    }
}
