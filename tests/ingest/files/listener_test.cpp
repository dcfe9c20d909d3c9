#include "ingest/files/listener.h"

#include "support/tailed_files.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;

namespace {

using Texts = std::vector<std::string>;
using Fixture = tests::TailedFiles;

}  // namespace

TEST_CASE("each line is stored once, over kill -9 and new names") {
    Fixture f;
    f.write("app.log", "one\ntwo\n");
    f.read_all();
    CHECK(f.texts() == Texts{"one", "two"});
    f.write("app.log", "three\nfou");
    f.follower->work();
    f.kill();
    f.write("app.log", "r\n");
    f.read_all();
    CHECK(f.texts() == Texts{"one", "two", "three", "four"});
    // rotation while it runs: the program goes on writing to the old file for a while
    std::filesystem::rename(f.directory.file("app.log"), f.directory.file("app.log.1"));
    f.write("app.log.1", "five\n");
    f.write("app.log", "six\n");
    f.read_all();
    // and while nobody looks
    f.write("app.log", "seven\n");
    f.kill();
    std::filesystem::rename(f.directory.file("app.log"), f.directory.file("app.log.2"));
    f.write("app.log", "eight\n");
    f.read_all();
    Texts all = f.texts();
    std::sort(all.begin(), all.end());
    CHECK(all == Texts{"eight", "five", "four", "one", "seven", "six", "three", "two"});
}

TEST_CASE("lines that the log may have are written again as they were, or found there by the next start") {
    Fixture f;
    std::vector<std::string> written;
    bool answers = false;
    const auto write = [&](queue::Append record) -> Result<uint64_t> {
        const bool again = !written.empty() && written.back() == record.payload;
        written.push_back(record.payload);
        if (!again) CHECK(f.queue->append(std::move(record)).value().wait().ok());
        return answers ? Result<uint64_t>(0) : make_error(Code::unavailable, "the leader is lost");
    };
    f.writer->records().set_appender(write);
    f.write("app.log", "one\n");
    f.read_all();
    f.write("app.log", "two\n");
    f.read_all();
    answers = true;
    f.read_all();
    CHECK(f.joined() == "one two ");
    answers = false;
    f.write("app.log", "three\n");
    f.read_all();
    CHECK(f.positions->save().ok());
    f.kill();
    f.write("app.log", "four\n");
    f.read_all();
    CHECK(f.joined() == "one two three four ");
}

TEST_CASE("a file that is emptied begins anew, also when it has grown past the old place") {
    Fixture f;
    f.write("app.log", "first one\n");
    f.read_all();
    f.write("app.log", "a\n", std::ios::trunc);
    f.read_all();
    f.write("app.log", "a much longer text than before\n", std::ios::trunc);
    f.read_all();
    CHECK(f.texts() == Texts{"first one", "a", "a much longer text than before"});
}

TEST_CASE("copytruncate is detected when the new content starts like the old and is longer") {
    // A writer without O_APPEND keeps its offset, which leaves zeros at the start. Other writers repeat a header.
    for (const bool is_sparse : {true, false}) {
        CAPTURE(is_sparse);
        Fixture f;
        size_t size = 300;
        Texts expected;
        for (const std::string n : {"1", "2", "3"}) {
            const std::string header = is_sparse ? std::string(size, '\0') : std::string(300, '#') + "\n";
            f.write("app.log", header + "read " + n + std::string(size, '.') + "\n", std::ios::trunc);
            f.read_all();
            f.write("app.log", "unread " + n + "\n");
            size = std::filesystem::file_size(f.directory.file("app.log"));
            std::filesystem::copy(f.directory.file("app.log"), f.directory.file("app.log." + n));
            expected.insert(expected.end(), {"read " + n, "unread " + n});
        }
        f.read_all();
        Texts found;
        for (const std::string& text : f.texts())
            if (text[0] != '#') found.push_back(text.substr(0, text.find('.')));
        CHECK(std::multiset(found.begin(), found.end()) == std::multiset(expected.begin(), expected.end()));
    }
}

TEST_CASE("files that are rotated into another directory are read once") {
    for (const bool is_absolute : {false, true}) {
        Fixture f;
        std::filesystem::create_directory(f.directory.file("old"));
        f.config.rotated_directories = {is_absolute ? f.directory.file("old") : "old"};
        f.kill();
        f.append("app.log", "one\n");
        f.read_all();
        f.kill();
        f.append("app.log", "two\n");
        f.rotate("app.log", "old/app.log.2.gz", 2);
        f.append("app.log", "three\n");
        f.rotate("app.log", "old/app.log.1", 1);
        f.append("app.log", "four\n");
        f.read_all();
        CHECK(f.texts() == Texts{"one", "two", "three", "four"});
    }
}

TEST_CASE("an unread copy with the same header does not take the position of a longer file") {
    const std::string header = std::string(300, '#') + "\n";
    Fixture f;
    f.append("app.log", header + "the file that was read\n");
    f.read_all();
    f.write("app.log.2", header + "unread\n");
    f.set_age("app.log.2", 21);
    std::filesystem::copy(f.directory.file("app.log"), f.directory.file("app.log.1"));
    f.set_age("app.log.1", 20);
    f.write("app.log", "", std::ios::trunc);
    f.read_all();
    Texts found = f.sorted();
    std::erase_if(found, [](const std::string& text) { return text[0] == '#'; });
    CHECK(found == Texts{"the file that was read", "unread"});
}

TEST_CASE("a file that is copied and then emptied is read once, with what was written just before") {
    // logrotate's copytruncate; names that the pattern fits, and others
    for (const std::string copy : {"app.log.1", "app-20261122.log"}) {
        CAPTURE(copy);
        Fixture f;
        f.write("app.log", "one\ntwo\n");
        f.read_all();
        const auto copy_file = [&] { std::filesystem::copy(f.directory.file("app.log"), f.directory.file(copy)); };
        f.write("app.log", "three\n");
        copy_file();
        f.read_all();  // between both steps
        f.write("app.log", "four\n", std::ios::trunc);
        f.read_all();
        CHECK(f.joined() == "one two three four ");
        std::filesystem::remove(f.directory.file(copy));
        f.write("app.log", "five\n");
        copy_file();
        f.write("app.log", "six\n", std::ios::trunc);
        f.read_all();
        f.read_all();
        Texts all = f.texts();
        std::sort(all.begin(), all.end());
        CHECK(all == Texts{"five", "four", "one", "six", "three", "two"});
        // and while nobody looks
        std::filesystem::remove(f.directory.file(copy));
        f.write("app.log", "seven\n");
        f.clock.advance_ms(3'600'000);
        f.follower->stop();
        f.kill();
        copy_file();
        f.write("app.log", "eight\n", std::ios::trunc);
        f.read_all();
        f.read_all();
        all = f.texts();
        std::sort(all.begin(), all.end());
        CHECK(all == Texts{"eight", "five", "four", "one", "seven", "six", "three", "two"});
    }
}

TEST_CASE("lines of JSON, of syslog and of containers become what they tell; others keep their text") {
    Fixture f;
    f.write("shop.log",
            "2026-11-22 11:59:00 INFO plain\n"
            R"({"log":"from docker\n","stream":"stderr","time":"2026-11-22T11:59:01Z"})"
            "\nNov 22 11:59:02 web01 cron[7]: syslog\n"
            "2026-11-22T11:59:03.5Z stdout F from kubernetes\n"
            "2020-01-01 00:00:00 too old\n");
    f.read_all();
    std::map<std::string, std::string> found;
    for (const auto& [stream, text] : f.lines())
        found[text] = stream;
    const std::string path = f.directory.file("shop.log");
    CHECK(found.size() == 4);
    CHECK(found["2026-11-22 11:59:00 INFO plain"] ==
          fmt::format(R"({{filename="{}",host="here",service_name="shop"}})", path));
    CHECK(found["from docker"].find(R"(service_name="shop")") != std::string::npos);
    CHECK(found["syslog"] == fmt::format(R"({{filename="{}",host="web01",service_name="cron"}})", path));
    CHECK(found.contains("from kubernetes"));
}

TEST_CASE("of a large file that was there before only the newest part is read; what is no text is passed over") {
    Fixture f;
    f.config.history_bytes = 10;
    f.write("old.log", "one\ntwo\nthree\nfour\n");
    f.write("binary.log", std::string("\x07\0\0\0wtmp\n", 9));
    f.kill();
    f.read_all();
    CHECK(f.texts() == Texts{"four"});
    // one that appears later is read from its begin
    f.write("new.log", "1 one\n2 two\n3 three\n");
    f.read_all();
    CHECK(f.texts().size() == 4);
}

TEST_CASE("a line that is too long is cut, and says so") {
    Fixture f;
    f.write("long.log", std::string(3 << 20, 'x') + "\nnext\n");
    f.read_all();
    const Texts texts = f.texts();
    REQUIRE(texts.size() == 2);
    CHECK(texts[0].size() == ingest::LogConfig{}.line_bytes_max);
    CHECK(texts[1] == "next");
}

TEST_CASE("lines that were rotated away while nobody looked are stored once, in their order") {
    Fixture f;
    f.write("app.log", "one\ntwo\n");
    f.read_all();
    f.write("app.log", "three\n");
    f.clock.advance_ms(3'600'000);
    f.kill();
    f.rotate("app.log", "app.log.3.gz", 300);
    f.write("app.log", "four\nfive\n");
    f.rotate("app.log", "app.log.2.xz", 200);
    f.write("app.log", "six\n");
    f.rotate("app.log", "app.log.1", 100);
    f.write("app.log", "seven\n");
    f.read_all();
    f.read_all();  // each file waits for the one before
    const std::string all = "one two three four five six seven ";
    CHECK(f.joined() == all);
    for (int i = 0; i < 2; ++i) {
        f.clock.advance_ms(120'000);
        f.kill();
        f.read_all();
        CHECK(f.joined() == all);
    }
}

TEST_CASE("a damaged rotated file is named and counted, and those around it are read") {
    Fixture f;
    f.write("app.log", "one\n");
    f.rotate("app.log", "app.log.3.xz", 300);
    f.write("app.log.2.gz", std::string("\x1f\x8b\x08\0\0\0\0\0\0\xff torn", 15));
    f.write("app.log", "two\n");
    f.kill();
    f.read_all();
    CHECK(f.joined() == "one two ");
    const std::vector<ingest::RefusalSnapshot> refusals = f.stats.snapshot().refusals;
    REQUIRE(refusals.size() == 1);
    CHECK(refusals[0].reason == "damaged_file");
    CHECK(refusals[0].total == 1);
    CHECK(refusals[0].sample == f.directory.file("app.log.2.gz"));
}

TEST_CASE("files are found behind links when they were rotated there, and containers give them their names") {
    namespace files = ingest::files;
    CHECK(files::service_of("/var/log/containers/cart-5d4-x_shop_web-0a1b2c.log") == "web");
    CHECK(files::service_of("/var/log/pods/shop_cart-5d4-x_12-34/web/0.log") == "web");
    CHECK(files::service_of("/var/log/nginx/access.log") == "nginx");
    CHECK(files::service_of("/srv/containers/a_b.log") == "a_b");
    Fixture f;
    std::filesystem::create_directory(f.directory.file("pod"));
    std::filesystem::create_symlink("pod/0.txt", f.directory.file("cart.log"));
    f.write("pod/0.txt", "one\n");
    f.read_all();
    f.write("pod/0.txt", "two\n");
    f.kill();
    std::filesystem::rename(f.directory.file("pod/0.txt"), f.directory.file("pod/0.txt.20261122-120000"));
    f.write("pod/0.txt", "three\n");
    f.read_all();
    f.read_all();
    Texts all = f.texts();
    std::sort(all.begin(), all.end());
    CHECK(all == Texts{"one", "three", "two"});
}

TEST_CASE("files that are passed over are told") {
    Fixture f;
    f.config.paths = {f.directory.file("*.log"), f.directory.file("*.gz")};
    f.write("app.log", "one\n");
    f.write("old.gz", "x");
    f.write("binary.log", std::string("\x07\0\0\0wtmp\n", 9));
    f.kill();
    f.read_all();
    CHECK(f.stats.snapshot().listens_on == fmt::format("1 files; 1 compressed (import required): {}; 1 binary: {}",
                                                       f.directory.file("old.gz"), f.directory.file("binary.log")));
}

TEST_CASE("at the first start rotated files are read as far as they are history") {
    Fixture f;
    f.config.history_bytes = 16;
    f.write("app.log", "too much of it\n");
    f.rotate("app.log", "app.log.3.gz", 300);
    f.write("app.log", "one\n");
    f.rotate("app.log", "app.log.2.bz2", 200);
    f.write("app.log", "two\n");
    f.rotate("app.log", "app.log-20261122", 100);
    f.write("app.log", "three\n");
    f.write("app.log.conf", "no log\n");
    f.kill();
    f.read_all();
    CHECK(f.joined() == "one two three ");
    f.kill();
    f.read_all();
    CHECK(f.joined() == "one two three ");
}

TEST_CASE("a guessed timestamp costs no line of a tailed file") {
    const std::string guesses = R"(ERROR certificate expired 2025-03-01 12:00:00
expired 2025-03-01 12:00:00
{"msg":"served","time":0.023}
{"date":"2025-03-01 12:00:00","msg":"booked"}
{"msg":"due","time":"2031-01-01T00:00:00Z"}
)";
    const std::string old = "2020-01-01 00:00:00 old\n{\"msg\":\"old\",\"time\":\"2020-01-01T00:00:00Z\"}\n";
    Fixture f;
    f.write("app.log", guesses + old);
    f.read_all();
    CHECK(f.texts().size() == 5);  // the retention period applies to a backlog
    f.write("app.log", guesses + old);
    f.read_all();
    CHECK(f.texts().size() == 12);
    CHECK(f.stats.snapshot().refused_total == 0);
}

TEST_CASE("a tailed file that is rotated several times between two looks is read completely, and once") {
    Fixture f;
    f.append("app.log", "1\n");
    f.read_all();
    f.rotate("app.log", "app.log.3.gz", 0);
    f.append("app.log", "2\n");
    f.rotate("app.log", "app.log.2.gz", 0);
    f.append("app.log", "3\n");
    f.rotate("app.log", "app.log.1", 0);
    f.append("app.log", "4\n");
    for (int i = 0; i < 5; ++i)
        f.read_all();
    CHECK(f.joined() == "1 2 3 4 ");
    // as the kubelet does it: an earlier file is compressed at the next rotation, with a new modification time
    f.kill();
    f.read_all();
    f.rotate("app.log.1", "app.log.1.gz", 0);
    f.rotate("app.log", "app.log.0", 0);
    f.append("app.log", "5\n");
    f.read_all();
    CHECK(f.joined() == "1 2 3 4 5 ");
}

TEST_CASE("idle tailed files make room for others and are resumed when they change") {
    Fixture f;
    f.config.files_max = 2;
    for (const std::string name : {"a", "b", "c", "d", "e"}) {
        f.write(name + ".log", name + "1\n");
        f.set_age(name + ".log", name == "e" ? 10 : 3'600);
    }
    f.kill();
    f.follower->work();
    CHECK(f.sorted() == Texts{"a1", "e1"});
    f.read_all();
    CHECK(f.sorted() == Texts{"a1", "b1", "c1", "d1", "e1"});
    CHECK(f.stats.snapshot().listens_on == "2 files, 3 idle");
    f.kill();
    f.read_all();
    f.append("a.log", "a2\n");
    f.append("b.log", "b2\n");
    f.rotate("b.log", "b.log.1", 0);
    f.write("c.log", "c2\n", std::ios::trunc);
    f.read_all();
    f.read_all();
    CHECK(f.sorted() == Texts{"a1", "a2", "b1", "b2", "c1", "c2", "d1", "e1"});
}

TEST_CASE("a tailed file is read when it is no longer binary, or was rewritten with the same size") {
    Fixture f;
    f.append("a.log", std::string("\x07\0\0\0wtmp\n", 9));
    f.append("b.log", "backup passed\n");
    f.read_all();
    f.write("a.log", "now text\n", std::ios::trunc);
    f.write("b.log", "backup failed\n", std::ios::trunc);
    f.read_all();
    f.set_age("b.log", 0);  // touched only
    f.read_all();
    CHECK(f.sorted() == Texts{"backup failed", "backup passed", "now text"});
}

TEST_CASE("two stars in the pattern of tailed files match any depth") {
    Fixture f;
    f.config.paths = {f.directory.file("lo*/**/*.log")};
    f.config.except = {f.directory.file("logs/**/secret.log")};
    std::filesystem::create_directories(f.directory.file("logs/a/b"));
    std::filesystem::create_directory_symlink("..", f.directory.file("logs/a/b/loop"));
    for (const std::string name :
         {"logs/0.log", "logs/a/1.log", "logs/a/b/2.log", "logs/a/b/3.txt", "logs/secret.log", "4.log"})
        f.append(name, name + "\n");
    f.kill();
    f.read_all();
    CHECK(f.sorted() == Texts{"logs/0.log", "logs/a/1.log", "logs/a/b/2.log"});
}

TEST_CASE("tailed files under random writes, rotations and restarts are read exactly once") {
    for (uint32_t seed = 2; seed <= 12; seed += 2) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        Fixture f;
        f.kill();
        f.follower->work();
        Texts written;
        for (int step = 0; step < 60; ++step) {
            f.clock.advance_ms(1'000);
            const std::string name = fmt::format("{:c}.log", static_cast<char>('a' + random() % 10));
            const auto action = random() % 20;
            if (action < 14) f.append(name, written.emplace_back(fmt::format("line {:02}", step)) + "\n");
            if (action < 4) {
                f.rotate(name, fmt::format("{}.{}{}", name, step, action == 0 ? ".gz" : ""), 0);
                f.append(name, "");
            }
            if (action == 14) f.kill();
            if (action == 15) f.clock.advance_ms(70'000);
            if (action >= 12) f.follower->work();
        }
        for (int i = 0; i < 10; ++i)
            f.read_all();
        const Texts read = f.sorted();
        for (const std::string& line : written)
            CHECK_MESSAGE(std::count(read.begin(), read.end(), line) == 1, line);
    }
}

TEST_CASE("tailed files are read exactly once under every kind of rotation, also with more logs than open files") {
    for (uint32_t seed = 1; seed <= 12; ++seed) {
        CAPTURE(seed);
        std::mt19937 random(seed);
        Fixture f;
        f.config.files_max = seed % 3 == 0 ? 8 : seed % 3 == 1 ? 2 : 1'000;
        f.kill();
        f.follower->work();
        Texts written;
        Texts uncompressed;
        for (int step = 0; step < 120; ++step) {
            f.clock.advance_ms(1'000);
            const std::string name = fmt::format("{:c}.log", static_cast<char>('a' + random() % 10));
            const std::string rotated = fmt::format("{}.{}", name, step);
            const auto action = random() % 20;
            if (action < 14) f.append(name, written.emplace_back(fmt::format("line {:03}", step)) + "\n");
            if (action < 4) f.rotate(name, action == 0 ? rotated + ".gz" : uncompressed.emplace_back(rotated), 0);
            if (action == 4) {
                std::filesystem::copy(f.directory.file(name), f.directory.file(uncompressed.emplace_back(rotated)));
                f.set_age(rotated, 0);
                f.write(name, "", std::ios::trunc);
            }
            if (action <= 4) f.append(name, "");
            if (action == 14) f.kill();
            if (action == 15) f.clock.advance_ms(70'000);
            if (action == 16 && !uncompressed.empty()) {
                f.rotate(uncompressed.back(), uncompressed.back() + ".gz", 0);
                uncompressed.pop_back();
            }
            if (action >= 12) f.follower->work();
        }
        for (int i = 0; i < 15; ++i)
            f.read_all();
        const Texts read = f.sorted();
        for (const std::string& line : written)
            CHECK_MESSAGE(std::count(read.begin(), read.end(), line) == 1, line);
    }
}

TEST_CASE("a tailed file that is replaced by a longer copy is resumed, and one that only starts alike is not") {
    Fixture f;
    const std::string banner = std::string(300, '#') + "\n";
    const auto replace = [&](const std::string& text) {
        f.append(".copy", text);
        std::filesystem::rename(f.directory.file(".copy"), f.directory.file("app.log"));
        f.read_all();
    };
    replace(banner + "one\n");
    replace(banner + "one\ntwo\n");
    CHECK(f.texts().size() == 3);
    replace(banner + "three\nfour\n");
    CHECK(f.texts().size() == 6);
}

TEST_CASE("a neighbor of a tailed file is not taken for its rotated file") {
    Fixture f;
    f.config.paths = {f.directory.file("web.log")};
    f.config.except = {"*.log.7"};
    for (const std::string name : {"web.log", "web-2.log", "web2.log", "web.log.7"})
        f.append(name, name + "\n");
    f.kill();
    f.read_all();
    f.rotate("web.log", "web.2.log", 0);
    f.append("web.log", "between\n");
    f.rotate("web.log", "web.1.log", 0);
    f.append("web.log", "");
    f.append("web-2.log", "private\n");
    f.read_all();
    CHECK(f.joined() == "web.log between ");
}

TEST_CASE("waiting tailed files are opened without another scan") {
    Fixture f;
    f.config.files_max = 20;
    for (int i = 0; i < 200; ++i) {
        f.write(fmt::format("{}.log", i), "line\n");
        f.set_age(fmt::format("{}.log", i), 60);
    }
    f.kill();
    for (int turn = 0; turn < 10; ++turn)
        f.follower->work();
    CHECK(f.texts().size() == 200);
}

TEST_CASE("two words and a colon are a host and a program only in a file that syslog writes") {
    Fixture f;
    f.append("a.log", "2026-11-22T11:59:00Z starting\n2026-11-22T11:59:01Z db failed: timeout\n");
    f.append("b.log", "2026-11-22T11:59:00Z db kernel: one\n2026-11-22T11:59:01Z db kernel: two\n");
    f.append("c.log", " INFO three\r\n\tat x\r\n WARN four\r\n");
    f.read_all();
    CHECK(f.sorted() == Texts{" INFO three\n\tat x", " WARN four", "2026-11-22T11:59:00Z starting",
                              "2026-11-22T11:59:01Z db failed: timeout", "one", "two"});
}

TEST_CASE("a file position of an earlier release is read") {
    const auto position = ingest::files::FilePosition::parse("8 8 77 /var/log/a b.log").value();
    CHECK(position == ingest::files::FilePosition{8, 8, 77, "/var/log/a b.log"});
    CHECK(ingest::files::FilePosition::parse(position.to_string()).value() == position);
}

TEST_CASE("the second half of a line is awaited, longest from a writer that flushes full buffers") {
    using ingest::files::FollowedFile;
    const std::string padding = std::string(FollowedFile::BUFFER_BYTES - 4, '#') + "\n";
    Fixture f;
    f.append("slow.log", "one\ntw");
    f.append("buffered.log", padding + "thr");
    f.append("dead.log", "four\nfive");
    f.append("rotated.log", "six\nseven");
    f.append("status.log", "eight");
    f.follower->work();
    f.rotate("rotated.log", "rotated.log.1", 0);
    f.read_all();
    f.append("slow.log", "o\n");
    f.read_all();
    const auto short_lines = [&f] {
        Texts out = f.sorted();
        std::erase_if(out, [](const std::string& line) { return line[0] == '#'; });
        return out;
    };
    CHECK(short_lines() == Texts{"eight", "four", "one", "seven", "six", "two"});
    f.clock.advance_ms(10 * FollowedFile::ACTIVE_LINE_REST_MS);
    f.read_all();
    f.append("buffered.log", "ee\n");
    f.read_all();
    CHECK(short_lines() == Texts{"eight", "five", "four", "one", "seven", "six", "three", "two"});
}

TEST_CASE("files that wait for the end of a line make room for others") {
    Fixture f;
    f.config.files_max = 2;
    for (int i = 0; i < 6; ++i) {
        f.write(fmt::format("{}.log", i), "line\nhal");
        f.set_age(fmt::format("{}.log", i), 10);
    }
    f.kill();
    for (int turn = 0; turn < 6; ++turn)
        f.follower->work();
    CHECK(f.texts() == Texts(6, "line"));
}

TEST_CASE("a tailed file that is replaced by a copy before its first line was read is read once") {
    Fixture f;
    const std::string line(300, 'x');
    f.append("app.log", "");
    f.read_all();
    f.append("app.log", line + "\n");
    f.append(".copy", line + "\n");
    std::filesystem::rename(f.directory.file(".copy"), f.directory.file("app.log"));
    f.read_all();
    CHECK(f.texts() == Texts{line});
}

TEST_CASE("rotated files with an ISO 8601 timestamp in their name are read, as part of their log") {
    for (const std::string name :
         {"app-2026-11-22T16-00-00.000.log", "app.log.20261122T160000", "app.log.2026-11-22T16:00:00",
          "app.log-20261122T160000Z", "app.2026-11-22T16:00:00.123Z.log", "app.log.2026-11-22T16:00:00+01:00",
          "app_2026-11-22 16:00:00.log", "app.log.2026-11-22T16"}) {
        for (const std::string compression : {"", ".gz"}) {
            CAPTURE(name + compression);
            Fixture f;
            f.append("app.log", "one\n");
            f.read_all();
            f.kill();
            f.append("app.log", "two\n");
            f.rotate("app.log", "app.log.1", 2);
            f.append("app.log", "three\n");
            f.rotate("app.log", name + compression, 1);
            f.append("app.log", "four\n");
            f.read_all();
            CHECK(f.joined() == "one two three four ");
            for (const auto& [stream, text] : f.lines())
                CHECK(stream == f.lines().front().first);
        }
    }
    for (const std::string_view name : {"app-1T2.log", "app.log.1Z", "app-10:80.log", "appT20261122.log"})
        for (const ingest::files::RotationOrigin& origin : ingest::files::rotation_origins(name))
            CHECK(origin.log != "app.log");
}

TEST_CASE("a rotated file in an unsupported compression format is reported") {
    for (const std::string name : {"app.log.1.zip", "app.2026-11-22.log.zip", "app.log.1.lz4", "app.log.1.Z",
                                   "app.2026-11-22.log.tar.gz", "app.log.1.tgz"}) {
        Fixture f;
        f.append("app.log", "one\n");
        f.append(name, "not text\n");
        f.append("other.zip", "not a log\n");
        f.read_all();
        CHECK(f.joined() == "one ");
        CHECK(f.stats.snapshot().listens_on == "1 files; 1 compressed (import required): " + f.directory.file(name));
    }
}

TEST_CASE("a wrong clock costs no line of a new file, or of one that grew during a restart") {
    const std::string unset = "1970-01-01 00:00:05 INFO unset\n2000-01-01T00:00:05Z host app[1]: unset\n";
    const std::string wrong = "2020-01-01 00:00:05 INFO wrong\n{\"msg\":\"wrong\",\"time\":\"2020-01-01T00:00:00Z\"}\n";
    Fixture f;
    f.append("app.log", unset + wrong);
    f.read_all();
    CHECK(f.texts().size() == 2);  // in a file's history, 2020 may be right
    f.append("new.log", unset + wrong);
    f.read_all();
    CHECK(f.texts().size() == 6);
    f.kill();
    f.append("app.log", unset + wrong);
    f.read_all();
    CHECK(f.texts().size() == 10);
    f.append("moved_here.log", wrong);
    f.set_age("moved_here.log", 3'600);
    f.read_all();
    CHECK(f.texts().size() == 10);
    f.kill();
    f.clock.advance_ms(2 * ingest::LogConfig().retention_ms);
    f.append("app.log", "2026-11-22 12:05:00 INFO expired during the downtime\n");
    f.read_all();
    CHECK(f.texts().size() == 10);
    CHECK(f.stats.snapshot().refused_total == 0);
}

TEST_CASE("expired history that is unread at a restart is still skipped") {
    std::string history;
    while (history.size() < 2 * ingest::files::FollowedFile::PIECE_BYTES)
        history += "2020-01-01 00:00:05 INFO " + std::string(1'000, 'x') + "\n";
    Fixture f;
    f.append("app.log", history);
    f.follower->work();
    f.kill();
    f.append("app.log", "new\n");
    f.read_all();
    CHECK(f.texts().size() == 1);
    CHECK(f.positions->find("unread history").empty());
}

TEST_CASE("a partial container log line is joined across rotations, exactly once") {
    const auto cri = [](const std::string& text, bool is_part) {
        return fmt::format("2026-11-22T12:00:00Z stdout {} {}\n", is_part ? 'P' : 'F', text);
    };
    const auto docker = [](const std::string& text, bool is_part) {
        return R"({"log":")" + text + (is_part ? "" : "\\n") + R"(","stream":"stdout","time":"2026-11-22T12:00:00Z"})" +
               "\n";
    };
    for (const bool is_docker : {false, true}) {
        const auto line = [&](const std::string& text) { return is_docker ? docker(text, false) : cri(text, false); };
        const auto part = [&](const std::string& text) { return is_docker ? docker(text, true) : cri(text, true); };
        for (const std::string mode : {"running", "slow writer", "killed each turn", "stopped", "compressed"}) {
            CAPTURE(is_docker);
            CAPTURE(mode);
            Fixture f;
            const auto work = [&](int turns) {
                for (int i = 0; i < turns; ++i) {
                    f.follower->work();
                    f.clock.advance_ms(ingest::files::FileTracker::SCAN_MS);
                    if (mode == "killed each turn") f.kill();
                }
            };
            const bool is_stopped = mode == "stopped" || mode == "compressed";
            const std::string suffix = mode == "compressed" ? ".gz" : "";
            f.append("0.log", line("one") + part("t"));
            work(2);
            if (is_stopped) f.kill();
            f.append("0.log", part("w"));
            f.rotate("0.log", "0.log.20261122-120000" + suffix, 0);
            if (mode == "slow writer") work(3);
            f.clock.advance_ms(1'000);
            f.append("0.log", line("o") + line("three") + part("fo"));
            if (!is_stopped) work(4);
            f.rotate("0.log", "0.log.20261122-120100" + suffix, 0);
            f.clock.advance_ms(1'000);
            f.append("0.log", line("ur") + line("five"));
            if (is_stopped) f.clock.advance_ms(600'000);
            work(8);
            CHECK(f.texts() == Texts{"one", "two", "three", "four", "five"});
        }
    }
}

TEST_CASE("a partial container log line is stored if its rest never arrives") {
    Fixture f;
    f.append("0.log", "2026-11-22T12:00:00Z stdout P one\n");
    f.follower->work();
    f.rotate("0.log", "0.log.1", 0);
    f.append("0.log", "");
    f.read_all();
    f.clock.advance_ms(ingest::files::FollowedFile::ACTIVE_LINE_REST_MS);
    f.read_all();
    CHECK(f.texts() == Texts{"one"});
}
