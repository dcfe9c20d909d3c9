#include "store/log/log_store.h"

#include "store/log/log_file.h"
#include "store/log/stats.h"
#include "support/log_store_model.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <random>
#include <set>

using namespace belfry;
using belfry::tests::LogStoreModel;
using belfry::tests::TempDir;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr int64_t MS_NS = 1'000'000;

std::unique_ptr<store::LogStore> open(const TempDir& dir,
                                      Clock& clock,
                                      store::LogStoreConfig config = {},
                                      store::CrashPoint moment = {}) {
    auto opened = store::LogStore::open(real_file_system(), clock, {dir.path(), std::move(config), std::move(moment)});
    REQUIRE_MESSAGE(opened.ok(), (opened.ok() ? "" : opened.error().message));
    return std::move(*opened);
}

/// A line of each of two streams, {app="a"} and {app="b"}.
std::shared_ptr<const model::LogLines> two_streams(int64_t time_ms, std::string text) {
    auto out = std::make_shared<model::LogLines>();
    out->tenant = "default";
    out->texts.push_back(std::move(text));
    for (const char* app : {"a", "b"}) {
        out->texts.push_back(model::Labels{{"app", app}}.bytes());
        out->streams.push_back({out->texts.back(), static_cast<uint32_t>(out->lines.size()), 1});
        out->lines.push_back({.time_ns = time_ms * MS_NS, .text = out->texts[0]});
    }
    return out;
}

std::string all_of(const store::LogStore& store) {
    std::string out;
    const model::LogScan all{.from_ns = INT64_MIN, .to_ns = INT64_MAX, .streams = {}, .contained = {}};
    REQUIRE(store.scan("default", all, model::LogOrder::oldest_first, nullptr, [&](const model::LogLine& line) {
        (out += line.stream.get("app")) += line.text;
        out += ' ';
        return true;
    }));
    return out;
}

}  // namespace

TEST_CASE("random lines are found through all changes of files, also where whole blocks are taken over") {
    for (uint64_t seed = 1; seed <= 3; ++seed) {
        CAPTURE(seed);
        const TempDir dir;
        ManualClock clock(NOW_MS);
        LogStoreModel model(seed);
        if (seed == 3) model.text_bytes_max = 60'000;
        auto store = open(dir, clock);
        for (int round = 0; round < 5; ++round) {
            for (int i = 0; i < 15; ++i) {
                model.write(clock.now_ms());
                clock.advance_ms(1'000'000);
                if (model.below(10) == 0) model.erase();
            }
            model.replay(*store);
            model.check(*store);
            if (round == 2) {  // the manifest remembers what is erased
                store.reset();
                store = open(dir, clock);
                model.replay(*store);
            }
            REQUIRE((round % 2 == 0 ? store->seal() : store->compact()).ok());
            model.check(*store);
        }
        store.reset();
        store = open(dir, clock);
        model.replay(*store);
        model.check(*store);
    }
}

TEST_CASE("a deletion removes lines of a selector and a range, and only what came before") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    auto store = open(dir, clock);
    REQUIRE(store->apply(two_streams(NOW_MS - 2'000, "1"), 0).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->apply(two_streams(NOW_MS - 1'000, "2"), 1).ok());
    const model::LogScan of_a{.from_ns = (NOW_MS - 2'000) * MS_NS,
                              .to_ns = (NOW_MS - 1'000) * MS_NS + 1,
                              .streams = {*model::Matcher::make(model::Matcher::Op::equal, "app", "a")},
                              .contained = {}};
    REQUIRE(store->erase("other", of_a, 2).ok());
    CHECK(all_of(*store) == "a1 b1 a2 b2 ");
    REQUIRE(store->erase("default", of_a, 3).ok());
    CHECK(all_of(*store) == "b1 b2 ");
    REQUIRE(store->apply(two_streams(NOW_MS - 1'000, "3"), 4).ok());
    REQUIRE(store->erase("default", of_a, 3).ok());  // applied already
    CHECK(all_of(*store).find("a3 ") != std::string::npos);
}

TEST_CASE("a deletion with a line filter removes only the matching lines, also after a restart") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    auto store = open(dir, clock);
    REQUIRE(store->apply(two_streams(NOW_MS - store::DAY_MS, "1x"), 0).ok());
    REQUIRE(store->apply(two_streams(NOW_MS - store::DAY_MS + 1, "2"), 1).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->apply(two_streams(NOW_MS - 2, "3x"), 2).ok());
    REQUIRE(store->apply(two_streams(NOW_MS - 1, "4"), 3).ok());
    const model::LogScan of_a{.from_ns = 0,
                              .to_ns = INT64_MAX,
                              .streams = {*model::Matcher::make(model::Matcher::Op::equal, "app", "a")},
                              .contained = {}};
    REQUIRE(store->erase("default", of_a, 4, {{false, "x", model::Pattern::make("x").value()}}).ok());
    CHECK(all_of(*store) == "b1x a2 b2 b3x a4 b4 ");
    uint64_t counted = 0;
    REQUIRE(store
                ->measure("default", of_a, nullptr,
                          [&](const model::LogExtent& extent, const auto&) {
                              counted += extent.lines;
                              return Status();
                          })
                .ok());
    CHECK(counted == 2);
    store.reset();
    store = open(dir, clock);
    REQUIRE(store->apply(two_streams(NOW_MS, "5x"), 5).ok());
    REQUIRE(store->seal().ok());
    for (int i = 0; i < 3; ++i)
        REQUIRE(store->maintain().ok());
    CHECK(store->status().stored_lines == 8);
    CHECK(all_of(*store) == "b1x a2 b2 b3x a4 b4 a5x b5x ");
}

TEST_CASE("files with deleted lines are written again soon, and until then nobody finds them") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    auto store = open(dir, clock);
    REQUIRE(store->apply(two_streams(NOW_MS - store::DAY_MS, "1"), 0).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->apply(two_streams(NOW_MS, "2"), 1).ok());
    const model::LogScan of_a{.from_ns = 0,
                              .to_ns = INT64_MAX,
                              .streams = {*model::Matcher::make(model::Matcher::Op::equal, "app", "a")},
                              .contained = {}};
    REQUIRE(store->erase("default", of_a, 2).ok());
    CHECK(store->status().stored_lines == 4);
    CHECK(all_of(*store) == "b1 b2 ");
    CHECK(store->volumes("default", {.from_ns = 0, .to_ns = INT64_MAX, .streams = {}, .contained = {}}).size() == 1);
    store.reset();
    store = open(dir, clock);
    CHECK(all_of(*store) == "b1 b2 ");
    for (int i = 0; i < 2; ++i)
        REQUIRE(store->maintain().ok());
    CHECK(store->status().stored_lines == 2);
    CHECK(all_of(*store) == "b1 b2 ");
}

TEST_CASE("while files are merged new lines are stored and lines are deleted") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    store::LogStoreConfig config;
    config.head_bytes_max = 1;
    const model::LogScan of_a{.from_ns = 0,
                              .to_ns = INT64_MAX,
                              .streams = {*model::Matcher::make(model::Matcher::Op::equal, "app", "a")},
                              .contained = {}};
    std::unique_ptr<store::LogStore> store;
    std::set<std::string> seen;
    store = open(dir, clock, config, [&](std::string_view moment) {
        if (!seen.emplace(moment).second) return;
        if (moment == "fold.begin") {
            REQUIRE(store->apply(two_streams(NOW_MS, "2"), 1).ok());
            clock.advance_ms(60'000);  // the merge takes long
        }
        if (moment != "part.before_sync") return;
        CHECK(store->covered_offset() == 2);
        REQUIRE(store->erase("default", of_a, 2).ok());
        REQUIRE(store->apply(two_streams(NOW_MS + 1, "3"), 3).ok());
        CHECK(all_of(*store) == "b1 b2 a3 b3 ");
    });
    REQUIRE(store->apply(two_streams(NOW_MS - 1, "1"), 0).ok());
    REQUIRE(store->compact().ok());
    CHECK(seen.contains("part.before_sync"));
    CHECK(all_of(*store) == "b1 b2 a3 b3 ");
    CHECK(store->status().stored_lines == 2);
}

TEST_CASE("a day that takes more than all logs may loses its oldest hours") {
    const TempDir dir;
    ManualClock clock(NOW_MS / store::DAY_MS * store::DAY_MS);
    store::LogStoreConfig config;
    config.retention_bytes = 4 << 20;
    const auto store = open(dir, clock, config);
    std::mt19937_64 random(1);
    for (uint64_t i = 0; i < 16; ++i) {
        std::string text(512 << 10, '\0');
        for (char& c : text)
            c = static_cast<char>(random());
        REQUIRE(store->apply(two_streams(clock.now_ms(), std::move(text)), i).ok());
        REQUIRE(store->seal().ok());
        REQUIRE(store->maintain().ok());
        clock.advance_ms(600'000);
    }
    const store::LogStoreStatus status = store->status();
    CHECK(status.disk_bytes < config.retention_bytes + config.retention_bytes / 2);
    CHECK(status.disk_bytes > config.retention_bytes / 2);
    CHECK(status.bytes_past_size > 0);
    uint64_t newest = 0;
    const model::LogScan last{.from_ns = (clock.now_ms() - 600'000) * MS_NS, .to_ns = INT64_MAX};
    REQUIRE(store->scan("default", last, model::LogOrder::any, nullptr,
                        [&](const model::LogLine&) { return ++newest > 0; }));
    CHECK(newest == 2);
}

TEST_CASE("compaction reads the token index of a stream once, not once per block") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    const auto store = open(dir, clock);
    for (uint64_t i = 0; i < 3; ++i) {
        REQUIRE(store->apply(two_streams(clock.now_ms(), std::string(store::LARGE_BLOCK_TEXT_BYTES, ' ')), i).ok());
        clock.advance_ms(1'000);
    }
    const uint64_t before = store::log_stats::token_indexes_read.value();
    REQUIRE(store->compact().ok());
    CHECK(store::log_stats::token_indexes_read.value() - before == 2);
}

TEST_CASE("the token index of a stream gives each block the tokens that it was written with") {
    constexpr uint32_t BLOCKS = 70;  // more than one 64-bit word of a set
    const auto words_of = [](uint32_t block) {
        return store::BlockWords{.filter = std::to_string(block),
                                 .letters = {"all", std::string(block + 1, 'b'), std::string(block % 3 + 1, 'c')},
                                 .is_complete = block % 5 != 0};
    };
    const TempDir dir;
    const auto writer = store::LogFileWriter::create(dir.file("part.mdb"), 1).value();
    REQUIRE(writer->begin_tenant("default").ok());
    writer->begin_stream(model::Labels{{"app", "a"}}.bytes());
    for (uint32_t block = 0; block < BLOCKS; ++block) {
        store::LineBlockWriter::Output output;
        output.bytes = "never read";
        output.words = words_of(block);
        REQUIRE(writer->add(output).ok());
    }
    REQUIRE(writer->end_stream().ok());
    store::FileEntry entry;
    REQUIRE(writer->finish(entry).ok());
    const auto file = store::LogFile::open(dir.path(), "part.mdb").value();
    const auto letters = file->letters_by_block(0, 0).value();
    for (uint32_t block = 0; block < BLOCKS; ++block) {
        const store::BlockWords read = file->words({0, 0, block}, letters).value();
        CHECK(read.filter == words_of(block).filter);
        CHECK(read.letters == words_of(block).letters);
        CHECK(read.is_complete == words_of(block).is_complete);
    }
}

TEST_CASE("lines that are kept for a thousand years outlive a fold") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    store::LogStoreConfig config;
    config.retention_ms = 1'000 * 365 * store::DAY_MS;
    auto store = open(dir, clock, config);
    REQUIRE(store->apply(two_streams(NOW_MS, "1"), 0).ok());
    REQUIRE(store->compact().ok());
    CHECK(all_of(*store) == "a1 b1 ");
}

TEST_CASE("a rule keeps some streams shorter than the others") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    store::LogStoreConfig config;
    config.retention_rules = {{{*model::Matcher::make(model::Matcher::Op::equal, "app", "a")}, "", 3'600'000}};
    auto store = open(dir, clock, config);
    REQUIRE(store->apply(two_streams(NOW_MS, "1"), 0).ok());
    REQUIRE(store->compact().ok());
    const uint64_t bytes = store->status().stored_lines;
    clock.advance_ms(2 * store::DAY_MS);
    REQUIRE(store->apply(two_streams(clock.now_ms(), "2"), 1).ok());
    CHECK(all_of(*store) == "b1 a2 b2 ");
    REQUIRE(store->maintain().ok());  // the day is written again
    REQUIRE(store->seal().ok());
    CHECK(store->status().stored_lines == bytes - 1 + 2);
}

TEST_CASE("a full compaction applies log retention rules to every part") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    store::LogStoreConfig config;
    config.retention_rules = {{{*model::Matcher::make(model::Matcher::Op::equal, "app", "a")}, "", 3 * store::DAY_MS}};
    auto store = open(dir, clock, config);
    REQUIRE(store->apply(two_streams(NOW_MS - store::DAY_MS, "1"), 0).ok());
    REQUIRE(store->apply(two_streams(NOW_MS, "2"), 1).ok());
    REQUIRE(store->compact().ok());
    REQUIRE(store->status().files.size() == 2);
    clock.advance_ms(5 * store::DAY_MS);
    REQUIRE(store->apply(two_streams(clock.now_ms(), "3"), 2).ok());
    REQUIRE(store->compact().ok());
    CHECK(store->status().stored_lines == 4);
}

TEST_CASE("volumes do not count lines that a retention rule has expired") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    store::LogStoreConfig config;
    config.retention_rules = {{{*model::Matcher::make(model::Matcher::Op::equal, "app", "a")}, "", 60'000}};
    auto store = open(dir, clock, config);
    REQUIRE(store->apply(two_streams(NOW_MS - 600'000, "1"), 0).ok());
    REQUIRE(store->apply(two_streams(NOW_MS, "2"), 1).ok());
    for (const bool is_flushed : {false, true}) {
        CAPTURE(is_flushed);
        if (is_flushed) REQUIRE(store->seal().ok());
        const auto volumes = store->volumes("default", {.from_ns = 0, .to_ns = INT64_MAX});
        REQUIRE(volumes.size() == 2);
        CHECK(volumes[0].lines == 1);
        CHECK(volumes[1].lines == 2);
    }
}
