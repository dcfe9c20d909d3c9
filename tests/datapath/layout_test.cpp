#include "datapath/layout.h"

#include "datapath/missing_data.h"
#include "datapath/snapshot_files.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::datapath {
namespace {

std::string row_of(std::string_view path) {
    const Entry* row = find_entry(path);
    return row == nullptr ? "none" : std::string(row->name);
}

TEST_CASE("a path belongs to one row of the data directory") {
    for (const Entry& row : ENTRIES)
        CHECK(find_entry(row.name) == &row);
    CHECK(row_of("log/1.seg") == "log");
    CHECK(row_of("logs/manifest") == "logs");
    CHECK(row_of("logs.created") == "logs");
    CHECK(row_of("alarms/windows") == "alarms");
    CHECK(row_of("alarms.sqlite-wal") == "alarms.sqlite");
    CHECK(row_of("cluster.json.spare.tmp") == "cluster.json");
    for (const char* unknown : {"", "logs2", "clock-wal", "metrics.created", "notes.txt"})
        CHECK(row_of(unknown) == "none");
}

TEST_CASE("a snapshot that lacks any replicated entry of a backup is incomplete") {
    FileSystem& files = real_file_system();
    const tests::TempDir dir;
    const Layout snapshot(dir.path());
    size_t needed = 0;
    for (const Entry& row : ENTRIES) {
        if (!row.in_backup || row.scope != Entry::Scope::replicated) continue;
        const Status checked = check_snapshot_is_complete(files, snapshot);
        REQUIRE(!checked.ok());
        CHECK(checked.error().message.ends_with(row.name));
        REQUIRE(files.make_dirs(parent_dir(snapshot.essential_file(row))).ok());
        REQUIRE(write_file_atomically(files, snapshot.essential_file(row), "").ok());
        ++needed;
    }
    CHECK(needed == 9);
    CHECK(check_snapshot_is_complete(files, snapshot).ok());
}

TEST_CASE("a checksum list is parsed as it was written, and a malformed one is rejected") {
    const std::string header(CHECKSUMS_HEADER);
    const std::vector<FileChecksum> list = parse_checksums(header + checksum_line({"logs/a b", 0xab, 12})).value();
    REQUIRE(list.size() == 1);
    CHECK(checksum_line(list[0]) == "000000ab 12 logs/a b\n");
    for (const char* line : {"000000ab 12 a", "ab 12 a\n", "000000zz 12 a\n", "000000ab x a\n", "000000ab 12\n", "\n"})
        CHECK(!parse_checksums(header + line).ok());
    CHECK(!parse_checksums("000000ab 12 a\n").ok());
}

}  // namespace
}  // namespace belfry::datapath
