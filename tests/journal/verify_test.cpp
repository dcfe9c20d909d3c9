#include "journal/verify.h"

#include "journal/inventory.h"
#include "journal/link_log.h"
#include "journal/segment.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::journal;

namespace {

/// One segment with three blocks of 1,000 bytes.
struct ThreeBlocks {
    static constexpr uint64_t IN_SECOND = 4096 + 1'700;
    static constexpr uint64_t IN_LAST = 4096 + 2'800;

    tests::FaultyFileSystem files{1};
    ManualClock clock{1'000};
    JournalConfig config{.directory = "/verified", .segment_bytes = 64 << 10};
    const std::string segment = "/verified/" + Segment::file_name(1);
    std::unique_ptr<SegmentLog> log;
    PartitionId id = 0;

    explicit ThreeBlocks(bool is_replica = false) {
        if (is_replica) config.committed_below = 100;
        log = SegmentLog::open(files, clock, config, [](const Error&) {}).value();
        id = log->open_partition("t").value();
        for (int i = 0; i < 3; ++i)
            append();
    }
    /// Returns the block's offset.
    uint64_t append() {
        const std::string body(1'000, 'x');
        const LogEntry entry{.partition = id, .time_ms = 1, .body = body};
        const LogPosition position = log->append({&entry, 1}).value()[0];
        log->commit(position.index).value();
        return position.offset;
    }
    [[nodiscard]] Reclaim plan(uint64_t live_from) const {
        return {.live_from = {UINT64_MAX, live_from}, .below_index = log->tail(), .urgent = true};
    }
    void archive_closed_segments() {
        REQUIRE(log->reclaim(plan(2)).value() == Reclaimed::some);
        REQUIRE(log->forget_below(log->tail()).ok());
    }
    ~ThreeBlocks() { forget_corruption_below(config.directory); }
};

}  // namespace

TEST_CASE("a bad last block is corruption only once its segment is closed") {
    ThreeBlocks t;
    CHECK(verify_segment(t.files, t.segment, nullptr).ok());
    t.files.flip_bit(t.segment, ThreeBlocks::IN_LAST, 1);
    CHECK(verify_segment(t.files, t.segment, nullptr).ok());
    SUBCASE("by a newer segment") {
        REQUIRE(t.log->end_part().ok());
    }
    SUBCASE("by a shutdown") {
        t.log.reset();
    }
    CHECK(verify_segment(t.files, t.segment, nullptr).error().code == Code::damaged);
}

TEST_CASE("a synced block of the open segment is verified, at the pace of the caller") {
    ThreeBlocks t;
    t.files.flip_bit(t.segment, ThreeBlocks::IN_SECOND, 1);
    CHECK(verify_segment(t.files, t.segment, nullptr).error().code == Code::damaged);
    const ReadPace stop = [](uint64_t) { return Status(make_error(Code::unavailable, "stopping")); };
    CHECK(verify_segment(t.files, t.segment, stop).error().code == Code::unavailable);
}

TEST_CASE("a replica does not read past a corrupt block") {
    ThreeBlocks t(true);
    t.files.flip_bit(t.segment, ThreeBlocks::IN_SECOND, 1);
    CHECK(t.log->read({.partition = t.id, .offset = 0, .limit_bytes = 1 << 20}).error().code == Code::damaged);
    CHECK(corruption_below(t.config.directory).at(0).name == Segment::file_name(1));
}

TEST_CASE("a replica does not cut off a corrupt last block after a clean shutdown") {
    ThreeBlocks t(true);
    t.log.reset();
    t.files.flip_bit(t.segment, ThreeBlocks::IN_LAST, 1);
    CHECK(SegmentLog::open(t.files, t.clock, t.config).error().code == Code::corrupt);
}

TEST_CASE("a journal that fails to open leaves its segments unchanged") {
    ThreeBlocks t(true);
    REQUIRE(t.log->end_part().ok());
    t.log.reset();
    const std::string before = t.files.content(t.segment);
    t.files.flip_bit("/verified/" + Segment::file_name(2), 0, 1);
    CHECK(SegmentLog::open(t.files, t.clock, t.config).error().code == Code::corrupt);
    CHECK(t.files.content(t.segment) == before);
}

TEST_CASE("a deleted or truncated segment is reported") {
    for (const bool is_replica : {false, true})
        for (const bool is_deleted : {false, true}) {
            ThreeBlocks t(is_replica);
            REQUIRE(t.log->end_part().ok());
            t.log.reset();
            if (is_deleted)
                REQUIRE(t.files.remove(t.segment).ok());
            else
                t.files.set_content(t.segment, t.files.content(t.segment).substr(0, ThreeBlocks::IN_SECOND));
            CHECK(is_missing_file(t.files, t.segment) == is_deleted);
            const auto log = SegmentLog::open(t.files, t.clock, t.config);
            if (is_replica)
                CHECK(log.error().code == Code::corrupt);
            else
                CHECK(log.value()->damaged().size() == 1);
        }
}

TEST_CASE("a power cut during retention does not look like a missing segment") {
    for (uint64_t operations = 0; operations < 16; ++operations) {
        ThreeBlocks t;
        REQUIRE(t.log->end_part().ok());
        t.files.die_after_operations(operations);
        (void)t.log->forget_below(t.log->tail());
        t.log.reset();
        t.files.power_cut();
        CHECK(missing_files(t.files, t.config.directory).empty());
    }
}

TEST_CASE("any segment or archive that is deleted with its index files is reported, and offsets are not reused") {
    for (const bool is_replica : {false, true})
        for (const std::string_view victim : {"-", "00000000000000000002.", "00000000000000000003."}) {
            CAPTURE(victim);
            ThreeBlocks t(is_replica);
            REQUIRE(t.log->end_part().ok());
            t.archive_closed_segments();
            t.append();
            REQUIRE(t.log->end_part().ok());
            const uint64_t last_offset = t.append();
            t.log.reset();
            const std::vector<std::string> names = t.files.list(t.config.directory).value();
            for (const std::string& name : names)
                if (name.starts_with("0") && name.find(victim) != std::string::npos)
                    REQUIRE(t.files.remove("/verified/" + name).ok());
            CHECK(missing_files(t.files, t.config.directory).size() == 1);
            CHECK(link_log(t.files, t.config.directory, "/copy").error().code == Code::damaged);
            auto log = SegmentLog::open(t.files, t.clock, t.config);
            if (is_replica) {
                CHECK(log.error().code == Code::corrupt);
                continue;
            }
            t.log = std::move(log).value();
            CHECK(t.log->damaged().size() == 1);
            CHECK(t.append() > last_offset);
            CHECK(missing_files(t.files, t.config.directory).empty());
        }
}

TEST_CASE("a power cut during rotation or garbage collection does not look like a missing file") {
    for (uint64_t operations = 0; operations < 90; ++operations) {
        ThreeBlocks t;
        t.files.die_after_operations(operations);
        if (t.log->end_part().ok() && t.log->reclaim(t.plan(2)).ok() && t.log->forget_below(t.log->tail()).ok())
            (void)t.log->reclaim(t.plan(3));
        t.log.reset();
        t.files.power_cut();
        CHECK(missing_files(t.files, t.config.directory).empty());
    }
}
