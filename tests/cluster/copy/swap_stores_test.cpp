#include "cluster/copy/swap_stores.h"

#include "cluster/membership/node_file.h"
#include "support/dying_file_system.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

namespace belfry::cluster {
namespace {

using datapath::Layout;

void write(const std::string& path, std::string_view text) {
    REQUIRE(real_file_system().make_dirs(parent_dir(path)).ok());
    REQUIRE(write_file_atomically(real_file_system(), path, text).ok());
}
std::string read(const std::string& path) {
    const auto text = read_file(real_file_system(), path, 1000);
    return text.ok() ? *text : "-";
}

/// A node with old stores, and a copy beside them that is whole or not.
void make_node(const std::string& data, bool whole) {
    for (const char* file :
         {"metrics/a", "metrics/b", "catalog.sqlite", "catalog.sqlite-wal", "log/1", "alarms/windows"})
        write(data + "/" + file, "old");
    write(data + "/clock", "kept");
    write(data + "/copy.wanted", "");
    for (const char* file : {"metrics/a", "metrics/c", "catalog.sqlite", "log/2", "checksums"})
        write(data + "/incoming/" + file, "new");
    if (!whole) return;
    REQUIRE(finish_copy(real_file_system(), Layout(data)).ok());
}

std::string contents(const std::string& data) {
    std::string out;
    for (const char* file : {"metrics/a", "metrics/b", "metrics/c", "catalog.sqlite", "catalog.sqlite-wal", "log/1",
                             "log/2", "alarms/windows", "clock", "copy.wanted", "incoming/whole"})
        out += std::string(file) + "=" + read(data + "/" + file) + " ";
    return out;
}

constexpr const char* SWAPPED =
    "metrics/a=new metrics/b=- metrics/c=new catalog.sqlite=new catalog.sqlite-wal=- log/1=- log/2=new "
    "alarms/windows=- clock=kept copy.wanted=- incoming/whole=- ";

TEST_CASE("a whole copy takes the place of the stores, wherever the first attempt ended") {
    uint64_t steps = 0;
    for (bool finished = false; !finished; ++steps) {
        CAPTURE(steps);
        const tests::TempDir dir;
        make_node(dir.path(), true);
        tests::DyingFileSystem dying(steps);
        finished = swap_stores(dying, Layout(dir.path())).ok();
        REQUIRE(swap_stores(real_file_system(), Layout(dir.path())).ok());
        CHECK(contents(dir.path()) == SWAPPED);
    }
    CHECK(steps > 15);
}

TEST_CASE("a store on a disk of its own is replaced in place, wherever the first attempt ended") {
    bool finished = false;
    for (uint64_t steps = 0; !finished; ++steps) {
        CAPTURE(steps);
        const tests::TempDir dir;
        const tests::TempDir disk;
        std::filesystem::create_directory_symlink(disk.path(), dir.file("metrics"));
        write(disk.file("lost+found/1"), "kept");
        CHECK_FALSE(holds_data(real_file_system(), Layout(dir.path())));
        make_node(dir.path(), true);
        tests::DyingFileSystem dying(steps);
        finished = swap_stores(dying, Layout(dir.path())).ok();
        REQUIRE(swap_stores(real_file_system(), Layout(dir.path())).ok());
        CHECK(contents(dir.path()) == SWAPPED);
        CHECK(read(disk.file("c")) == "new");
        CHECK(read(disk.file("lost+found/1")) == "kept");
    }
}

TEST_CASE("a copy that is not whole changes nothing") {
    const tests::TempDir dir;
    make_node(dir.path(), false);
    const std::string before = contents(dir.path());
    CHECK(swap_stores(real_file_system(), Layout(dir.path())).ok());
    CHECK(contents(dir.path()) == before);
}

TEST_CASE("a repair replaces one store, wherever the first attempt ended") {
    uint64_t steps = 0;
    for (bool finished = false; !finished; ++steps) {
        CAPTURE(steps);
        const tests::TempDir dir;
        for (const char* file : {"metrics/manifest", "metrics/a", "metrics/quarantine/b", "logs/manifest", "log/1"})
            write(dir.file(file), "old");
        write(dir.file("repair/metrics/manifest"), "new");
        REQUIRE(finish_repair(real_file_system(), Layout(dir.path()), "metrics").ok());
        tests::DyingFileSystem dying(steps);
        finished = install_repair(dying, Layout(dir.path())).ok();
        REQUIRE(install_repair(real_file_system(), Layout(dir.path())).ok());
        CHECK(real_file_system().list(dir.file("metrics")).value() == std::vector<std::string>{"manifest"});
        CHECK(read(dir.file("metrics/manifest")) == "new");
        CHECK(read(dir.file("logs/manifest")) + read(dir.file("log/1")) == "oldold");
        CHECK(!real_file_system().exists(dir.file("repair")));
    }
    CHECK(steps > 5);
}

TEST_CASE("an incomplete repair is discarded") {
    const tests::TempDir dir;
    write(dir.file("metrics/manifest"), "old");
    write(dir.file("repair/metrics/manifest"), "new");
    REQUIRE(install_repair(real_file_system(), Layout(dir.path())).ok());
    CHECK(read(dir.file("metrics/manifest")) == "old");
    CHECK(!real_file_system().exists(dir.file("repair")));
}

TEST_CASE("local data makes room for a copy only if that helps, and the vote stays") {
    constexpr uint64_t HUGE_BYTES = 1ULL << 60;
    const tests::TempDir dir;
    for (const char* file : {"log/raft-vote", "log/1", "metrics/a", "topics/1"})
        write(dir.file(file), "x");
    const auto left = [&] {
        return read(dir.file("log/raft-vote")) + read(dir.file("log/1")) + read(dir.file("metrics/a")) +
               read(dir.file("topics/1"));
    };
    CHECK(make_space_for_copy(real_file_system(), Layout(dir.path()), {.bytes = 1}).ok());
    CHECK(make_space_for_copy(real_file_system(), Layout(dir.path()), {.bytes = HUGE_BYTES}).error().code ==
          Code::exhausted);
    CHECK(left() == "xxxx");
    CHECK(!real_file_system().exists(Layout(dir.path()).copy_wanted()));
    CHECK(make_space_for_copy(real_file_system(), Layout(dir.path()), {.bytes = 1, .reserve_bytes = HUGE_BYTES}).ok());
    CHECK(left() == "x--x");
    CHECK(real_file_system().exists(Layout(dir.path()).copy_wanted()));
}

TEST_CASE("a corrupt node file is restored from its spare copy") {
    const tests::TempDir dir;
    const std::string path = Layout(dir.path()).node_file();
    const NodeFile file{.cluster = "c", .node = 3, .name = "red", .settings = {{"server.retention", "\"2d\""}}};
    REQUIRE(write_node_file(real_file_system(), path, file).ok());
    std::string text = read(path);
    text[text.find('3')] = '2';
    write(path, text);
    CHECK(read_node_file(real_file_system(), path).value() == file);
    CHECK(read(path) == read(spare_of(path)));
}

TEST_CASE("the file of a node is read as it was written") {
    const tests::TempDir dir;
    const NodeFile file{
        .cluster = "c", .node = 3, .name = "red", .members = {{1, "blue", "10.0.0.1:2353"}, {3, "red", "x:1"}}};
    CHECK(!read_node_file(real_file_system(), dir.file("cluster.json")).value().has_value());
    REQUIRE(write_node_file(real_file_system(), dir.file("cluster.json"), file).ok());
    CHECK(read_node_file(real_file_system(), dir.file("cluster.json")).value() == file);
    for (const char* bad :
         {"", "{}", R"({"cluster":"c"})", R"({"node":1})", R"({"cluster":"c","node":1,"members":[{}]})"})
        CHECK(!decode_node_file(bad).ok());
}

}  // namespace
}  // namespace belfry::cluster
