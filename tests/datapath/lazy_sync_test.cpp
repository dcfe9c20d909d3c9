#include "datapath/write_ahead_files.h"
#include "ingest/logs/source_positions.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

namespace belfry::lazy_sync_test {
namespace {

using queue::Durability;

struct Wal {
    tests::FaultyFileSystem files;
    ManualClock clock{1'700'000'000'000};
    queue::QueueConfig config;
    std::unique_ptr<queue::Queue> queue;

    explicit Wal(uint64_t seed = 1, const queue::QueueConfig& with = {}) : files(seed), config(with) { open(); }
    void open() {
        queue.reset();
        auto log = journal::SegmentLog::open(files, clock, {.directory = "/log"}, [](const Error&) {});
        queue = queue::Queue::open(std::move(log).value(), clock, config).value();
    }
    /// The offset behind the record.
    uint64_t append(Durability durability) const {
        return queue->append({.payload = std::string(700, 'x'), .durability = durability}).value().wait().value() + 1;
    }
};

TEST_CASE("lazy records are visible at once, survive a kill, and share one sync per interval") {
    Wal wal;
    const auto consumer = wal.queue->add_consumer({.name = "view", .reads_unsynced = true});
    const uint64_t before = wal.files.sync_count();
    for (int i = 0; i < 3; ++i) {
        wal.append(Durability::lazy);
        CHECK(consumer.value()->poll(0).value().size() == 1);
        CHECK(wal.files.sync_count() == before);
        wal.clock.advance_ms(wal.config.lazy_sync_ms / 3 + 1);
    }
    wal.queue->housekeep_now();
    wal.queue->housekeep_now();  // the writer has now completed a round at the new time
    CHECK(wal.files.sync_count() == before + 1);
    REQUIRE(wal.queue->sync().ok());
    CHECK(wal.files.sync_count() == before + 1);

    Wal killed;
    killed.append(Durability::lazy);
    killed.files.process_kill();
    killed.open();
    CHECK(killed.queue->end_offset(0) == 1);
}

TEST_CASE("a lazy sync interval of 0 syncs every record") {
    const Wal wal(1, {.lazy_sync_ms = 0});
    const uint64_t before = wal.files.sync_count();
    wal.append(Durability::lazy);
    CHECK(wal.files.sync_count() == before + 1);
}

TEST_CASE("after a failed lazy sync, no view can save its offset and writes are rejected") {
    Wal wal;
    wal.append(Durability::lazy);
    wal.files.fail_next_sync();
    CHECK_FALSE(wal.queue->sync().ok());
    CHECK_FALSE(wal.queue->sync().ok());
    CHECK_FALSE(wal.queue->accepting().ok());
}

TEST_CASE("a power failure loses only lazy records whose offsets nobody can have saved") {
    uint64_t lost = 0;
    for (uint64_t seed = 0; seed < 40; ++seed) {
        CAPTURE(seed);
        Wal wal(seed);
        auto consumer = wal.queue->add_consumer({.name = "forwarder"}).value();
        wal.append(Durability::lazy);
        uint64_t promised = wal.append(Durability::lazy);
        datapath::WriteAheadFiles store_files(wal.files, *wal.queue);
        switch (seed % 4) {
            case 0: promised = wal.append(Durability::synced); break;
            case 1: REQUIRE(consumer->poll(0).value().size() == 2); break;
            case 2: REQUIRE(wal.queue->read(0, 0, 0, 1 << 20).value().size() == 2); break;
            default: REQUIRE(write_file_atomically(store_files, "/store/manifest", "2").ok());
        }
        wal.append(Durability::lazy);
        const uint64_t end = wal.append(Durability::lazy);
        consumer.reset();
        wal.files.power_cut();
        wal.open();
        CHECK(wal.queue->end_offset(0) >= promised);
        CHECK(wal.queue->snapshot().quarantined.empty());
        lost += end - wal.queue->end_offset(0);
    }
    CHECK(lost > 0);
}

struct Tailer {
    ingest::LogWriter writer;
    std::unique_ptr<ingest::SourcePositions> positions;

    explicit Tailer(Wal& wal)
        : writer(wal.clock, *wal.queue, {}),
          positions(ingest::SourcePositions::open(*wal.queue, wal.files, "/data/positions").value()) {}
    [[nodiscard]] uint64_t position() const {
        const auto found = positions->find("file");
        return found.empty() ? 0 : std::stoull(found[0].second);
    }
    void read_line() {
        ingest::LineBuilder lines = writer.begin("default");
        lines.begin_stream({{"job", "tail"}});
        lines.add(lines.now_ns(), "a line");
        const auto write = positions->begin(writer, std::move(lines), {{"file", std::to_string(position() + 1)}});
        REQUIRE(positions->finish(writer, write.value()).value().accepted == 1);
    }
    void pass(int64_t seconds) const {
        for (int64_t i = 0; i < seconds; ++i)
            positions->keep_up();
    }
};

TEST_CASE("after power failures, a read position matches the lazy lines that survived") {
    Wal wal;
    std::mt19937 random(1);
    for (int round = 0; round < 40; ++round) {
        {
            Tailer tailer(wal);
            REQUIRE(tailer.position() == wal.queue->end_offset(static_cast<uint32_t>(queue::Topic::logs)));
            for (int i = 0; i < 8; ++i) {
                tailer.read_line();
                if (random() % 6 == 0) REQUIRE(tailer.positions->save().ok());
            }
        }
        wal.files.power_cut();
        wal.open();
    }
}

TEST_CASE("read positions are checkpointed lazily unless the WAL lacks them") {
    using ingest::SourcePositions;
    Wal wal;
    Tailer tailer(wal);
    const auto saves_within = [&](int64_t seconds) {
        const std::string before = wal.files.content("/data/positions");
        tailer.pass(seconds);
        return wal.files.content("/data/positions") != before;
    };
    tailer.read_line();
    tailer.positions->set_lazily({{"watermark", "1"}});
    CHECK_FALSE(saves_within(60));
    CHECK(saves_within(SourcePositions::CHECKPOINT_EVERY));
    tailer.positions->set({{"rotated", "1"}});
    CHECK(saves_within(SourcePositions::SAVE_EVERY));
    tailer.read_line();
    REQUIRE(wal.queue->append(queue::Topic::spans, std::string(SourcePositions::CHECKPOINT_BYTES, 'x'))->wait().ok());
    wal.queue->housekeep_now();
    CHECK(saves_within(SourcePositions::SAVE_EVERY));
}

}  // namespace
}  // namespace belfry::lazy_sync_test
