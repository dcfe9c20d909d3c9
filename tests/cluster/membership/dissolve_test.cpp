#include "cluster/membership/dissolve.h"

#include "cluster/membership/node_file.h"
#include "raft/log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

using datapath::Layout;

void make_node(FileSystem& files, const std::string& data) {
    RaftLogConfig log{.self = 1};
    log.journal.directory = data + "/log";
    REQUIRE(RaftLog::found(files, system_clock(), log).ok());
    REQUIRE(write_node_file(files, Layout(data).node_file(), {.cluster = "c", .node = 1, .name = "n"}).ok());
}

TEST_CASE("a stopped node becomes a server that is alone") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    make_node(files, dir.path());
    REQUIRE(dissolve(files, Layout(dir.path())).ok());
    CHECK(!RaftLog::is_in_cluster(files, dir.file("log")));
    CHECK(!files.exists(Layout(dir.path()).node_file()));
    CHECK(dissolve(files, Layout(dir.path())).error().message.find("not the data directory of a cluster node") !=
          std::string::npos);
}

TEST_CASE("a node that waits for a copy of the stores cannot be dissolved") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    make_node(files, dir.path());
    REQUIRE(write_file_atomically(files, dir.file("copy.wanted"), "").ok());
    CHECK(dissolve(files, Layout(dir.path())).error().code == Code::conflict);
    CHECK(RaftLog::is_in_cluster(files, dir.file("log")));
}

}  // namespace
}  // namespace belfry::cluster
