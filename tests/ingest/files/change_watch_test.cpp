#include "ingest/files/change_watch.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

namespace belfry::ingest::files {

TEST_CASE("a change watch reports writes to a renamed file, and leaves new and unread files to polling") {
    const tests::TempDir directory;
    std::ofstream out(directory.file("a.log"));
    FileTracker::OpenFiles files;
    auto opened = FollowedFile::open(directory.file("a.log"), {}).value();
    FollowedFile& file = *opened;
    files[file.id()] = std::move(opened);
    std::filesystem::rename(directory.file("a.log"), directory.file("a.log.1"));
    ChangeWatch watch;
    CHECK_FALSE(watch.covers(files));
    REQUIRE(watch.covers(files));
    CHECK_FALSE(watch.wait(0, -1));

    out << "a line\n" << std::flush;
    CHECK(watch.wait(0, -1));
    watch.clear();
    CHECK_FALSE(watch.wait(0, -1));
    REQUIRE(file.look(0).ok());
    CHECK_FALSE(watch.covers(files));

    CHECK(watch.covers({}));
    watch.clear();
    out << "after closing\n" << std::flush;
    CHECK_FALSE(watch.wait(0, -1));
}

}  // namespace belfry::ingest::files
