#include "journal/segment_log.h"
#include "queue/queue.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

namespace belfry::queue {
namespace {

/// A WAL with a preallocated reserve, on a disk that another program can fill.
struct ReservedWal {
    static constexpr uint64_t RESERVE_BYTES = 256 << 10;
    static constexpr uint64_t RECORD_BYTES = 4 << 10;
    tests::FaultyFileSystem files{1};
    ManualClock clock{1'700'000'000'000};
    std::unique_ptr<Queue> wal;

    explicit ReservedWal(const QueueConfig& config = {}) { open(config); }
    void open(const QueueConfig& config = {}) {
        auto log = journal::SegmentLog::open(files, clock, {.directory = "/log", .reserve_bytes = RESERVE_BYTES});
        wal = Queue::open(std::move(log).value(), clock, config).value();
    }
    void leave_free(uint64_t bytes) {
        files.set_capacity_bytes(files.disk_usage("/log").value() + bytes);
        if (wal) wal->housekeep_now();
    }
    bool append(Admission admission) const {
        const auto ticket = wal->append({.payload = std::string(RECORD_BYTES, 'x'), .admission = admission});
        return ticket.ok() && ticket->wait().ok();
    }
    /// The bytes that are accepted.
    uint64_t exhaust(Admission admission) const {
        uint64_t bytes = 0;
        while (bytes < 2 * RESERVE_BYTES && append(admission))
            bytes += RECORD_BYTES;
        return bytes;
    }
    uint64_t readable_records() const {
        uint64_t count = 0;
        for (uint64_t offset = 0; offset < wal->end_offset(0); ++offset)
            if (const auto read = wal->read(0, 0, offset, 1).value(); !read.empty() && read[0]->offset == offset)
                ++count;
        return count;
    }
};

TEST_CASE("the default disk reserve is capped in bytes, and a configured ratio is not") {
    constexpr uint64_t GIBIBYTE = 1ULL << 30;
    CHECK(required_free_bytes({}, {.total_bytes = 1024 * GIBIBYTE}) == 2 * GIBIBYTE);
    CHECK(required_free_bytes({}, {.total_bytes = 20 * GIBIBYTE}) == GIBIBYTE);
    CHECK(required_free_bytes({}, {.total_bytes = GIBIBYTE}) == 64 << 20);
    CHECK(required_free_bytes({.disk_full_ratio = 0.75}, {.total_bytes = 1024 * GIBIBYTE}) == 256 * GIBIBYTE);
    CHECK(required_free_bytes({.disk_reserve_bytes = 5 * GIBIBYTE}, {.total_bytes = 1024 * GIBIBYTE}) == 5 * GIBIBYTE);
}

TEST_CASE("monitoring data leaves a part of the disk reserve to alarms, and alarms to deletions") {
    for (const uint64_t free_bytes : {0U, 4U << 20}) {
        ReservedWal disk;
        disk.leave_free(free_bytes);
        CHECK_FALSE(disk.append(Admission::normal));
        const uint64_t accepted = disk.exhaust(Admission::monitoring);
        CHECK(accepted > ReservedWal::RESERVE_BYTES / 2);
        CHECK(accepted <= ReservedWal::RESERVE_BYTES * 3 / 4);
        CHECK(disk.wal->snapshot().rejects_monitoring);
        CHECK_FALSE(disk.wal->snapshot().rejects_metadata);
        CHECK(disk.exhaust(Admission::metadata) > ReservedWal::RESERVE_BYTES / 8);
        CHECK(disk.wal->snapshot().rejects_metadata);
        CHECK(disk.append(Admission::cleanup));

        disk.leave_free(1 << 30);
        disk.wal->housekeep_now();
        CHECK(disk.wal->snapshot().reserve_left_bytes == ReservedWal::RESERVE_BYTES);
        CHECK(disk.append(Admission::normal));
    }
}

TEST_CASE("ordinary writes do not use the disk reserve before the disk check has noticed a full disk") {
    ReservedWal disk({.housekeeping_ms = 3'600'000});
    disk.files.set_capacity_bytes(disk.files.disk_usage("/log").value());
    CHECK(disk.exhaust(Admission::normal) < ReservedWal::RESERVE_BYTES);
    CHECK(disk.wal->snapshot().disk_guard == DiskGuard::full);
    CHECK(disk.wal->snapshot().reserve_left_bytes == ReservedWal::RESERVE_BYTES);
}

TEST_CASE("the disk reserve and all records survive restarts and power cuts on a full disk") {
    ReservedWal disk;
    disk.wal.reset();  // leaves an index that the next record makes stale
    disk.open();
    REQUIRE(disk.append(Admission::normal));
    for (uint64_t records = 1; records < 6; ++records) {
        if (records % 2 == 1) disk.files.power_cut();
        disk.wal.reset();
        disk.leave_free(0);
        disk.open();
        disk.leave_free(0);
        CHECK(disk.readable_records() == records);
        REQUIRE(disk.append(Admission::metadata));
    }
}

}  // namespace
}  // namespace belfry::queue
