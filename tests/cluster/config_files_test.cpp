#include "cluster/config_files.h"

#include "support/loop_change_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

namespace belfry::cluster {
namespace {

void write(const std::string& path, std::string_view text) {
    REQUIRE(real_file_system().make_dirs(parent_dir(path)).ok());
    REQUIRE(write_file_atomically(real_file_system(), path, text).ok());
}
std::string read(const std::string& path) {
    const auto text = read_file(real_file_system(), path, 1000);
    return text.ok() ? *text : "-";
}

struct Cluster {
    tests::TempDir dir;
    ManualClock clock{1'700'000'000'000};
    std::unique_ptr<catalog::Catalog> catalog = catalog::Catalog::open(dir.file("c.sqlite"), {}, clock).value();
    tests::LoopChangeLog log{*catalog};
    catalog::Changes changes{log, *catalog, clock};

    /// A new leadership of that node.
    ReplicatedConfigFiles lead(NodeId node) {
        return ReplicatedConfigFiles({.files = real_file_system(),
                                      .catalog = *catalog,
                                      .changes = changes,
                                      .node = node,
                                      .directory = dir.file(fmt::format("data{}", node))});
    }
};

TEST_CASE("the next leader goes on with a file that it lacks, until the node that had it removes it") {
    Cluster cluster;
    const std::string file = cluster.dir.file("etc/scrape.yml");
    write(file, "scrape_configs: []");
    {
        ReplicatedConfigFiles first = cluster.lead(1);
        CHECK(first.path("scrape.config_file", file) == file);
        REQUIRE(first.share().ok());
        const size_t written = cluster.log.written().size();
        REQUIRE(first.share().ok());
        CHECK(cluster.log.written().size() == written);  // nothing is new
        write(file, "scrape_configs: [ ]");
        REQUIRE(first.share().ok());
    }
    for (const std::string& value : {std::string(), cluster.dir.file("other/scrape.yml")}) {
        ReplicatedConfigFiles second = cluster.lead(2);
        const std::string copy = second.path("scrape.config_file", value);
        CHECK(copy == cluster.dir.file("data2/scrape.config_file/scrape.yml"));
        CHECK(read(copy) == "scrape_configs: [ ]");
        REQUIRE(second.share().ok());
    }
    std::filesystem::remove(file);
    {
        ReplicatedConfigFiles first = cluster.lead(1);
        CHECK(first.path("scrape.config_file", file) == file);  // missing, which is an error as on a single node
        REQUIRE(first.share().ok());
    }
    CHECK(cluster.lead(2).path("scrape.config_file", "").empty());
}

TEST_CASE("a node that has a file uses its own") {
    Cluster cluster;
    write(cluster.dir.file("1/a.yml"), "of node 1");
    write(cluster.dir.file("2/a.yml"), "of node 2");
    for (const NodeId node : {1U, 2U, 1U}) {
        ReplicatedConfigFiles book = cluster.lead(node);
        const std::string own = cluster.dir.file(fmt::format("{}/a.yml", node));
        CHECK(book.path("forward.file", own) == own);
        REQUIRE(book.share().ok());
        CHECK(read(cluster.lead(3).path("forward.file", "")) == fmt::format("of node {}", node));
    }
}

TEST_CASE("a directory travels with its files and without its directories") {
    Cluster cluster;
    write(cluster.dir.file("specs/a.json"), "A");
    write(cluster.dir.file("specs/b.json"), "B");
    write(cluster.dir.file("specs/deeper/c.json"), "C");
    {
        ReplicatedConfigFiles first = cluster.lead(1);
        CHECK(first.path("transform.specs_dir", cluster.dir.file("specs")) == cluster.dir.file("specs"));
        REQUIRE(first.share().ok());
    }
    write(cluster.dir.file("data2/transform.specs_dir/old.json"), "of an earlier leadership");
    const std::string copy = cluster.lead(2).path("transform.specs_dir", "");
    CHECK(real_file_system().list(copy).value() == std::vector<std::string>{"a.json", "b.json"});
    CHECK(read(copy + "/b.json") == "B");
}

TEST_CASE("shared files are read as they were written, and others refused") {
    const ConfigFiles files{.node = 3, .path = "/etc/a", .is_directory = true, .files = {{"x", "1"}, {"y", "\n\"2\""}}};
    CHECK(decode_config_files(encode_config_files(files)).value() == files);
    for (const char* name : {"", ".", "..", "../x", "/etc/passwd"}) {
        ConfigFiles bad = files;
        bad.files[0].first = name;
        CHECK(!decode_config_files(encode_config_files(bad)).ok());
    }
    CHECK(!decode_config_files("{}").ok());
    CHECK(!decode_config_files("[").ok());
}

TEST_CASE("an invalid file does not replace its replicated version") {
    Cluster cluster;
    const std::string path = cluster.dir.file("forward.yml");
    ReplicatedConfigFiles first = cluster.lead(1);
    (void)first.path("forward.file", path, [](const ConfigFiles& found) {
        return found.files.front().second == "valid" ? Status() : Error(Code::invalid, "a typo");
    });
    for (const char* text : {"valid", "typo"}) {
        write(path, text);
        REQUIRE(first.share().ok());
        CHECK(read(cluster.lead(2).path("forward.file", "")) == "valid");
    }
}

}  // namespace
}  // namespace belfry::cluster
