#include "catalog/page_checksum.h"

#include "catalog/database.h"
#include "catalog/database_file.h"
#include "catalog/sqlite_wal.h"
#include "support/flip_byte.h"
#include "support/golden_file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>
#include <sqlite3.h>

#include <filesystem>

using namespace belfry;
using namespace belfry::catalog;

namespace {

const std::string TWO_ROWS = "CREATE TABLE t(x); INSERT INTO t VALUES('first'); INSERT INTO t VALUES('second');";

/// A connection without checksums, as an earlier release has.
struct EarlierRelease {
    sqlite3* db = nullptr;
    EarlierRelease(const std::string& path, const std::string& sql) {
        REQUIRE(sqlite3_open(path.c_str(), &db) == SQLITE_OK);
        const std::string all = "PRAGMA journal_mode=WAL; PRAGMA user_version=1;" + sql;
        REQUIRE(sqlite3_exec(db, all.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK);
    }
    ~EarlierRelease() { sqlite3_close(db); }
};

Result<std::string> rows_in(const std::string& path) {
    Database db = TRY(Database::open(path));
    std::string out;
    TRY(db.query("SELECT x FROM t", {}, [&](const Row& row) { out += row.text(0) + ";"; }));
    return out;
}

/// What a crash would leave of an open database.
void copy_as_crashed(const std::string& from, const std::string& to) {
    for (const char* suffix : {"", "-wal"})
        std::filesystem::copy_file(from + suffix, to + suffix, std::filesystem::copy_options::overwrite_existing);
}

void check_has_checksums(const std::string& path) {
    CHECK_FALSE(needs_checksums(path).value());
    CHECK(verify_database(path, nullptr).ok());
    tests::flip_byte(path, 2 * SQLITE_PAGE_BYTES - 10, 1);  // in the first row
    CHECK(rows_in(path).error().code == Code::damaged);
}

}  // namespace

TEST_CASE("a wrong byte anywhere in a database is detected and reported") {
    const tests::TempDir dir;
    const std::string path = dir.file("odd ?#%.sqlite");
    REQUIRE(Database::open(path)->execute(TWO_ROWS).ok());
    std::vector<uint64_t> offsets = {0, 16, 18, 24, 27, 31, 95, 100, 2000, 4088, 4095, 4096, 8182, 8184, 8191};
    for (const uint64_t offset : offsets) {
        CAPTURE(offset);
        tests::flip_byte(path, offset);
        CHECK(verify_database(path, nullptr).error().code == Code::damaged);
        CHECK(rows_in(path).error().code == Code::damaged);
        tests::flip_byte(path, offset);
    }
    tests::flip_byte(path, 20, PAGE_TRAILER_BYTES);  // now it claims to have no checksums
    CHECK(rows_in(path).error().code == Code::damaged);
    tests::flip_byte(path, 20, PAGE_TRAILER_BYTES);
    CHECK(rows_in(path).value() == "first;second;");
    CHECK(corruption_below(dir.path()).at(0).name == "odd ?#%.sqlite");
    std::filesystem::resize_file(path, SQLITE_PAGE_BYTES);
    CHECK(verify_database(path, nullptr).error().code == Code::damaged);
}

TEST_CASE("the golden database and a copy of it have checksums") {
    const tests::TempDir dir;
    const std::string path = dir.file("a.sqlite");
    REQUIRE(Database::open(path)->execute(TWO_ROWS).ok());
    const std::string current = read_file(real_file_system(), path, 1 << 20).value();
    REQUIRE(
        write_file_atomically(real_file_system(), path, tests::golden_file("checksums/pages.sqlite", current)).ok());
    REQUIRE(Database::open(path)->execute("VACUUM INTO ?", {dir.file("copy.sqlite")}).ok());
    CHECK(rows_in(dir.file("copy.sqlite")).value() == "first;second;");
    check_has_checksums(dir.file("copy.sqlite"));
    check_has_checksums(path);
}

TEST_CASE("the database of an earlier release gets checksums") {
    const tests::TempDir dir;
    const std::string path = dir.file("a.sqlite");
    SUBCASE("after a shutdown") {
        const EarlierRelease earlier(path, TWO_ROWS);
    }
    SUBCASE("after a crash") {
        const EarlierRelease earlier(dir.file("live.sqlite"), TWO_ROWS);
        copy_as_crashed(dir.file("live.sqlite"), path);
    }
    SUBCASE("after an interrupted migration") {
        const EarlierRelease earlier(path, TWO_ROWS + "PRAGMA journal_mode=DELETE;");
        REQUIRE(write_file_atomically(real_file_system(), path + ".tmp", "half a copy").ok());
    }
    SUBCASE("after a rollback") {
        REQUIRE(Database::open(path)->execute("CREATE TABLE t(x); INSERT INTO t VALUES('first')").ok());
        const EarlierRelease earlier(path, "INSERT INTO t VALUES('second')");
    }
    SUBCASE("at the next start, if it is in use") {
        const EarlierRelease earlier(path, TWO_ROWS);
        CHECK(rows_in(path).value() == "first;second;");
    }
    CHECK(needs_checksums(path).value());
    CHECK(verify_database(path, nullptr).ok());
    CHECK(rows_in(path).value() == "first;second;");
    CHECK_FALSE(real_file_system().exists(path + ".tmp"));
    check_has_checksums(path);
}

TEST_CASE("a corrupt frame of the -wal file is neither read nor silently dropped") {
    const tests::TempDir dir;
    const std::string path = dir.file("a.sqlite");
    const std::string crashed = dir.file("crashed.sqlite");
    Database writer = Database::open(path).value();
    REQUIRE(writer.execute(TWO_ROWS).ok());  // frames 0 and 1, 2, 3
    const auto frame = [](uint64_t index) { return WAL_HEADER_BYTES + index * WAL_FRAME_BYTES; };
    for (const uint64_t offset : {uint64_t{17}, frame(0) + 100, frame(2) + 9, frame(2) + 20, frame(3) - 10}) {
        CAPTURE(offset);
        copy_as_crashed(path, crashed);
        tests::flip_byte(crashed + "-wal", offset);
        CHECK(rows_in(crashed).error().code == Code::damaged);
    }
    tests::flip_byte(path + "-wal", frame(4) - 10, 1);
    CHECK(rows_in(path).error().code == Code::damaged);
    copy_as_crashed(path, crashed);
    CHECK(scan_wal(real_file_system(), crashed + "-wal")->has_torn_commit);
    CHECK(rows_in(crashed).value() == "first;");
}

TEST_CASE("a transaction that is larger than the page cache is not mistaken for corruption") {
    const tests::TempDir dir;
    const std::string path = dir.file("a.sqlite");
    {
        Database db = Database::open(path).value();
        REQUIRE(db.execute("PRAGMA cache_size=5; CREATE TABLE t(x); BEGIN;"
                           "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 60) "
                           "INSERT INTO t SELECT zeroblob(5000) FROM n;"
                           "UPDATE t SET x = randomblob(5000); DELETE FROM t WHERE rowid > 30; COMMIT;")
                    .ok());
        CHECK(rows_in(path).ok());
        CHECK(verify_database(path, nullptr).ok());
    }
    CHECK(verify_database(path, nullptr).ok());
    CHECK(corruption_below(dir.path()).empty());
}
