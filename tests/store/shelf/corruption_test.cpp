// Corrupt bytes in the files of every store: no crash, no silently wrong result, and a small loss.
#include "base/bytes.h"
#include "store/kv/format.h"
#include "store/kv/verify.h"
#include "store/shelf/subjects.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

using namespace belfry;
using belfry::tests::Subject;
using belfry::tests::SubjectRow;
using belfry::tests::TempDir;

namespace {

constexpr int64_t NOW_MS = 1'790'000'000'000;
constexpr size_t REAL_STORES = 4;  // the first rows of SUBJECTS

std::string content_of(const std::string& path) {
    return read_file(real_file_system(), path, UINT32_MAX).value();
}

void flip(const std::string& path, uint64_t offset, unsigned mask) {
    std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
    file.seekg(static_cast<std::streamoff>(offset));
    const auto byte = static_cast<unsigned>(file.get());
    file.seekp(static_cast<std::streamoff>(offset));
    file.put(static_cast<char>(byte ^ mask));
}

bool starts_large_value(std::string_view file, uint64_t page) {
    const char* const header = file.data() + page * kv::PAGE_BYTES;
    return get_le<uint64_t>(header) == page && header[10] == 4;
}

/// A store with parts and flushed files, of which each round corrupts a copy.
struct Victim {
    Victim(const SubjectRow& row, int records) : subject(row.make(21)) {
        const auto store = open(dir.file("good")).value();
        for (int round = 0; round < 3; ++round) {
            for (int i = 0; i < (round == 0 ? records : 1); ++i)
                subject->write(clock.now_ms() + i * 1'000);
            clock.advance_ms(600'000);
            subject->replay(*store);
            REQUIRE((round == 0 ? store->compact() : store->seal()).ok());
        }
        REQUIRE(subject->read(*store, {}, items).ok());
        REQUIRE_FALSE(items.empty());
        for (const store::FileEntry& file : store->store_status().files)
            names.push_back(file.name);
    }
    Subject::Opened open(const std::string& directory) {
        return subject->open(real_file_system(), clock, {.directory = directory});
    }
    /// Only `name` is a copy of its own; the others are hard links.
    std::string copy(const std::string& name) {
        std::filesystem::remove_all(dir.file("bad"));
        using Options = std::filesystem::copy_options;
        std::filesystem::copy(dir.file("good"), dir.file("bad"), Options::recursive | Options::create_hard_links);
        std::filesystem::remove(dir.file("bad/" + name));
        std::filesystem::copy(dir.file("good/" + name), dir.file("bad/" + name));
        return dir.file("bad/" + name);
    }
    /// REQUIREs that the result is right or has a warning. The number of items.
    size_t read(const store::Store& store, bool& is_warned) {
        is_warned = false;
        store::ReadContext context;
        context.on_damage = [&](const store::Damage& damage) {
            is_warned = is_warned || !damage.file.empty();
            return Status();
        };
        Subject::Items found;
        const Status done = subject->read(store, context, found);
        REQUIRE_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
        REQUIRE((is_warned || found == items));
        return found.size();
    }

    TempDir dir;
    ManualClock clock{NOW_MS};
    std::unique_ptr<Subject> subject;
    Subject::Items items;
    std::vector<std::string> names;
};

}  // namespace

TEST_CASE("a random corrupt byte in any file of a store never crashes it or silently changes a result") {
    std::mt19937_64 random(22);
    for (const SubjectRow& row : std::span(tests::SUBJECTS).first(REAL_STORES)) {
        Victim victim(row, 2);
        victim.names.emplace_back(store::Manifest::NAME);
        for (size_t round = 0; round < 1'000 / REAL_STORES; ++round) {
            const std::string name = victim.names[round % victim.names.size()];
            const std::string path = victim.copy(name);
            const uint64_t offset = random() % std::filesystem::file_size(path);
            INFO(std::string(row.name), " ", name, " byte ", offset);
            flip(path, offset, static_cast<unsigned>(1 + random() % 255));
            const Subject::Opened opened = victim.open(victim.dir.file("bad"));
            REQUIRE(opened.ok() == (name != store::Manifest::NAME));
            if (!opened.ok()) continue;
            bool is_warned = false;
            (void)victim.read(**opened, is_warned);
            // Parity restores any single byte.
            REQUIRE((*opened)->scrub(nullptr).ok());
            REQUIRE((*opened)->maintain().ok());
            REQUIRE((content_of(path) == content_of(victim.dir.file("good/" + name))));
            REQUIRE((*opened)->store_status().corrupt_blocks == 0);
        }
    }
}

TEST_CASE("a block that was read intact is verified again a minute later") {
    for (const SubjectRow& row : std::span(tests::SUBJECTS).first(REAL_STORES)) {
        Victim victim(row, 40);
        int warnings = 0;
        for (const std::string& name : victim.names) {
            const std::string good = content_of(victim.dir.file("good/" + name));
            for (uint64_t page = 2; page < good.size() / kv::PAGE_BYTES && warnings < 3; ++page) {
                if (!starts_large_value(good, page)) continue;
                INFO(std::string(row.name), " ", name, " page ", page);
                const std::string path = victim.copy(name);
                const auto store = victim.open(victim.dir.file("bad")).value();
                REQUIRE(store->maintain().ok());
                bool is_warned = false;
                (void)victim.read(*store, is_warned);
                victim.clock.advance_ms(60'000);
                REQUIRE(store->maintain().ok());
                flip(path, page * kv::PAGE_BYTES + 600, 1);
                (void)victim.read(*store, is_warned);
                warnings += is_warned ? 1 : 0;
            }
        }
        CHECK_MESSAGE(warnings > 0, std::string(row.name));
    }
}

TEST_CASE("a block that parity cannot restore costs only that block, and results warn before and after compaction") {
    for (const SubjectRow& row : std::span(tests::SUBJECTS).first(REAL_STORES)) {
        Victim victim(row, 40);
        int losses = 0;
        int kept_the_file = 0;
        for (const std::string& name : victim.names) {
            const std::string good = content_of(victim.dir.file("good/" + name));
            const uint64_t parity_page = (good.size() - kv::TAIL_BYTES) / kv::PAGE_BYTES - 1;
            for (uint64_t page = 2, tried = 0; page < parity_page && tried < 3; ++page) {
                if (!starts_large_value(good, page)) continue;
                ++tried;
                INFO(std::string(row.name), " ", name, " page ", page);
                const std::string path = victim.copy(name);
                flip(path, page * kv::PAGE_BYTES + 600, 1);
                flip(path, parity_page * kv::PAGE_BYTES, 1);
                auto store = victim.open(victim.dir.file("bad")).value();
                bool is_warned = false;
                const size_t before = victim.read(*store, is_warned);
                REQUIRE(store->scrub(nullptr).ok());
                REQUIRE(store->maintain().ok());
                const store::StoreStatus status = store->store_status();
                CHECK(status.corrupt_blocks + status.quarantined_files > 0);
                const bool lost_a_block = is_warned && status.corrupt_files == std::vector{name};
                REQUIRE(store->compact().ok());
                store.reset();
                store = victim.open(victim.dir.file("bad")).value();
                const size_t after = victim.read(*store, is_warned);
                CHECK(after == before);
                losses += after < victim.items.size() ? 1 : 0;
                kept_the_file += lost_a_block ? 1 : 0;
                if (lost_a_block) CHECK(after > 0);
                CHECK(store->store_status().corrupt_blocks == 0);
            }
        }
        INFO(std::string(row.name));
        CHECK(losses > 0);
        CHECK(kept_the_file > 0);
    }
}

TEST_CASE("reads of logs and traces charge their memory, give it back, and fail when it is refused") {
    for (const SubjectRow& row : std::span(tests::SUBJECTS).subspan(1, 2)) {
        Victim victim(row, 60);
        const auto store = victim.open(victim.dir.file("good")).value();
        uint64_t held = 0;
        uint64_t peak = 0;
        uint64_t limit = UINT64_MAX;
        store::ReadContext context;
        context.charge_memory = [&](uint64_t bytes) -> Status {
            if (held + bytes > limit) return make_error(Code::exhausted, "too much memory");
            peak = std::max(peak, held += bytes);
            return {};
        };
        context.release_memory = [&](uint64_t bytes) { held -= bytes; };
        // With a small buffer, overlapping log blocks are cut to a few lines and decoded again.
        for (const uint64_t memory_bytes_max : {UINT64_MAX, uint64_t{40'000}}) {
            context.memory_bytes_max = memory_bytes_max;
            Subject::Items found;
            REQUIRE(victim.subject->read(*store, context, found).ok());
            CHECK((found == victim.items));
        }
        CHECK(peak > 10'000);
        limit = 2'000;
        Subject::Items found;
        const Status refused = victim.subject->read(*store, context, found);
        REQUIRE_FALSE(refused.ok());
        CHECK(refused.error().code == Code::exhausted);
        CHECK(held == 0);
    }
}

TEST_CASE("a new series does not inherit the samples of one whose definition was quarantined") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    const auto open = [&] { return store::MetricStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value(); };
    const auto write = [&](store::MetricStore& to, model::HeadId id, const char* new_name) {
        model::MetricBatch batch;
        batch.series_day = store::day_of(NOW_MS);
        if (new_name != nullptr) batch.add_series(id, model::Labels{{"__name__", new_name}}.bytes());
        batch.times_ms = {clock.now_ms()};
        batch.ids = {id};
        batch.time_index = {0};
        batch.values = {1};
        clock.advance_ms(1'000);
        REQUIRE(to.apply(batch, to.applied_offset()).ok());
        REQUIRE(to.seal().ok());
    };
    auto store = open();
    write(*store, 1, "lost");
    write(*store, 1, nullptr);
    write(*store, 1, nullptr);
    store.reset();
    for (const uint64_t seq : {1U, 2U})  // both copies of the labels
        std::filesystem::resize_file(dir.file(store::file_name(store::FileKind::seal, 0, seq)), 100);
    store = open();
    write(*store, 2, "new");
    Subject::Items found;
    REQUIRE(tests::MetricSubject(1).read(*store, {}, found).ok());
    CHECK(found.size() == 1);
}

TEST_CASE("an ordered scan of many streams stays within its memory limit and gives the same lines") {
    const TempDir dir;
    ManualClock clock(NOW_MS);
    const auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    auto lines = std::make_shared<model::LogLines>();
    lines->tenant = "default";
    for (int pod = 0; pod < 40; ++pod) {
        lines->texts.push_back(model::Labels{{"pod", std::to_string(pod)}}.bytes());
        lines->streams.push_back({lines->texts.back(), static_cast<uint32_t>(lines->lines.size()), 60});
        for (int i = 0; i < 60; ++i) {
            const std::string& text = lines->texts.emplace_back(fmt::format("request {:>80}", i));
            lines->lines.push_back({.time_ns = NOW_MS * 1'000'000 - 100 + i / 3,
                                    .text = text,
                                    .metadata_begin = static_cast<uint32_t>(lines->metadata.size()),
                                    .metadata_count = 1});
            lines->metadata.push_back({"id", std::string_view(text).substr(text.size() - 2)});
        }
    }
    REQUIRE(store->apply(lines, 0).ok());
    REQUIRE(store->seal().ok());
    constexpr uint64_t LIMIT_BYTES = 400'000;
    for (const model::LogOrder order : {model::LogOrder::newest_first, model::LogOrder::oldest_first}) {
        uint64_t peak = 0;
        const auto scan = [&](uint64_t memory_bytes_max) {
            peak = 0;
            store::ReadContext context{.memory_bytes_max = memory_bytes_max};
            context.charge_memory = [&](uint64_t bytes) {
                peak += bytes;
                return Status();
            };
            context.release_memory = [](uint64_t) {};
            std::vector<std::string> out;
            const auto add = [&](const model::LogLine& line) {
                out.push_back(fmt::format("{} {} {}", line.stream.get("pod"), line.text, line.metadata[0].value));
                return true;
            };
            REQUIRE(store->scan("default", {.from_ns = 0, .to_ns = INT64_MAX}, order, nullptr, add, context).ok());
            return out;
        };
        const std::vector<std::string> all = scan(UINT64_MAX);
        CHECK(all.size() == lines->lines.size());
        CHECK(peak > LIMIT_BYTES);
        CHECK((scan(LIMIT_BYTES) == all));
        CHECK(peak < LIMIT_BYTES / 2);
    }
}

TEST_CASE("a file that was overwritten by another valid file is quarantined, and results warn") {
    for (const SubjectRow& row : std::span(tests::SUBJECTS).first(REAL_STORES)) {
        INFO(std::string(row.name));
        Victim victim(row, 2);
        const std::string path = victim.copy(victim.names.back());
        std::filesystem::copy_file(victim.dir.file("good/" + victim.names[victim.names.size() - 2]), path,
                                   std::filesystem::copy_options::overwrite_existing);
        CHECK(kv::verify(path, nullptr, nullptr).value().unreadable == "it has the content of another file");
        const auto opened = victim.open(victim.dir.file("bad")).value();
        bool is_warned = false;
        (void)victim.read(*opened, is_warned);
        CHECK(is_warned);
        CHECK(opened->store_status().quarantined_files == 1);
    }
}

TEST_CASE("another node's file of the same name is quarantined") {
    Victim victim(tests::SUBJECTS[REAL_STORES - 1], 2);
    const Victim other(tests::SUBJECTS[REAL_STORES - 1], 20);
    const std::string name = victim.names.front();
    std::filesystem::copy_file(other.dir.file("good/" + name), victim.copy(name),
                               std::filesystem::copy_options::overwrite_existing);
    CHECK(victim.open(victim.dir.file("bad")).value()->store_status().quarantined_files == 1);
}
