#include "app/cluster/dissolve.h"

#include "app/cluster/node_file.h"
#include "cluster/raft_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::app {
namespace {

void make_node(FileSystem& files, const std::string& data) {
    cluster::RaftLogConfig log{.self = 1};
    log.journal.directory = data + "/log";
    REQUIRE(cluster::RaftLog::found(files, system_clock(), log).ok());
    REQUIRE(write_node_file(files, node_file_path(data), {.cluster = "c", .node = 1, .name = "n"}).ok());
}

TEST_CASE("a stopped node becomes a server that is alone") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    make_node(files, dir.path());
    REQUIRE(dissolve(files, dir.path()).ok());
    CHECK(!cluster::RaftLog::is_in_cluster(files, dir.file("log")));
    CHECK(!files.exists(node_file_path(dir.path())));
    CHECK(dissolve(files, dir.path()).error().message.find("not the data directory of a cluster node") !=
          std::string::npos);
}

TEST_CASE("a node that waits for a copy of the stores cannot be dissolved") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    make_node(files, dir.path());
    REQUIRE(write_file_atomically(files, dir.file("copy.wanted"), "").ok());
    CHECK(dissolve(files, dir.path()).error().code == Code::conflict);
    CHECK(cluster::RaftLog::is_in_cluster(files, dir.file("log")));
}

}  // namespace
}  // namespace belfry::app
