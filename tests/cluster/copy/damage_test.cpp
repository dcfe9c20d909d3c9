#include "cluster/copy/damage.h"

#include "cluster/copy/store_repair.h"
#include "support/cluster_links.h"
#include "support/raft_nodes.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

using Parts = std::vector<std::string>;

TEST_CASE("only corruption that a node cannot repair by itself is damage") {
    DamageEvidence evidence{.stores = {{"logs", {}}, {"metrics", {}}}, .consumer_errors = {"", "disk full"}};
    evidence.stores[0].second.corrupt_blocks = 1;  // not verified yet
    CHECK(damaged_parts(evidence).empty());
    evidence.stores[0].second.unrepairable_files = 1;
    evidence.stores[1].second.quarantined_files = 1;
    CHECK(damaged_parts(evidence) == Parts{"logs", "metrics"});
    CHECK(damaged_parts({.corrupt_files = "traces/a.mdb: page 3\nblobs/b.mdb: page 4\n"}) == Parts{"blobs", "traces"});
    CHECK(damaged_parts({.consumer_errors = {"record 7: database disk image is malformed"}}) == Parts{"SQLite"});
}

TEST_CASE("a copy is refused if it has lost data that the local store has not") {
    const tests::TempDir dir;
    FileSystem& files = real_file_system();
    store::Manifest offered;
    offered.losses = {{.file = "part-1", .min_ms = 1, .max_ms = 2}};
    const auto is_safe = [&] {
        const auto read = [&](const CopyRange& range) -> Result<std::string> {
            CHECK(range.file == "logs/manifest");
            return offered.encode();
        };
        return check_copy_loses_nothing(files, dir.path(), "logs", "copy", read).ok();
    };
    const auto set_own = [&](const std::string& manifest) {
        REQUIRE(files.make_dirs(dir.file("logs")).ok());
        REQUIRE(write_file_atomically(files, dir.file("logs/manifest"), manifest).ok());
    };
    CHECK(is_safe());  // there is no local store
    store::Manifest own;
    own.losses = {{.file = "part-2", .min_ms = 3, .max_ms = 4}};
    set_own(own.encode());
    CHECK_FALSE(is_safe());
    own.losses.push_back(offered.losses.front());
    set_own(own.encode());
    CHECK(is_safe());
    set_own("corrupt");
    CHECK(is_safe());
}

TEST_CASE("a node with a corrupt database resyncs once the leader is healthy") {
    tests::LinkedNode node({.cluster = "c", .node = 3});
    tests::RaftNodes nodes;
    nodes.begin(1);
    const std::atomic<bool> stopping = false;
    const datapath::Layout data("unused");
    int resyncs = 0;
    StoreRepair repair({.files = real_file_system(),
                        .clock = system_clock(),
                        .links = node.links(),
                        .raft = nodes.leader(),
                        .stopping = stopping,
                        .data = data,
                        .resync = [&] { ++resyncs; }});
    ClusterFacts all{.self = 3, .in_log = {{.node = 1}, {.node = 2}, {.node = 3}}};
    all.leadership.leader = 1;
    all.facts[1].health = NodeHealth{.damaged = {"logs"}};
    all.facts[2].health = NodeHealth();
    all.facts[3].health = NodeHealth{.damaged = {std::string(DATABASES)}};
    repair.tick(all);
    CHECK(resyncs == 0);
    all.leadership.leader = 2;
    repair.tick(all);
    CHECK(resyncs == 1);
}

}  // namespace
}  // namespace belfry::cluster
