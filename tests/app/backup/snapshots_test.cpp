#include "app/backup/snapshots.h"

#include "support/temp_dir.h"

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

}  // namespace
}  // namespace belfry::app
