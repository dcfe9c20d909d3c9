// What holds for every store, whatever it keeps: crashes, torn writes, a full disk, damaged and missing files, retention,
// snapshots. A new store is a row of SUBJECTS.
#include "base/settled_clock.h"
#include "store/shelf/subjects.h"
#include "support/flip_byte.h"
#include "support/temp_dir.h"
#include "support/watched_files.h"

#include <doctest/doctest.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>

using namespace belfry;
using belfry::tests::Subject;
using belfry::tests::SubjectRow;
using belfry::tests::TempDir;
using belfry::tests::WatchedFiles;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr int64_t MINUTE_MS = 60'000;
constexpr int64_t DAY_MS = store::DAY_MS;
constexpr int CRASHED = 7;
constexpr int FAILED = 1;
constexpr int MANIFEST_CHANGES = 6;  // on disk: open, write, torn, sync, rename, sync_dir

/// Runs a test once for each store.
void for_every_store(const std::function<void(const SubjectRow&)>& test) {
    for (const SubjectRow& row : tests::SUBJECTS) {
        const std::string of = row.name;
        CAPTURE(of);
        test(row);
    }
}

std::unique_ptr<store::Store> open_store(Subject& subject,
                                         Clock& clock,
                                         Subject::Options options,
                                         FileSystem& files = real_file_system()) {
    auto opened = subject.open(files, clock, std::move(options));
    REQUIRE_MESSAGE(opened.ok(), (opened.ok() ? "" : opened.error().message));
    return std::move(*opened);
}

void write(Subject& subject, ManualClock& clock, int records) {
    for (int i = 0; i < records; ++i) {
        subject.write(clock.now_ms());
        clock.advance_ms(MINUTE_MS);
    }
}

/// A store with parts and a seal, and a log that goes on behind it.
void prepare(Subject& subject, ManualClock& clock, const std::string& directory) {
    const auto store = open_store(subject, clock, {.directory = directory});
    for (int round = 0; round < 3; ++round) {
        write(subject, clock, 4);
        subject.replay(*store);
        REQUIRE((round < 2 ? store->compact() : store->seal()).ok());
    }
    write(subject, clock, 6);
    clock.advance_ms(DAY_MS);
    write(subject, clock, 2);
}

/// Everything that a store does with its files.
Status do_all(Subject& subject, store::Store& store, const std::string& snapshot) {
    subject.replay(store);
    TRY(store.seal());
    TRY(store.compact());
    return store.snapshot(snapshot, true);
}

/// Runs `work` in a process of its own; true when it ended with CRASHED.
bool crashes(const std::function<Status()>& work) {
    const pid_t child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) ::_exit(work().ok() ? 0 : FAILED);
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    REQUIRE(WIFEXITED(status));
    REQUIRE(WEXITSTATUS(status) != FAILED);
    return WEXITSTATUS(status) == CRASHED;
}

/// Opens a store that calls `moment` wherever its process may end.
using OpenWithMoments =
    std::function<Subject::Opened(Subject& subject, Clock& clock, std::string directory, std::function<void()> moment)>;

/// Ends the process of a store at the first moment, at the second, and so on until it comes to its end, and each time looks at
/// what the next start finds. The number of moments.
int end_everywhere(const SubjectRow& row, const OpenWithMoments& open) {
    const TempDir prepared;
    ManualClock clock(NOW_MS);
    const auto subject = row.make(1);
    prepare(*subject, clock, prepared.path());
    for (int moments = 0;; ++moments) {
        REQUIRE(moments < 200);
        CAPTURE(moments);
        const TempDir dir;
        const std::string directory = dir.file("store");
        std::filesystem::copy(prepared.path(), directory, std::filesystem::copy_options::recursive);
        const bool crashed = crashes([&]() -> Status {
            int left = moments;
            const auto store = TRY(open(*subject, clock, directory, [&left] {
                if (left-- == 0) ::_exit(CRASHED);
            }));
            return do_all(*subject, *store, dir.file("snapshot"));
        });
        for (int again = 0; again < 2; ++again) {
            const auto store = open_store(*subject, clock, {.directory = directory});
            subject->replay(*store);
            subject->check(*store);
            if (again > 0) break;
            REQUIRE(store->compact().ok());
            subject->check(*store);
        }
        if (!crashed) return moments;
    }
}

std::vector<std::string> files_of(const std::string& directory, std::string_view suffix = "") {
    std::vector<std::string> out;
    for (const auto& entry : std::filesystem::directory_iterator(directory)) {
        const std::string name = entry.path().filename();
        if (name.ends_with(suffix)) out.push_back(name);
    }
    std::sort(out.begin(), out.end());
    return out;
}

/// While it lives no file grows beyond a size, as on a disk without room.
class SmallFiles {
  public:
    explicit SmallFiles(rlim_t bytes) : handler_(std::signal(SIGXFSZ, SIG_IGN)) {
        ::getrlimit(RLIMIT_FSIZE, &before_);
        const rlimit less{bytes, before_.rlim_max};
        ::setrlimit(RLIMIT_FSIZE, &less);
    }
    ~SmallFiles() {
        ::setrlimit(RLIMIT_FSIZE, &before_);
        std::signal(SIGXFSZ, handler_);
    }
    SmallFiles(const SmallFiles&) = delete;
    SmallFiles& operator=(const SmallFiles&) = delete;

  private:
    rlimit before_{};
    void (*handler_)(int);
};

}  // namespace

TEST_CASE("a store that ends at any step of its work loses nothing and doubles nothing") {
    for_every_store([](const SubjectRow& row) {
        const int steps = end_everywhere(row, [](Subject& subject, Clock& clock, auto directory, auto moment) {
            return subject.open(real_file_system(), clock,
                                {.directory = directory, .crash_point = [=](std::string_view) { moment(); }});
        });
        CHECK(steps > 8);
    });
}

TEST_CASE("a store that ends before any change on disk, or in the middle of a write, loses nothing") {
    for_every_store([](const SubjectRow& row) {
        std::unique_ptr<WatchedFiles> files;
        const int changes = end_everywhere(row, [&](Subject& subject, Clock& clock, auto directory, auto moment) {
            files = std::make_unique<WatchedFiles>([=](std::string_view, const std::string&) -> Status {
                moment();
                return {};
            });
            return subject.open(*files, clock, {.directory = directory});
        });
        CHECK(changes > 15);
    });
}

TEST_CASE("a change on disk that fails once leaves all readable, and the work is done again") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(3);
        int fail_in = 0;
        std::string failed;
        WatchedFiles files([&](std::string_view change, const std::string& path) -> Status {
            if (fail_in == 0 || --fail_in > 0) return {};
            failed = change;
            return make_error(Code::try_again, "{} {}: no space", change, path);
        });
        auto store = open_store(*subject, clock, {.directory = dir.path()}, files);
        std::set<std::string> tried;
        for (int round = 1; round <= 24; ++round) {
            CAPTURE(round);
            write(*subject, clock, 3);
            subject->replay(*store);
            fail_in = round;
            failed.clear();
            const uint64_t covered = store->covered_offset();
            const Status done = store->compact();
            CAPTURE(failed);
            if (failed != "remove" && !failed.empty()) CHECK_FALSE(done.ok());  // a file that stays is no failure
            if (round <= MANIFEST_CHANGES) CHECK(store->covered_offset() == covered);
            subject->check(*store);
            fail_in = 0;
            write(*subject, clock, 2);
            subject->replay(*store);
            subject->check(*store);
            tried.insert(failed);
            if (round % 2 != 0) continue;  // the next attempt finds what two failures have left
            REQUIRE(store->compact().ok());
            subject->check(*store);
        }
        for (const char* change : {"open", "write", "torn", "sync", "rename", "sync_dir", "remove"})
            CHECK_MESSAGE(tried.contains(change), change);
        store.reset();
        store = open_store(*subject, clock, {.directory = dir.path()});
        CHECK(store->covered_offset() == store->applied_offset());
        subject->check(*store);
    });
}

TEST_CASE("files that cannot be written to their end leave all readable and no rest") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(4);
        const auto store = open_store(*subject, clock, {.directory = dir.path()});
        write(*subject, clock, 5);
        subject->replay(*store);
        {
            const SmallFiles limit(12 << 10);
            CHECK_FALSE(store->seal().ok());
        }
        CHECK(store->covered_offset() == 0);
        CHECK(files_of(dir.path()) == std::vector<std::string>{"manifest"});
        subject->check(*store);
        REQUIRE(store->seal().ok());
        write(*subject, clock, 5);
        subject->replay(*store);
        REQUIRE(store->seal().ok());
        const auto before = files_of(dir.path());
        {
            const SmallFiles limit(12 << 10);
            CHECK_FALSE(store->compact().ok());
        }
        CHECK(files_of(dir.path()) == before);
        subject->check(*store);
        REQUIRE(store->compact().ok());
        subject->check(*store);
    });
}

TEST_CASE("a disk that is full for a while makes pauses grow, is told, and costs nothing") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(6);
        bool full = false;
        int attempts = 0;
        WatchedFiles files([&](std::string_view change, const std::string& path) -> Status {
            if (!full || change != "rename") return {};
            ++attempts;
            return make_error(Code::try_again, "rename {}: No space left on device", path);
        });
        const auto store = open_store(*subject, clock, {.directory = dir.path()}, files);
        full = true;
        for (int second = 0; second < 300; ++second) {
            subject->write(clock.now_ms());
            subject->replay(*store);
            clock.advance_ms(1'000);
            (void)store->maintain();
        }
        CHECK(attempts >= 5);
        CHECK(attempts <= 12);  // 1, 2, 4, ... 60 s, and not each second
        const auto troubles = store->store_status().troubles;
        REQUIRE(troubles.size() == 1);
        CHECK(troubles[0].work == "seal");
        CHECK(troubles[0].error.find("No space left") != std::string::npos);
        subject->check(*store);
        full = false;
        clock.advance_ms(MINUTE_MS);
        CHECK(store->maintain().ok());
        CHECK(store->store_status().troubles.empty());
        CHECK(store->covered_offset() == store->applied_offset());
        subject->check(*store);

        full = true;
        for (int second = 0; second < 300; ++second) {
            (void)store->maintain();
            subject->write(clock.now_ms());
            subject->replay(*store);
            clock.advance_ms(1'000);
        }
        const auto has_flush_error = [&] {
            return std::ranges::any_of(store->store_status().troubles,
                                       [](const auto& one) { return one.work == "seal"; });
        };
        REQUIRE(has_flush_error());
        full = false;
        CHECK(store->seal().ok());  // as a checkpoint or a backup does, during the backoff
        CHECK_FALSE(has_flush_error());
    });
}

TEST_CASE("files without their manifest are not deleted, and the start says what is missing") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(5);
        {
            const auto store = open_store(*subject, clock, {.directory = dir.path()});
            CHECK(files_of(dir.path()) == std::vector<std::string>{"manifest"});  // from the first moment on
            write(*subject, clock, 3);
            subject->replay(*store);
            REQUIRE(store->compact().ok());
        }
        std::filesystem::rename(dir.file("manifest"), dir.file("kept"));
        const auto before = files_of(dir.path());
        const auto opened = subject->open(real_file_system(), clock, {.directory = dir.path()});
        REQUIRE_FALSE(opened.ok());
        CHECK(opened.error().code == Code::invalid);
        CHECK(opened.error().message.find("manifest is missing") != std::string::npos);
        CHECK(files_of(dir.path()) == before);
        std::filesystem::rename(dir.file("kept"), dir.file("manifest"));
        subject->check(*open_store(*subject, clock, {.directory = dir.path()}));
    });
}

TEST_CASE("a damaged manifest and one of a newer program stop the start and stay where they are") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(5);
        prepare(*subject, clock, dir.path());
        const auto refusal = [&] {
            const auto before = files_of(dir.path());
            const auto opened = subject->open(real_file_system(), clock, {.directory = dir.path()});
            REQUIRE_FALSE(opened.ok());
            CHECK(files_of(dir.path()) == before);
            return opened.error();
        };
        tests::flip_byte(dir.file("manifest"), 7, 4);  // version 02 becomes 06
        CHECK(refusal().code == Code::damaged);
        tests::flip_byte(dir.file("manifest"), 7, 4);
        std::filesystem::resize_file(dir.file("manifest"), 20);
        CHECK(refusal().code == Code::damaged);
        std::ofstream(dir.file("manifest")) << "BFYMAN07 and whatever follows";
        const Error newer = refusal();
        CHECK(newer.code == Code::invalid);
        CHECK(newer.message.find("newer version of Belfry (BFYMAN07)") != std::string::npos);
    });
}

TEST_CASE("a damaged file is put aside once, and the rest serves on") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(9);
        prepare(*subject, clock, dir.path());
        const std::string victim = files_of(dir.path(), ".mdb").front();
        const auto bytes = std::filesystem::file_size(dir.file(victim));
        std::filesystem::resize_file(dir.file(victim), bytes / 2);
        std::ofstream(dir.file("seal-0000000999.mdb.tmp")) << "what a crash left";
        std::ofstream(dir.file("part-20700-0000000998.mdb")) << "what was waiting to be removed";
        std::ofstream(dir.file("notes.txt")) << "somebody else's";
        for (int again = 0; again < 2; ++again) {
            const auto store = open_store(*subject, clock, {.directory = dir.path()});
            const store::StoreStatus status = store->store_status();
            CHECK(status.quarantined_files == 1);
            CHECK(files_of(dir.file("quarantine")) == std::vector{victim});
            std::vector<std::string> named = {"manifest", "notes.txt", "quarantine"};
            for (const store::FileEntry& file : status.files)
                named.push_back(file.name);
            std::sort(named.begin(), named.end());
            CHECK(files_of(dir.path()) == named);
            CHECK(status.covered_offset > 0);  // what was in the file is not read again
            subject->replay(*store);
            REQUIRE(store->compact().ok());
        }
    });
}

TEST_CASE("retention removes whole files, and only where newer items say that time has passed") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock machine(NOW_MS);
        SettledClock clock(machine, "");
        const auto subject = row.make(8);
        const Subject::Options options{.directory = dir.path(), .keep_ms = 10 * DAY_MS};
        const auto store = open_store(*subject, clock, options);
        const auto items = [&] {
            uint64_t sum = 0;
            for (const store::FileEntry& file : store->store_status().files)
                sum += file.items;
            return sum;
        };
        const auto put = [&] {
            subject->write(machine.now_ms());
            subject->replay(*store);
            REQUIRE(store->compact().ok());
            REQUIRE(store->maintain().ok());
        };
        put();
        put();
        // nobody writes for a long time
        machine.advance_ms(100 * DAY_MS);
        REQUIRE(store->maintain().ok());
        CHECK(store->store_status().files_past_retention == 0);
        put();
        const uint64_t removed = store->store_status().files_past_retention;
        CHECK(removed > 0);
        CHECK(store->store_status().oldest_ms > NOW_MS + 80 * DAY_MS);
        // a clock that is set ahead, though items of that time come in
        const uint64_t before = items();
        REQUIRE(before > 0);
        machine.jump_ms(1'000 * DAY_MS);
        put();
        CHECK(items() > before);
        CHECK(store->store_status().files_past_retention == removed);
        // and is set right
        machine.jump_ms(-1'000 * DAY_MS);
        machine.advance_ms(DAY_MS);
        put();
        CHECK(items() > before);
        CHECK(store->store_status().files_past_retention == removed);
    });
}

TEST_CASE("the oldest days go when the files take too much, never the newest") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(8);
        uint64_t bytes = 0;
        int64_t oldest_ms = 0;
        {
            const auto store = open_store(*subject, clock, {.directory = dir.path()});
            for (int day = 0; day < 6; ++day) {
                write(*subject, clock, 3);
                subject->replay(*store);
                REQUIRE(store->compact().ok());
                clock.advance_ms(5 * DAY_MS);
            }
            bytes = store->store_status().disk_bytes;
            oldest_ms = store->store_status().oldest_ms;
        }
        for (const uint64_t bytes_max : {bytes * 2 / 3, uint64_t{1}}) {
            const auto store = open_store(*subject, clock, {.directory = dir.path(), .bytes_max = bytes_max});
            REQUIRE(store->maintain().ok());
            const store::StoreStatus status = store->store_status();
            CHECK((bytes_max == 1 || status.disk_bytes <= bytes_max));
            CHECK(status.disk_bytes > 0);
            CHECK(status.bytes_past_size == bytes - status.disk_bytes);
            CHECK(status.oldest_ms > oldest_ms);
            bytes = status.disk_bytes;
            oldest_ms = status.oldest_ms;
        }
    });
}

TEST_CASE("retention by size deletes flushed backfill before newer parts") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(8);
        uint64_t bytes = 0;
        {
            const auto store = open_store(*subject, clock, {.directory = dir.path()});
            for (const int64_t days_ago : {0, 5, 10, 20}) {
                for (int64_t i = 0; i < 3; ++i)
                    subject->write(NOW_MS - days_ago * DAY_MS + i * MINUTE_MS);
                subject->replay(*store);
                REQUIRE((days_ago == 20 ? store->seal() : store->compact()).ok());
                if (days_ago == 10) bytes = store->store_status().disk_bytes;
            }
        }
        const auto store = open_store(*subject, clock, {.directory = dir.path(), .bytes_max = bytes});
        REQUIRE(store->maintain().ok());
        CHECK(store->store_status().oldest_ms > NOW_MS - 15 * DAY_MS);
    });
}

TEST_CASE("a snapshot is a store of its own, and lives on when the store folds and forgets") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(12);
        prepare(*subject, clock, dir.file("store"));
        const auto store = open_store(*subject, clock, {.directory = dir.file("store")});
        subject->replay(*store);
        REQUIRE(store->snapshot(dir.file("without"), false).ok());
        REQUIRE(store->snapshot(dir.file("with"), true).ok());
        REQUIRE(store->compact().ok());
        const auto with = open_store(*subject, clock, {.directory = dir.file("with")});
        CHECK(with->covered_offset() == store->covered_offset());
        subject->check(*with);
        const auto without = open_store(*subject, clock, {.directory = dir.file("without")});
        CHECK(without->covered_offset() < store->covered_offset());
        subject->replay(*without);
        subject->check(*without);
        REQUIRE(with->compact().ok());
        REQUIRE(without->compact().ok());
        subject->check(*store);
    });
}

TEST_CASE("a store that was stopped begins nothing by itself, and seals when it is asked") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(13);
        const auto store = open_store(*subject, clock, {.directory = dir.path()});
        write(*subject, clock, 2);
        subject->replay(*store);
        store->stop();
        CHECK(store->maintain().ok());
        CHECK(store->covered_offset() == 0);
        CHECK(store->seal().ok());
        CHECK(store->covered_offset() == store->applied_offset());
    });
}

TEST_CASE("many small flushed files are compacted before the compaction interval has passed") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    tests::MetricSubject subject(13);
    const auto store = open_store(subject, clock, {.directory = dir.path()});
    const auto flushed_files = [&] {
        return std::ranges::count(store->store_status().files, store::FileKind::seal, &store::FileEntry::kind);
    };
    for (int flushes = 1; flushes <= 128; ++flushes) {
        write(subject, clock, 1);
        subject.replay(*store);
        REQUIRE(store->maintain().ok());
        REQUIRE(flushed_files() == flushes % 128);
    }
    subject.check(*store);
}

TEST_CASE("a compaction lets a flush go first, and what was flushed meanwhile stays") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(14);
        prepare(*subject, clock, dir.path());
        std::unique_ptr<store::Store> store;
        int flushed = 0;
        const auto at = [&](std::string_view moment) {
            if ((moment == "fold.begin" || moment == "merge.begin") && store->applied_offset() < 24) {
                write(*subject, clock, 4);
                subject->replay(*store);
            }
            flushed += moment == "seal.published" ? 1 : 0;
        };
        store = open_store(*subject, clock, {.directory = dir.path(), .crash_point = at});
        subject->replay(*store);
        REQUIRE(store->compact().ok());
        CHECK(flushed == 2);
        CHECK(store->covered_offset() == 24);
        subject->check(*store);
        store.reset();
        store = open_store(*subject, clock, {.directory = dir.path()});
        subject->check(*store);
        REQUIRE(store->compact().ok());
        subject->check(*store);
    });
}

TEST_CASE("a flush or a compaction that makes no progress is reported as stalled") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(15);
        prepare(*subject, clock, dir.path());
        std::unique_ptr<store::Store> store;
        std::set<bool> stalls;
        const auto at = [&](std::string_view moment) {
            if (!store || !moment.ends_with(".published")) return;
            CHECK_FALSE(store->store_status().stall);
            clock.advance_ms(MINUTE_MS);
            const auto stall = store->store_status().stall;
            REQUIRE(stall);
            CHECK(stall->is_flush == (moment == "seal.published"));
            stalls.insert(stall->is_flush);
        };
        store = open_store(*subject, clock, {.directory = dir.path(), .crash_point = at});
        subject->replay(*store);
        REQUIRE(store->compact().ok());
        CHECK(stalls.size() == 2);
        clock.advance_ms(MINUTE_MS);
        CHECK_FALSE(store->store_status().stall);
    });
}

TEST_CASE("a compaction ends at shutdown or without disk space, and leaves nothing behind") {
    for (const bool is_full : {false, true}) {
        for_every_store([&](const SubjectRow& row) {
            const TempDir dir;
            ManualClock clock(NOW_MS);
            const auto subject = row.make(15);
            prepare(*subject, clock, dir.path());
            WatchedFiles files([](std::string_view, const std::string&) { return Status(); });
            if (is_full) files.free_bytes = 1'000;
            std::unique_ptr<store::Store> store;
            const auto at = [&](std::string_view moment) {
                if (!is_full && (moment == "fold.begin" || moment == "merge.begin")) store->stop();
            };
            store = open_store(*subject, clock, {.directory = dir.path(), .crash_point = at}, files);
            subject->replay(*store);
            REQUIRE(store->seal().ok());
            const auto before = files_of(dir.path());
            const Status done = store->compact();
            REQUIRE_FALSE(done.ok());
            CHECK(done.error().code == (is_full ? Code::try_again : Code::unavailable));
            CHECK(files_of(dir.path()) == before);
            subject->check(*store);
        });
    }
}

TEST_CASE("a writer that finds two full heads waits for a flush") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(16);
        const auto store =
            open_store(*subject, clock, {.directory = dir.path(), .seal_interval_ms = DAY_MS, .head_bytes_max = 8});
        write(*subject, clock, 5);
        subject->replay(*store);
        CHECK(store->covered_offset() == 4);
        subject->check(*store);
    });
}

TEST_CASE("the size limit also deletes the older files of the newest day") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(17);
        const auto store = open_store(*subject, clock, {.directory = dir.path(), .bytes_max = 1});
        write(*subject, clock, 12);
        subject->replay(*store);
        REQUIRE(store->compact().ok());
        write(*subject, clock, 1);  // too little to be merged with the rest
        subject->replay(*store);
        clock.advance_ms(DAY_MS);
        REQUIRE(store->maintain().ok());
        const std::vector<store::FileEntry> files = store->store_status().files;
        CHECK(std::count_if(files.begin(), files.end(), [](const auto& f) { return is_in_span(f.kind); }) == 1);
    });
}

TEST_CASE("retention counts back from the clock while a full disk admits no new items") {
    for_every_store([](const SubjectRow& row) {
        const TempDir dir;
        ManualClock clock(NOW_MS);
        const auto subject = row.make(1);
        const auto store = open_store(*subject, clock, {.directory = dir.path(), .keep_ms = 30 * DAY_MS});
        write(*subject, clock, 4);
        subject->replay(*store);
        REQUIRE(store->compact().ok());
        clock.advance_ms(40 * DAY_MS);
        REQUIRE(store->maintain().ok());
        CHECK(store->store_status().files_past_retention == 0);
        store->set_disk_pressure(1ULL << 60, true);
        REQUIRE(store->maintain().ok());
        CHECK(store->store_status().files_past_retention > 0);
    });
}

TEST_CASE("routine compaction leaves the disk reserve free") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    tests::MetricSubject subject(1);
    const auto store = open_store(subject, clock, {.directory = dir.path()});
    write(subject, clock, 4);
    subject.replay(*store);
    clock.advance_ms(DAY_MS);
    store->set_disk_pressure(1ULL << 60, false);
    const Status blocked = store->maintain();
    REQUIRE_FALSE(blocked.ok());
    CHECK(blocked.error().message.find("not enough disk space") != std::string::npos);
    clock.advance_ms(MINUTE_MS);
    store->set_disk_pressure(0, false);
    CHECK(store->maintain().ok());
    CHECK(store->store_status().troubles.empty());
    subject.check(*store);
}
