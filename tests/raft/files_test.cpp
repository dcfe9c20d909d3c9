#include "raft/files.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

TEST_CASE("the latest vote survives corruption of either slot") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    const auto corrupt = [&](uint64_t offset) {
        REQUIRE(write_all(*files.open(dir.file("raft-vote"), OpenMode::write).value(), "x", offset).ok());
    };
    REQUIRE(RaftFiles::create(files, dir.path(), 1, 1, {.index = 1, .term = 1, .members = {{.node = 1}}}).ok());
    uint32_t term = 1;
    for (const uint64_t offset : {0U, 4096U, 4096U, 0U}) {
        REQUIRE(RaftFiles::open(files, dir.path()).value().save_vote(++term, 2).ok());
        corrupt(offset);
        const RaftFiles::Vote vote = RaftFiles::read_vote(files, dir.path()).value();
        CHECK(vote.term == term);
        CHECK(vote.node == 2);
    }
    corrupt(4096);
    CHECK(RaftFiles::read_vote(files, dir.path()).error().code == Code::corrupt);
}

TEST_CASE("a blank second slot is corruption only after the vote has changed") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    const auto verify_with_blank_slot = [&] {
        std::string bytes = read_file(files, dir.file("raft-vote"), 8192).value();
        return RaftFiles::verify_vote(bytes.replace(4096, 4096, 4096, '\0'));
    };
    REQUIRE(RaftFiles::create(files, dir.path(), 1, 1, {.index = 1, .term = 1, .members = {{.node = 1}}}).ok());
    CHECK(verify_with_blank_slot().ok());
    REQUIRE(RaftFiles::open(files, dir.path()).value().save_vote(2, 2).ok());
    CHECK_FALSE(verify_with_blank_slot().ok());
}

}  // namespace
}  // namespace belfry::cluster
