#include "app/backup/snapshots.h"

#include "support/temp_dir.h"
#include "support/watched_files.h"

#include <doctest/doctest.h>

namespace belfry::app {
namespace {

TEST_CASE("a snapshot for another node is not listed, and does not survive a crash") {
    const tests::TempDir data;
    FileSystem& files = real_file_system();
    ManualClock clock{1'000'000};
    const Snapshots::Parts parts{
        .files = files,
        .clock = clock,
        .directory = data.file("snapshots"),
        .data = data.path(),
        .copy_to = [&](const std::string& directory, bool) { return files.make_dirs(directory); },
        .copy_node_files = nullptr};
    Snapshots snapshots(parts);
    const std::string kept = snapshots.make(true).value();
    REQUIRE(snapshots.remove_copy(snapshots.make_copy().value()).ok());
    const std::string copy = snapshots.make_copy().value();
    CHECK(files.list(parts.directory).value().size() == 2);
    CHECK(snapshots.list().value().size() == 1);
    CHECK(snapshots.remove(copy).error().code == Code::not_found);

    REQUIRE(Snapshots(parts).clean().ok());
    CHECK(files.list(parts.directory).value() == std::vector{kept});
}

TEST_CASE("canceled snapshots and backups fail and leave no files") {
    const tests::TempDir data;
    FileSystem& files = real_file_system();
    ManualClock clock{1'000'000};
    Snapshots snapshots({.files = files,
                         .clock = clock,
                         .directory = data.file("snapshots"),
                         .data = data.path(),
                         .copy_to = [&](const std::string& directory, bool) -> Status {
                             TRY(files.make_dirs(directory));
                             return write_file_atomically(files, directory + "/file", "content");
                         },
                         .copy_node_files = nullptr,
                         .pace = [](uint64_t bytes) -> Status {
                             if (bytes == 0) return {};
                             return make_error(Code::unavailable, "canceled");
                         }});
    CHECK(!snapshots.make(true).ok());
    CHECK(!snapshots.make_copy().ok());
    std::string part;
    CHECK(!snapshots.stream().value()(part).ok());
    CHECK(files.list(data.file("snapshots")).value().empty());
}

Snapshots::Parts parts_with_three_files(FileSystem& files, Clock& clock, const tests::TempDir& data) {
    return {.files = files,
            .clock = clock,
            .directory = data.file("snapshots"),
            .data = data.path(),
            .copy_to = [&files](const std::string& directory, bool) -> Status {
                TRY(files.make_dirs(directory + "/store"));
                for (const char* name : {"/store/a", "/store/b", "/c"})
                    TRY(write_file_atomically(files, directory + name, "12345"));
                return {};
            },
            .copy_node_files = nullptr};
}

TEST_CASE("a deletion that stops at any step leaves the whole snapshot or none") {
    bool is_done = false;
    for (int steps = 0; !is_done; ++steps) {
        REQUIRE(steps < 100);
        const tests::TempDir data;
        ManualClock clock{1'000'000};
        Snapshots snapshots(parts_with_three_files(real_file_system(), clock, data));
        const std::string name = snapshots.make(true).value();
        int steps_left = steps;
        tests::WatchedFiles dying([&](std::string_view, const std::string&) -> Status {
            if (steps_left-- > 0) return {};
            return make_error(Code::internal, "killed");
        });
        is_done = Snapshots(parts_with_three_files(dying, clock, data)).remove(name).ok();

        const std::vector<Snapshots::Entry> listed = snapshots.list().value();
        for (const Snapshots::Entry& entry : listed)
            CHECK(entry.bytes == 15);
        REQUIRE(snapshots.clean().ok());
        CHECK(real_file_system().list(data.file("snapshots")).value().size() == listed.size());
    }
}

TEST_CASE("snapshots are listed while others are deleted") {
    const tests::TempDir data;
    ManualClock clock{1'000'000};
    Snapshots snapshots(parts_with_three_files(real_file_system(), clock, data));
    std::vector<std::string> names(30);
    for (std::string& name : names)
        name = snapshots.make(true).value();
    std::atomic<bool> is_deleting = true;
    const std::jthread deleter([&] {
        for (const std::string& name : names)
            CHECK(snapshots.remove(name).ok());
        is_deleting = false;
    });
    while (is_deleting) {
        const Result<std::vector<Snapshots::Entry>> listed = snapshots.list();
        REQUIRE(listed.ok());
        REQUIRE(std::ranges::all_of(*listed, [](const Snapshots::Entry& entry) { return entry.bytes == 15; }));
    }
}

}  // namespace
}  // namespace belfry::app
