#include "ingest/files/disk_scan.h"

#include "support/tailed_files.h"

#include <doctest/doctest.h>

#include <sys/inotify.h>
#include <unistd.h>
#include <thread>

using namespace belfry;

namespace {

/// Rotates app.log to a path whose directory may not exist yet.
void archive(const tests::TailedFiles& files, const std::string& to) {
    const std::string directory = std::filesystem::path(to).parent_path();
    std::filesystem::create_directories(files.directory.file(directory));
    files.rotate("app.log", to, 0);
    files.set_age(directory, 0);
}

}  // namespace

TEST_CASE("rotated files with a backup extension, a date prefix, a TAI64N name or a counter from 0 are read once") {
    const std::array<std::string, 3> schemes[] = {
        {"app.log", "app.log.2.old", "app.log.1.old"},
        {"app.log", "app.log.1795348798.bak.gz", "app.log.1795348799.bak"},
        {"app.log", "20261122-1200-01-app.log.gz", "20261122-1200-02-app.log"},
        {"app.log", "2026-11-21_app.log", "2026-11-22_app.log"},
        {"current", "@400000006b30ab3230c684d4.s", "@400000006b30ab373a025d5c.u"},
        {"app.log.0", "app.log.2", "app.log.1"},
        {"app.0.log", "app.2.log", "app.1.log"},
        {"app0.log", "app10.log.gz", "app9.log"}};
    for (const auto& scheme : schemes) {
        const std::string& log = scheme[0];
        CAPTURE(scheme[1]);
        tests::TailedFiles f;
        f.config.paths = {f.directory.file(log)};
        f.append(log, "one\n");
        f.kill();
        f.read_all();
        f.kill();
        f.append(log, "two\n");
        f.rotate(log, scheme[1], 2);
        f.append(log, "three\n");
        f.rotate(log, scheme[2], 1);
        f.append(log, "four\n");
        f.read_all();
        f.kill();
        f.read_all();
        CHECK(f.joined() == "one two three four ");
    }
    for (const std::string_view name :
         {"4711-app.log", "1234567-app.log", "20261122app.log", "@4000.s", "app.log.conf"})
        for (const ingest::files::RotationOrigin& origin : ingest::files::rotation_origins(name))
            CHECK((origin.log != "app.log" && origin.log != "current"));
}

TEST_CASE("copytruncate to a backup extension loses no line, and a manual backup is not read") {
    tests::TailedFiles f;
    f.append("app.log", "one\n");
    f.append("app.log.bak", "backup\n");
    f.read_all();
    f.append("app.log", "two\n");
    f.append("app.log.old", "one\ntwo\n");
    f.write("app.log", "", std::ios::trunc);
    f.append("app.log", "three\n");
    std::filesystem::remove(f.directory.file("app.log.bak"));
    f.read_all();
    CHECK(f.sorted() == tests::TailedFiles::Texts{"one", "three", "two"});
}

TEST_CASE("rotated files are read although their log was never seen") {
    tests::TailedFiles f;
    f.append("x", "history\n");
    f.rotate("x", "app-2026-11-21.log.gz", 60);
    f.read_all();
    f.kill();
    f.append("x", "one\n");
    f.rotate("x", "app-2026-11-22.log.gz", 2);
    f.append("x", "two\n");
    f.rotate("x", "app-2026-11-22.log.1.gz", 1);
    f.append("app-2026-11-22.log.2", "three\n");  // winston-daily-rotate-file writes to the highest number
    f.append("other.txt.1", "not a log\n");
    f.read_all();
    f.append("app-2026-11-22.log.2", "four\n");
    f.rotate("app-2026-11-22.log.2", "app-2026-11-22.log.2.gz", 0);
    f.kill();
    f.read_all();
    CHECK(f.joined() == "one two three four ");
}

TEST_CASE("a log that is archived in another tailed directory is not read again") {
    tests::TailedFiles f;
    std::filesystem::create_directory(f.directory.file("archive"));
    f.config.paths = {f.directory.file("**/*.log")};
    f.kill();
    f.append("app.log", "one\n");
    f.append("job-20261122.log", "two\n");
    f.read_all();
    f.rotate("app.log", "archive/app.log.1.gz", 0);
    f.rotate("job-20261122.log", "archive/job-20261122.log.gz", 0);
    for (int i = 0; i < 60; ++i)  // until the positions have expired
        f.read_all();
    CHECK(f.sorted() == tests::TailedFiles::Texts{"one", "two"});
}

TEST_CASE("another worker's log is not taken for a rotated file of worker 0") {
    tests::TailedFiles f;
    f.config.paths = {f.directory.file("worker0.log")};
    f.append("worker0.log", "mine\n");
    f.kill();
    f.read_all();
    f.append("worker1.log", "other\n");
    f.read_all();
    CHECK(f.joined() == "mine ");
}

TEST_CASE("the rest of a file is read if a link to it or to its directory is repointed during a restart") {
    for (const bool is_directory : {false, true}) {
        CAPTURE(is_directory);
        tests::TailedFiles f;
        const auto point_to = [&](const std::string& release) {
            std::filesystem::create_directory(f.directory.file(release));
            std::filesystem::remove(f.directory.file("current"));
            std::filesystem::create_symlink(is_directory ? release : release + "/app.txt", f.directory.file("current"));
        };
        f.config.paths = {f.directory.file(is_directory ? "current/*.txt" : "current")};
        point_to("a");
        f.append("a/app.txt", "one\n");
        f.kill();
        f.read_all();
        f.kill();
        f.append("a/app.txt", "two\n");
        point_to("b");
        f.append("b/app.txt", "three\n");
        f.read_all();
        CHECK(f.joined() == "one two three ");
        f.kill();
        point_to("a");
        f.append("a/app.txt", "four\n");
        f.read_all();
        CHECK(f.joined() == "one two three four ");
        for (const char* name : {"a/app.txt", "b/app.txt"})
            std::filesystem::remove(f.directory.file(name));
        for (int i = 0; i < 4; ++i) {
            f.clock.advance_ms(ingest::files::FileTracker::ORPHAN_MS);
            f.read_all();
        }
        CHECK(f.positions->find("real path of ").empty());
    }
}

TEST_CASE("a log that was created during a restart is read completely, and a newly configured one only near its end") {
    tests::TailedFiles f;
    f.config.history_bytes = 8;
    f.write("app.txt", "first\nsecond\n");
    const std::optional<int64_t> created_ms = ingest::files::creation_time_ms(f.directory.file("app.txt"));
    if (!created_ms) {
        MESSAGE("skipped: the file system does not record creation times");
        return;
    }
    // Creation times cannot be set, so the clock is placed before or after them.
    f.clock.set_ms(*created_ms - 3'600'000);
    f.kill();
    f.read_all();
    f.kill();
    f.append("new.log", "one\n2020-01-01 00:00:05 wrong\ntwo\n");
    f.read_all();
    CHECK(f.joined() == "one 2020-01-01 00:00:05 wrong two ");
    f.clock.set_ms(*created_ms + 3'600'000);
    f.read_all();
    f.append("new.log", "three\n");
    f.read_all();
    f.config.paths.push_back(f.directory.file("*.txt"));
    f.kill();
    f.append("app.txt", "last\n");
    f.read_all();
    CHECK(f.joined() == "one 2020-01-01 00:00:05 wrong two three last ");
}

TEST_CASE("numbered files that were written and compressed during a restart are read once") {
    // the file before the restart, its later name, a file that was never seen, and the current file
    const std::array<std::string, 4> schemes[] = {
        {"app.log", "app2.log.gz", "app1.log.gz", "app.log"},
        {"latest.log", "2026-11-22-1.log.gz", "2026-11-22-2.log.gz", "latest.log"},
        {"app_server.log", "app-2026-11-22-1.log.gz", "app-2026-11-22-2.log.gz", "app_server.log"},
        {"app.log", "app-22-Nov-1.log.gz", "app-22-Nov-2.log.gz", "app.log"},
        {"app-1.log", "app-1.log.gz", "app-2.log.gz", "app-3.log"},
        {"app.log", "app.log.gz", "app1.log.gz", "app2.log"},
        {"app-2026-11-22.log", "app-2026-11-22.log.gz", "app-2026-11-22.1.log.gz", "app-2026-11-22.2.log"},
        {"app_2026-11-22_01.log", "app_2026-11-22_01.log.gz", "app_2026-11-22_02.log.gz", "app_2026-11-22_03.log"}};
    for (const auto& scheme : schemes) {
        CAPTURE(scheme[2]);
        tests::TailedFiles f;
        std::filesystem::create_directory(f.directory.file("other"));
        f.config.paths = {f.directory.file("**/*.log")};
        for (const char* name : {"other/app.log", "other/app1.log"})
            f.append(name, "");
        f.append(scheme[0], "one\n");
        f.kill();
        f.read_all();
        f.kill();
        f.append(scheme[0], "two\n");
        f.rotate(scheme[0], scheme[1], 2);
        f.append("x", "three\n");
        f.rotate("x", scheme[2], 1);
        f.append(scheme[3], "four\n");
        f.read_all();
        f.kill();
        f.read_all();
        CHECK(f.sorted() == tests::TailedFiles::Texts{"four", "one", "three", "two"});
    }
}

TEST_CASE("a log that is compressed under an unrelated name while it is tailed is read once") {
    tests::TailedFiles f;
    f.append("latest.log", "one\n");
    f.read_all();
    f.append("latest.log", "two\n");
    f.rotate("latest.log", "2026-11-22-1.log.gz", 0);
    f.append("latest.log", "three\n");
    for (int i = 0; i < 60; ++i)  // until the positions have expired
        f.read_all();
    CHECK(f.sorted() == tests::TailedFiles::Texts{"one", "three", "two"});
}

TEST_CASE("rotated directories can be patterns") {
    tests::TailedFiles f;
    f.config.rotated_directories = {"20*"};
    f.append("app.log", "one\n");
    f.kill();
    f.read_all();
    f.kill();
    f.append("app.log", "two\n");
    std::filesystem::create_directory(f.directory.file("2026-11"));
    f.rotate("app.log", "2026-11/app-11-22-2026-1.log.gz", 1);
    f.append("app.log", "three\n");
    f.read_all();
    CHECK(f.joined() == "one two three ");
}

TEST_CASE("files that are compressed during a scan are read once") {
    constexpr size_t FILES = 150;
    tests::TailedFiles f;
    const auto name_of = [](size_t i) { return fmt::format("job{}x.log", i); };
    for (size_t i = 0; i < FILES; ++i)
        f.append(name_of(i), name_of(i) + "\n");
    f.read_all();
    std::thread rotator([&] {
        for (size_t i = 0; i < FILES; ++i)
            f.rotate(name_of(i), name_of(i) + ".1.gz", 0);
    });
    f.follower->work();
    rotator.join();
    for (int i = 0; i < 4; ++i)
        f.read_all();
    CHECK(f.texts().size() == FILES);
}

TEST_CASE("a backlog of compressed files is read without pauses") {
    tests::TailedFiles f;
    f.read_all();
    for (const std::string name : {"a", "b", "c"}) {
        f.append("x", name + "\n");
        f.rotate("x", name + ".log.gz", 10);
    }
    while (f.follower->work()) {
    }
    CHECK(f.sorted() == tests::TailedFiles::Texts{"a", "b", "c"});
}

TEST_CASE("of several logs with the same banner, a renamed archive resumes the one that was read furthest") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("a.log", banner);
    f.append("latest.log", banner + "one\n");
    f.read_all();
    f.kill();
    f.append("latest.log", "two\n");
    f.rotate("latest.log", "2026-11-22-1.log.gz", 0);
    std::filesystem::remove(f.directory.file("a.log"));
    f.read_all();
    tests::TailedFiles::Texts found = f.sorted();
    std::erase_if(found, [](const std::string& text) { return text[0] == '#'; });
    CHECK(found == tests::TailedFiles::Texts{"one", "two"});
}

TEST_CASE("files that are rotated to an archive directory or an ambiguous name are read once without configuration") {
    const std::array<std::string, 2> schemes[] = {
        {"app-1.log.gz", "app-2.log.gz"},
        {"2026-10/app-10-31-2026-1.log.gz", "2026-11/app-11-22-2026-1.log.gz"},
        {"archive/2026/11/21/app.log", "archive/2026/11/22/app.log"},
        {"Archived/app.2026-11-22.0.log.gz", "Archived/app.2026-11-22.1.log.gz"},
        {"old/app.log.2.gz", "old/app.log.1"}};
    for (const auto& scheme : schemes)
        for (const std::string pattern : {"app.log", "*.log", "**/*.log"})
            for (const bool restarts : {false, true}) {
                CAPTURE(scheme[0]);
                CAPTURE(pattern);
                CAPTURE(restarts);
                tests::TailedFiles f;
                f.config.paths = {f.directory.file(pattern)};
                f.append("app.log", "one\n");
                f.kill();
                f.read_all();
                if (restarts) f.kill();
                f.append("app.log", "two\n");
                archive(f, scheme[0]);
                f.append("app.log", "three\n");
                archive(f, scheme[1]);
                f.append("app.log", "four\n");
                for (int i = 0; i < 6; ++i)
                    f.read_all();
                f.kill();
                f.read_all();
                CHECK(f.sorted() == tests::TailedFiles::Texts{"four", "one", "three", "two"});
            }
}

TEST_CASE("a log that had only its header when it was last read is found in an archive directory") {
    for (const std::string& header : {std::string("id,a"), std::string(400, 'h')}) {
        tests::TailedFiles f;
        f.append("app.log", header + "\n");
        for (int i = 0; i < 4; ++i)
            f.read_all();
        f.kill();
        f.append("copy", header + "\nrow\n");
        f.append("app.log", "new\n");
        std::filesystem::create_directory(f.directory.file("old"));
        f.rotate("copy", "old/app.log.1", 0);
        f.set_age("old", 0);
        for (int i = 0; i < 6; ++i)
            f.read_all();
        CHECK(f.sorted() == tests::TailedFiles::Texts{header, header, "new", "row"});
    }
}

TEST_CASE("a rotated file and its backup copy are read once, whichever is compressed") {
    for (const std::string directory : {"old/", "./"})
        for (const std::string extension : {"", ".gz"})
            for (const std::string backup_extension : {"", ".gz"}) {
                INFO(directory, " ", extension, " ", backup_extension);
                tests::TailedFiles f;
                f.append("app.log", "id\none\n");
                for (int i = 0; i < 4; ++i)
                    f.read_all();
                f.kill();
                f.append("app.log", "two\n");
                archive(f, fmt::format("{}app.log.2{}", directory, extension));
                f.append("app.log", "id\none\ntwo\n");
                archive(f, "backup/app.log.2" + backup_extension);
                for (const std::string& to :
                     {fmt::format("{}app.log.1{}", directory, extension), "backup/app.log.1" + backup_extension}) {
                    f.append("app.log", "id\nthree\n");
                    archive(f, to);
                }
                f.append("app.log", "id\nfour\n");
                for (int i = 0; i < 6; ++i)
                    f.read_all();
                tests::TailedFiles::Texts found = f.sorted();
                std::erase(found, "id");
                CHECK(found == tests::TailedFiles::Texts{"four", "one", "three", "two"});
            }
}

TEST_CASE("a header does not identify archived files of a log that rotates within its directory") {
    tests::TailedFiles f;
    f.append("app.log", "id\none\n");
    for (int i = 0; i < 4; ++i)
        f.read_all();
    f.kill();
    f.rotate("app.log", "app.log.1", 0);
    f.append("app.log", "id\nbackup\n");
    archive(f, "backup/app.log.9");
    f.append("app.log", "id\ntwo\n");
    for (int i = 0; i < 6; ++i)
        f.read_all();
    CHECK(f.sorted() == tests::TailedFiles::Texts{"id", "id", "one", "two"});
}

TEST_CASE("a confirmed naming scheme still applies when the file that confirmed it is idle") {
    tests::TailedFiles f;
    f.config.paths = {f.directory.file("app.log")};
    f.append("app.log", "one\n");
    f.kill();
    f.read_all();
    f.rotate("app.log", "app-1.log", 0);
    for (int i = 0; i < 6; ++i)
        f.read_all();
    f.append("app.log", "two\n");
    f.rotate("app.log", "app-2.log", 0);
    f.read_all();
    CHECK(f.joined() == "one two ");
}

TEST_CASE("unrelated files and backup copies in an archive directory are not read") {
    tests::TailedFiles f;
    f.append("app.log", "unrelated\n");
    archive(f, "2026/app.log.1");
    f.append("app.log", "one\n");
    for (int i = 0; i < 4; ++i)
        f.read_all();
    archive(f, "backup/app.log.2");
    f.append("app.log", "two\n");
    f.rotate("app.log", "app.log.1", 0);
    f.read_all();
    f.append("backup/app.log.1", "two\n");
    f.set_age("backup", 0);
    f.read_all();
    CHECK(f.joined() == "one two ");
}

TEST_CASE("a rotated file that the first scan after an outage misses is read") {
    tests::TailedFiles f;
    f.append("app.log", "one\n");
    f.read_all();
    f.kill();
    f.clock.advance_ms(600'000);
    f.append("being-renamed", "two\n");
    f.follower->work();
    f.rotate("being-renamed", "app.log.2", 300);
    f.read_all();
    CHECK(f.joined() == "one two ");
}

TEST_CASE("compressed files with the same banner and size are told apart, and their backup copies are not read") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("app.log", banner + "a\n");
    f.read_all();
    f.kill();
    archive(f, "old/app.log.1.gz");
    f.append("app.log", banner + "b\n");
    f.rotate("app.log", "app.log.2.gz", 0);
    f.read_all();
    std::filesystem::copy(f.directory.file("app.log.2.gz"), f.directory.file("old/app.log.2.gz"));
    f.set_age("old/app.log.2.gz", 0);
    f.write("app.log.2.gz", "", std::ios::trunc);  // reuses the inode
    f.append("app.log", banner + "c\n");
    f.rotate("app.log", "app.log.2.gz", 0);
    f.append("app.log", banner + "d\n");
    archive(f, "old/app.log.3.gz");
    f.read_all();
    tests::TailedFiles::Texts found = f.sorted();
    std::erase_if(found, [](const std::string& text) { return text[0] == '#'; });
    CHECK(found == tests::TailedFiles::Texts{"a", "b", "c", "d"});
}

TEST_CASE("the position of a complete compressed file is valid with only its size") {
    tests::TailedFiles f;
    f.append("app.log", "one\n");
    f.rotate("app.log", "app.log.gz", 0);
    const auto file = ingest::files::FollowedFile::open(f.directory.file("app.log.gz"), {}).value();
    ingest::files::FilePosition position = file->fingerprint();
    position.offset = ingest::files::FilePosition::COMPLETE;
    position.end_hash = file->last_look().size;
    CHECK(file->resume(position));
}

TEST_CASE("tailing continues when the log reuses the inode of the last compressed file") {
    tests::TailedFiles f;
    f.read_all();
    f.append("app.log", "one\n");
    f.rotate("app.log", "app.log.1.gz", 0);
    f.read_all();
    f.append("app.log", "two\n");
    f.rotate("app.log", "app.log.2.gz", 0);
    f.rotate("app.log.1.gz", "app.log", 0);
    f.write("app.log", "", std::ios::trunc);
    f.append("app.log", "three\n");
    f.read_all();
    CHECK(f.joined() == "one two three ");
}

TEST_CASE("a rotated file does not wait for a deleted file that only has the same banner") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("app.log", banner + "one\n");
    f.read_all();
    f.rotate("app.log", "app.log.2.gz", 0);
    f.append("app.log", banner + "two\n");
    f.rotate("app.log", "app.log.1.gz", 0);
    f.read_all();
    std::filesystem::remove(f.directory.file("app.log.1.gz"));
    for (int i = 0; i < 4; ++i)
        f.read_all();
    tests::TailedFiles::Texts found = f.texts();
    std::erase_if(found, [](const std::string& text) { return text[0] == '#'; });
    CHECK(found == tests::TailedFiles::Texts{"one", "two"});
}

TEST_CASE("after a restart, a newer and shorter file with the same banner is not taken for a deleted file's copy") {
    const std::string banner = std::string(300, '#') + "\n";
    for (const bool is_stopped : {false, true}) {
        tests::TailedFiles f;
        f.append("app.log", banner + "a long line\n");
        f.read_all();
        f.kill();
        std::filesystem::remove(f.directory.file("app.log"));
        if (is_stopped)
            f.clock.advance_ms(120'000);
        else
            f.read_all();
        f.append("app.log", banner + "two\n");
        f.rotate("app.log", "app.log.1.gz", 0);
        f.read_all();
        CHECK(f.texts().back() == "two");
    }
}

TEST_CASE("a shorter file with the log's banner that is rotated during a brief restart is read") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("app.log", banner + "a long line\n");
    f.read_all();
    std::filesystem::remove(f.directory.file("app.log"));
    f.kill();
    f.append("app.log", banner + "two\n");
    f.rotate("app.log", "app.log.1.gz", 0);
    f.append("app.log", banner);
    f.read_all();
    CHECK(std::ranges::count(f.texts(), "two") == 1);
}

TEST_CASE("a copy that reuses the inode of a file with the same banner is not read again") {
    const std::string banner = std::string(300, '#') + "\n";
    for (const std::string reused : {"other.log", "app.log.9"})
        for (const bool is_banner_read : {false, true}) {
            CAPTURE(reused);
            CAPTURE(is_banner_read);
            tests::TailedFiles f;
            f.append("app.log", banner + "one\n");
            f.read_all();
            f.append(reused,
                     banner + (is_banner_read ? "pending\n" : " pending\n"));  // the last record waits for more lines
            f.follower->work();
            REQUIRE(f.positions->save().ok());
            f.kill();
            f.append("app.log", "two\n");
            std::filesystem::rename(f.directory.file(reused), f.directory.file("app-1.log.gz"));
            f.write("app-1.log.gz", "", std::ios::trunc);
            f.rotate("app.log", "app-1.log.gz", 0);
            f.read_all();
            CHECK(std::ranges::count(f.texts(), "one") == 1);
            CHECK(std::ranges::count(f.texts(), "two") == 1);
        }
}

TEST_CASE("a copy whose name leads to several logs resumes the furthest position") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("app.log", banner + "one\n");
    f.append("app-1.log", banner);
    f.read_all();
    f.kill();
    f.rotate("app.log", "app-1.log.gz", 0);
    std::filesystem::remove(f.directory.file("app-1.log"));
    f.read_all();
    CHECK(std::ranges::count(f.texts(), "one") == 1);
}

TEST_CASE("a rotated file gets the labels of its own log") {
    const std::string banner = std::string(300, '#') + "\n";
    const std::pair<std::string, std::string> deleted_logs[] = {{"other/app.log", banner}, {"app-1.log", "zero\n"}};
    for (const auto& deleted : deleted_logs) {
        CAPTURE(deleted.first);
        tests::TailedFiles f;
        std::filesystem::create_directory(f.directory.file("other"));
        f.config.paths = {f.directory.file("**/*.log")};
        f.append("app.log", banner + "one\n");
        f.append(deleted.first, deleted.second);
        f.kill();
        f.read_all();
        f.kill();
        f.rotate("app.log", "app-2.log.gz", 1);
        f.append("app.log", banner + "two\n");
        f.rotate("app.log", "app-1.log.gz", 0);
        f.append("app.log", "three\n");
        std::filesystem::remove(f.directory.file(deleted.first));
        f.read_all();
        CHECK(std::ranges::count(f.texts(), "two") == 1);
        for (const auto& [labels, text] : f.lines())
            if (text == "two") CHECK(labels.find(f.directory.file("app.log")) != std::string::npos);
    }
}

TEST_CASE("a shorter file with the log's banner is read if only the second scan after a restart finds it") {
    const std::string banner = std::string(300, '#') + "\n";
    tests::TailedFiles f;
    f.append("app.log", banner + "a long line\n");
    f.read_all();
    std::filesystem::remove(f.directory.file("app.log"));
    f.kill();
    f.append("app.log", banner);
    f.append("being-renamed", banner + "two\n");
    f.follower->work();
    f.rotate("being-renamed", "app.log.1.gz", 0);
    f.read_all();
    CHECK(std::ranges::count(f.texts(), "two") == 1);
}

TEST_CASE("a copy is read once if a compressed file reuses the original's inode and is renamed during a scan") {
    constexpr size_t FILES = 100;
    tests::TailedFiles f;
    const auto name_of = [](size_t i, std::string_view suffix = "") { return fmt::format("job{}x.log{}", i, suffix); };
    for (size_t i = 0; i < FILES; ++i)
        f.append(name_of(i), name_of(i) + "\n");
    f.read_all();
    f.kill();
    for (size_t i = 0; i < FILES; ++i) {
        f.append(name_of(i, ".9"), name_of(i) + "\n");
        f.write(name_of(i), tests::pack_file(codec::Coding::gzip, fmt::format("next {}\n", i)), std::ios::trunc);
        f.set_age(name_of(i), 0);
        std::filesystem::rename(f.directory.file(name_of(i)), f.directory.file(name_of(i, ".1.gz")));
    }
    std::thread rotator([&] {
        for (size_t i = 0; i < FILES; ++i) {
            std::filesystem::rename(f.directory.file(name_of(i, ".1.gz")), f.directory.file(name_of(i, ".2.gz")));
            (void)real_file_system().list(f.directory.path());  // spreads the renames over the scan
        }
    });
    f.follower->work();
    rotator.join();
    f.read_all();
    CHECK(std::ranges::count_if(f.texts(), [](const std::string& text) { return text.starts_with("job"); }) == FILES);
}

TEST_CASE("of two short files with the log's banner, only the copy of a truncated file is skipped") {
    const std::string banner = std::string(300, '#') + "\n" + std::string(300, '=') + "\n";
    for (const bool restarts : {false, true})
        for (const std::string extension : {"", ".gz"})
            for (const std::string line : {"one", "two"}) {
                CAPTURE(restarts);
                CAPTURE(extension);
                CAPTURE(line);
                tests::TailedFiles f;
                f.append("app.log", banner + "one\nwritten between the copy and the truncation\n");
                f.read_all();
                if (restarts) f.kill();
                f.append("copy", banner + line + "\n");
                f.rotate("copy", "app.log.1" + extension, 20);
                f.write("app.log", banner, std::ios::trunc);
                f.append("app.log", "three\n");
                f.read_all();
                CHECK(std::ranges::count(f.texts(), line) == 1);
                CHECK(std::ranges::count(f.texts(), "three") == 1);
            }
}

TEST_CASE("a compressed copy that a scan finds before its original is removed is not read again") {
    tests::TailedFiles f;
    f.append("app.log", "one\n");
    f.read_all();
    f.append("app.log.1.gz", tests::pack_file(codec::Coding::gzip, "one\n"));
    f.follower->work();
    std::filesystem::remove(f.directory.file("app.log"));
    for (int i = 0; i < 5; ++i)
        f.read_all();
    CHECK(f.joined() == "one ");
}

TEST_CASE("an archive that reuses the inode of another log with the same header takes none of its lines") {
    tests::TailedFiles f;
    for (const char* log : {"app.log", "web.log"})
        f.append(log, "generation 0\n");
    for (int i = 0; i < 4; ++i)
        f.read_all();
    f.kill();
    std::filesystem::create_directory(f.directory.file("old"));
    f.append("old/app.log.1.gz", tests::pack_file(codec::Coding::gzip, "generation 0\napp\n"));
    f.write("app.log", tests::pack_file(codec::Coding::gzip, "generation 0\nweb\n"), std::ios::trunc);
    std::filesystem::rename(f.directory.file("app.log"), f.directory.file("old/web.log.1.gz"));
    f.write("web.log", "", std::ios::trunc);
    for (const char* name : {"old/web.log.1.gz", "old"})
        f.set_age(name, 0);
    for (const char* log : {"app.log", "web.log"})
        f.append(log, "generation 1\n");
    for (int i = 0; i < 6; ++i)
        f.read_all();
    for (const char* line : {"app", "web"})
        CHECK(std::ranges::count(f.texts(), line) == 1);
}

TEST_CASE("a backup does not adopt the position of an earlier file that had only the header") {
    tests::TailedFiles f;
    f.append("app.log", "id\n");
    f.read_all();
    f.write("app.log", "", std::ios::trunc);
    f.follower->work();
    f.append("app.log", "id\none\n");
    f.read_all();
    std::filesystem::create_directory(f.directory.file("backup"));
    for (const char* copy : {"app.log.1", "backup/app.log.1"})
        f.append(copy, "id\none\n");
    f.set_age("backup", 0);
    f.write("app.log", "", std::ios::trunc);
    for (int i = 0; i < 6; ++i)
        f.read_all();
    CHECK(std::ranges::count(f.texts(), "one") == 1);
}

TEST_CASE("a rotated file that starts like no orphan is opened only once to look for its position") {
    const auto count_opens = [](bool has_orphan) {
        tests::TailedFiles f;
        f.append("app.log", "one\n");
        f.read_all();
        f.kill();
        f.append("app.log.1", "unrelated\n");
        if (has_orphan) f.write("app.log", "", std::ios::trunc);
        const int watch = ::inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
        // Without the closes between them, the kernel would merge the events.
        REQUIRE(::inotify_add_watch(watch, f.directory.file("app.log.1").c_str(), IN_OPEN | IN_CLOSE) >= 0);
        f.follower->work();
        int opens = 0;
        for (inotify_event event; ::read(watch, &event, sizeof(event)) > 0;)
            opens += (event.mask & IN_OPEN) != 0 ? 1 : 0;
        ::close(watch);
        f.read_all();
        CHECK(f.sorted() == tests::TailedFiles::Texts{"one", "unrelated"});
        return opens;
    };
    CHECK(count_opens(true) == count_opens(false) + 1);
}
