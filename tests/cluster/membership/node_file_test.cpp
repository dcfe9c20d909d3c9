#include "cluster/membership/node_file.h"

#include "support/flip_byte.h"
#include "support/golden_file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

using namespace belfry;
using namespace belfry::cluster;

TEST_CASE("the node file and its spare copy restore each other") {
    const NodeFile file{.cluster = "abc",
                        .node = 2,
                        .name = "b",
                        .members = {{1, "a", "10.0.0.1:2353"}, {2, "b", "10.0.0.2:2353"}},
                        .settings = {{"server.retention", "\"90d\""}}};
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    const std::string path = dir.file("cluster.json");
    REQUIRE(write_node_file(files, path, file).ok());
    const std::string golden = tests::golden_file("checksums/cluster.json", read_file(files, path, 4096).value());
    for (const std::string& corrupt : {path, spare_of(path)}) {
        tests::flip_byte(corrupt, 13, 1);  // the cluster ID
        CHECK(read_node_file(files, path).value() == file);
        CHECK(read_file(files, corrupt, 4096).value() == golden);
    }
}

TEST_CASE("a lost node file is restored, unless the spare copy is left over from a dissolved cluster") {
    const NodeFile file{.cluster = "abc", .node = 2, .name = "b"};
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    const datapath::Layout data(dir.path());
    REQUIRE(write_node_file(files, data.node_file(), file).ok());
    REQUIRE(files.remove(data.node_file()).ok());
    REQUIRE(restore_lost_node_file(files, data).ok());
    CHECK(!files.exists(data.node_file()));
    std::filesystem::create_directory(data.wal());
    REQUIRE(write_file_atomically(files, data.wal() + "/raft-start", "").ok());
    REQUIRE(restore_lost_node_file(files, data).ok());
    CHECK(read_node_file(files, data.node_file()).value() == file);
}
