// 400 days of ingestion, retention, deletion and restarts on the injected clock.
#include "base/log.h"
#include "store/shelf/item_stores.h"
#include "support/heap_bytes.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

using namespace belfry;
using belfry::tests::heap_bytes;
using belfry::tests::Item;
using belfry::tests::ItemStore;

namespace {

constexpr int64_t START_MS = 1'790'000'000'000;
constexpr int64_t DAYS = 400;
constexpr int64_t RETENTION_MS = 30 * store::DAY_MS;
constexpr int64_t EXPIRY_DELAY_MS = 3 * store::DAY_MS;  // retention deletes whole files
constexpr int64_t CHECK_DAYS = 10;
constexpr size_t ITEMS_PER_DAY = 12;
constexpr uint64_t GROUPS = 8;

uint64_t entries_of(const std::string& directory) {
    return static_cast<uint64_t>(std::distance(std::filesystem::directory_iterator(directory), {}));
}

uint64_t bytes_read_by_this_thread() {
    std::ifstream io("/proc/thread-self/io");
    std::string name;
    uint64_t bytes = 0;
    io >> name >> bytes;
    REQUIRE(name == "rchar:");
    return bytes;
}

/// Retention logs a line a day, and the buffer of recent lines would look like a leak until it is full.
struct OnlyWarnings {
    OnlyWarnings() { set_log_level(LogLevel::warn); }
    ~OnlyWarnings() { set_log_level(LogLevel::info); }
};

/// One store, its WAL, and the reference model: a plain set of the items that were written and not deleted.
class LongRun {
  public:
    explicit LongRun(const ItemStore& kind) : kind_(kind), store_(open(dir_.file("store"))) {}

    void live_one_day(bool may_restart) {
        clock_.advance_ms(store::DAY_MS);
        if (random_() % 15 == 0) erase(any_group());
        ingest();
        replay();
        if (may_restart && random_() % 7 == 0) {
            if (random_() % 2 == 0) REQUIRE(store_->seal().ok());  // a clean shutdown; otherwise kill -9
            store_ = nullptr;
            store_ = open(dir_.file("store"));
            replay();
            clock_.advance_ms(1'000);  // the flush interval
        }
        REQUIRE(store_->maintain().ok());
        wal_.erase(wal_.begin(), wal_.lower_bound(store_->covered_offset()));
        REQUIRE_MESSAGE(wal_.size() <= 2 * ITEMS_PER_DAY, "a start-up would replay ever more records");
        model_.erase(model_.begin(), model_.lower_bound({clock_.now_ms() - RETENTION_MS - EXPIRY_DELAY_MS}));
    }

    void compare_with_model() const {
        std::multiset<Item> held;
        REQUIRE(kind_.read(*store_, held).ok());
        const auto retained = model_.lower_bound({clock_.now_ms() - RETENTION_MS});
        REQUIRE(retained != model_.end());
        REQUIRE_MESSAGE(std::includes(held.begin(), held.end(), retained, model_.end()),
                        "data within the retention period is missing");
        REQUIRE_MESSAGE(std::ranges::includes(model_, held),
                        "expired, deleted, duplicate or unknown data is returned; the oldest is "
                            << (clock_.now_ms() - held.begin()->time_ms) / store::DAY_MS << " days old");
    }

    /// Start-up work is measured on a snapshot, so that the store keeps running.
    [[nodiscard]] std::map<std::string, uint64_t> measure() {
        const store::StoreStatus status = store_->store_status();
        std::map<std::string, uint64_t> out{{"files", entries_of(dir_.file("store"))},
                                            {"disk bytes", status.disk_bytes},
                                            {"descriptors", entries_of("/proc/self/fd")}};
        const tests::TempDir copy;
        REQUIRE(store_->snapshot(copy.file("store"), false).ok());
        const uint64_t read_before = bytes_read_by_this_thread();
        const auto started = open(copy.file("store"));
        out["bytes read at start-up"] = bytes_read_by_this_thread() - read_before;
        return out;
    }

  private:
    struct Record {
        std::vector<Item> items;
        std::string erased_group;  // if there are no items
    };

    std::unique_ptr<store::Store> open(const std::string& directory) {
        return kind_.opener(0)
            ->open(real_file_system(), clock_, {.directory = directory, .keep_ms = RETENTION_MS})
            .value();
    }

    std::string any_group() { return {static_cast<char>('a' + random_() % GROUPS)}; }

    void erase(const std::string& group) {
        std::erase_if(model_, [&](const Item& item) { return item.group == group; });
        wal_[end_offset_++].erased_group = group;
    }

    void ingest() {
        for (size_t i = 0; i < ITEMS_PER_DAY; ++i) {
            const int64_t late_ms = i > 0 && random_() % 24 == 0 ? store::DAY_MS : 0;
            const auto unique_ms = static_cast<int64_t>(++last_id_ % 1'000);
            const Item item{clock_.now_ms() - late_ms - unique_ms, last_id_, any_group()};
            if (i % kind_.items_per_record_max == 0) ++end_offset_;
            wal_[end_offset_ - 1].items.push_back(item);
            model_.insert(item);
        }
    }

    void replay() {
        for (auto at = wal_.lower_bound(store_->applied_offset()); at != wal_.end(); ++at) {
            const auto& [offset, record] = *at;
            const Status applied = record.items.empty() ? kind_.erase(*store_, record.erased_group, offset)
                                                        : kind_.write(*store_, record.items, offset);
            REQUIRE_MESSAGE(applied.ok(), (applied.ok() ? "" : applied.error().message));
        }
    }

    const ItemStore& kind_;  // a constant
    const tests::TempDir dir_;
    ManualClock clock_{START_MS};
    std::mt19937_64 random_{7};
    std::unique_ptr<store::Store> store_;
    std::map<uint64_t, Record> wal_;  // by offset
    uint64_t end_offset_ = 0;
    uint64_t last_id_ = 0;
    std::set<Item> model_;
};

/// A quarter above the peak of the first 100 days is tolerated. Linear growth would triple the value.
void check_levels_off(const std::string& what, const std::vector<uint64_t>& values) {
    const auto settled = values.begin() + 100 / CHECK_DAYS;
    CAPTURE(what);
    std::string all;
    for (const uint64_t value : values)
        all += fmt::format(" {}", value);
    CAPTURE(all);
    CHECK(*std::max_element(settled, values.end()) <= *std::max_element(values.begin(), settled) * 5 / 4);
}

void run_for_400_days(const ItemStore& kind) {
    std::map<std::string, std::vector<uint64_t>> history;
    std::vector<uint64_t> heap;
    auto run = std::make_unique<LongRun>(kind);
    for (int64_t day = 1; day <= DAYS; ++day) {
        CAPTURE(day);
        const bool may_restart = day <= 60 || day > 300;  // a restart would hide a leak in the days between
        run->live_one_day(may_restart);
        if (day % CHECK_DAYS != 0) continue;
        run->compare_with_model();
        for (const auto& [what, value] : run->measure())
            history[what].push_back(value);
        heap.push_back(heap_bytes());
    }
    // What outlives the run belongs to the rest of the process, unless it has grown during the run.
    run = nullptr;
    const uint64_t others_bytes = std::min(heap_bytes(), std::ranges::min(heap));
    for (const uint64_t bytes : heap)
        history["heap bytes"].push_back(bytes - others_bytes);
    for (const auto& [what, values] : history)
        check_levels_off(what, values);
}

}  // namespace

TEST_CASE("for 400 days, every store matches the model, and its memory, files, descriptors and start-up level off") {
    const OnlyWarnings quiet;
    for (const ItemStore& kind : tests::item_stores::ALL) {
        const std::string name = kind.name;
        CAPTURE(name);
        run_for_400_days(kind);
    }
}

TEST_CASE("files that are written while the clock is behind do not expire early") {
    for (const ItemStore& kind : tests::item_stores::ALL) {
        CAPTURE(std::string(kind.name));
        const tests::TempDir dir;
        ManualClock clock(START_MS);
        const auto opened =
            kind.opener(1)->open(real_file_system(), clock, {.directory = dir.file("store"), .keep_ms = RETENTION_MS});
        store::Store& subject = *opened.value();
        const std::multiset<Item> written{{START_MS - 3 * store::DAY_MS, 1, "a"}, {START_MS, 2, "b"}};
        REQUIRE(kind.write(subject, {*written.begin()}, 0).ok());
        clock.jump_ms(-START_MS);
        REQUIRE(subject.compact().ok());
        clock.jump_ms(START_MS);
        REQUIRE(kind.write(subject, {*written.rbegin()}, 1).ok());
        REQUIRE(subject.compact().ok());
        REQUIRE(subject.maintain().ok());
        std::multiset<Item> held;
        REQUIRE(kind.read(subject, held).ok());
        CHECK(held == written);
    }
}
