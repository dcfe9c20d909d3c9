#include "datapath/data_path.h"

#include "journal/segment_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

namespace belfry::datapath {
namespace {

constexpr int64_t WAIT_MS = 30'000;

/// A data path in a directory of its own.
struct Instance {
    tests::TempDir dir;
    const Layout data{dir.path()};
    config::Config config;
    cluster::Leadership leadership;
    std::unique_ptr<DataPath> path;

    Status open() {
        path.reset();
        journal::JournalConfig settings = config.journal;
        settings.directory = data.wal();
        auto log = TRY(journal::SegmentLog::open(real_file_system(), system_clock(), settings));
        auto wal = TRY(queue::Queue::open(std::move(log), system_clock(), config.queue));
        path = TRY(DataPath::open({real_file_system(), system_clock(), config, data, leadership}, std::move(wal),
                                  config.metric_store));
        for (const StoreComponent* store : path->stores())
            REQUIRE(store->topic_consumer().catch_up(WAIT_MS));
        path->start();
        return {};
    }
    void write_lines(int count, std::string_view text = "paid") const {
        ingest::LineBuilder lines = path->logs().writer().begin(model::DEFAULT_TENANT);
        lines.begin_stream({{"app", "shop"}});
        for (int i = 0; i < count; ++i)
            lines.add(system_clock().now_ns() - 1'000 - i, text);
        REQUIRE(path->logs().writer().write(std::move(lines)).ok());
        REQUIRE(path->logs().topic_consumer().catch_up(WAIT_MS));
    }
    [[nodiscard]] uint64_t stored_lines() const { return stored("logs"); }
    [[nodiscard]] uint64_t stored(std::string_view store) const {
        api::StatusFacts status;
        path->add_status(status);
        return std::ranges::find(status.stores, store, &api::StoreFacts::id)->samples;
    }
};

TEST_CASE("several data paths in one process keep their data apart and restart independently") {
    Instance first;
    Instance second;
    REQUIRE(first.open().ok());
    REQUIRE(second.open().ok());
    first.write_lines(3);
    second.write_lines(5);
    REQUIRE(first.open().ok());
    second.write_lines(2);
    CHECK(first.stored_lines() == 3);
    CHECK(second.stored_lines() == 7);
}

TEST_CASE("the snapshot of a data path opens as another one beside it") {
    Instance source;
    REQUIRE(source.open().ok());
    source.write_lines(4);
    Instance copy;
    REQUIRE(source.path->snapshot(copy.data, true).ok());
    REQUIRE(copy.open().ok());
    copy.write_lines(1);
    CHECK(copy.stored_lines() == 5);
    CHECK(source.stored_lines() == 4);
}

TEST_CASE("log counters are complete after a crash, whether or not their lines were flushed") {
    for (const bool is_flushed : {false, true}) {
        Instance running;
        REQUIRE(running.open().ok());
        running.write_lines(3, "ERROR declined");
        running.path->logs().write_counts();
        running.write_lines(4, "ERROR declined");
        if (is_flushed) REQUIRE(running.path->logs().topic_consumer().flush().ok());
        Instance restarted;
        std::filesystem::copy(running.dir.path(), restarted.dir.path(), std::filesystem::copy_options::recursive);
        REQUIRE(restarted.open().ok());
        restarted.path->logs().write_counts();
        REQUIRE(restarted.path->metrics().topic_consumer().catch_up(WAIT_MS));
        CHECK(restarted.stored("metric") == 7);
        CHECK(restarted.stored_lines() == 7);
    }
}

TEST_CASE("a data path whose store is missing does not open, and opens again when it is back") {
    FileSystem& files = real_file_system();
    Instance instance;
    REQUIRE(instance.open().ok());
    instance.write_lines(2);
    instance.path.reset();
    REQUIRE(files.rename(instance.data.path_of(entry::LOGS), instance.dir.file("away")).ok());
    const Status opened = instance.open();
    REQUIRE(!opened.ok());
    CHECK(opened.error().message.find("logs/manifest is missing") != std::string::npos);
    REQUIRE(files.rename(instance.dir.file("away"), instance.data.path_of(entry::LOGS)).ok());
    REQUIRE(instance.open().ok());
    CHECK(instance.stored_lines() == 2);
}

}  // namespace
}  // namespace belfry::datapath
