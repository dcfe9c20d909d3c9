#include "base/clock.h"
#include "base/file.h"
#include "store/log/filter_table.h"
#include "store/log/log_store.h"
#include "support/mixed_lines.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <random>

namespace belfry::store {
namespace {

BlockWords index_of(std::string_view text, size_t block_bytes = SIZE_MAX) {
    WordSet words;
    words.add(text);
    words.add_addresses(text);
    return words.take(block_bytes);
}

std::string random_address(std::mt19937_64& random) {
    const uint64_t bits = random();
    return fmt::format("{}.{}.{}.{}", bits & 255, bits >> 8 & 255, bits >> 16 & 255, bits >> 24 & 255);
}

struct Searched {
    std::vector<std::string> lines;
    uint64_t lines_read = 0;
};

Searched search_store(const LogStore& store,
                      std::vector<std::string> contained,
                      std::vector<std::vector<std::string>> in_any_case = {}) {
    Searched out;
    const auto meter = [&](uint64_t lines, uint64_t /*bytes*/) {
        out.lines_read += lines;
        return Status();
    };
    const auto keep = [&](const model::LogLine& line) {
        out.lines.emplace_back(line.text);
        return true;
    };
    const model::LogScan scan{
        .to_ns = INT64_MAX, .contained = std::move(contained), .contained_in_any_case = std::move(in_any_case)};
    REQUIRE(store.scan("default", scan, model::LogOrder::oldest_first, meter, keep).ok());
    return out;
}

void check_substrings(const LogStore& store, std::mt19937_64& random) {
    const std::vector<std::string> all = search_store(store, {}).lines;
    for (int i = 0; i < 15; ++i) {
        const std::string& line = all.at(random() % all.size());
        const size_t begin = random() % 30;
        const std::string part = line.substr(begin, 12 + random() % 30);
        std::vector<std::string> expected = all;
        std::erase_if(expected, [&](const std::string& one) { return one.find(part) == std::string::npos; });
        CHECK_MESSAGE(search_store(store, {part}).lines == expected, part);
    }
}

}  // namespace

TEST_CASE("the token index misses no substring of digits and dots, whatever space it has") {
    std::mt19937_64 random(1);
    size_t with_addresses = 0;
    for (int round = 0; round < 60; ++round) {
        std::string text;
        for (size_t i = round % 20 == 0 ? 40'000 : 30 + random() % 300; i > 0; --i)
            text += "0123456789.....a "[random() % 17];
        const BlockWords block = index_of(text, round % 3 == 0 ? SIZE_MAX : random() % (4 * text.size()));
        for (int i = 0; i < 200; ++i) {
            const size_t begin = random() % text.size();
            const std::string part = text.substr(begin, 7 + random() % 30);
            with_addresses += words_of(part).addresses.size();
            REQUIRE_MESSAGE(words_of(part).may_be_in(block), part);
            REQUIRE_MESSAGE(words_in_any_case(part).may_be_in(block), part);
        }
    }
    CHECK(with_addresses > 1'000);
}

TEST_CASE("the token index rules out absent addresses, and IDs in any letter case") {
    const BlockWords block = index_of("from 110.0.3.171:80 id=4BF92f3577b34da6 Order12345 ta\u017f\u212a1234567");
    for (const char* part : {"10.0.3.171", "10.0.3.17", "0.0.3.1", "4bf92F3577B34DA6", " oRDER12345 ", " task1234567"})
        CHECK_MESSAGE(words_in_any_case(part).may_be_in(block), part);
    for (const char* part : {"10.0.3.177", "10.0.3.2", "10.0.4.171", "11.0.3.171", "5bf92f3577b34da6"})
        CHECK_MESSAGE(!words_in_any_case(part).may_be_in(block), part);
}

TEST_CASE("the token index gives addresses less than a tenth of a block's size") {
    std::mt19937_64 random(2);
    std::string text;
    for (int i = 0; i < 2'000; ++i)
        text += random_address(random) + ' ';
    for (const size_t block_bytes : {8'000UL, 20'000UL, 50'000UL})
        CHECK(index_of(text, block_bytes).filter.size() < block_bytes / 10);
    const BlockWords block = index_of(text, 50'000);
    int false_positives = 0;
    for (int i = 0; i < 2'000; ++i)
        false_positives += words_of(random_address(random)).may_be_in(block) ? 1 : 0;
    CHECK(false_positives < 20);
}

TEST_CASE("the token index gives the same answers from stripes as from whole filters") {
    const tests::TempDir dir;
    const std::string path = dir.path() + "/filters.mdb";
    std::mt19937_64 random(3);
    kv::Builder builder = kv::Builder::create(path, {"filters"}).value();
    FilterTableWriter writer(builder, 0);
    std::vector<std::string> filters(1'500);  // groups end by size and by count
    for (size_t i = 0; i < filters.size(); ++i) {
        filters[i].resize(random() % (i < 300 ? 260 : 9) * FILTER_LINE_BYTES);
        for (size_t at = 0; at < filters[i].size(); at += 8)
            std::memset(&filters[i][at], random() % 8 == 0 ? 0 : 255, 8);
        if (i % 7 != 0) filters[i] += std::string(9, '\2');
        REQUIRE(writer.add(filters[i]).ok());
    }
    REQUIRE(writer.flush().ok());
    REQUIRE(builder.finish().ok());
    const auto file = kv::ReadFile::open(path, {"filters"}).value();
    FilterTableReader reader(*file, 0);
    size_t rejected = 0;
    for (size_t i = 0; i < filters.size() + 20; ++i) {
        const auto block = static_cast<uint32_t>(i < filters.size() ? i : random() % filters.size());
        const WantedWords wanted = words_of(random_address(random));
        const bool expected = wanted.may_pass(FilterView::of(filters[block]));
        rejected += expected ? 0 : 1;
        REQUIRE(reader.may_have(block, wanted).value() == expected);
        REQUIRE(reader.filter(block).value() == filters[block]);
    }
    CHECK(rejected > 300);
    CHECK(!reader.filter(1'500).ok());
}

TEST_CASE("the token index of each file version finds every line, also after compaction with new lines") {
    constexpr int64_t WRITTEN_NS = 1'790'000'000'000'000'000;
    constexpr uint64_t LINES = 2'500;
    for (const int version : {5, 6}) {
        CAPTURE(version);
        const tests::TempDir dir;
        std::filesystem::copy(fmt::format("tests/golden/releases/formats/logs-v{}", version), dir.path());
        ManualClock clock(WRITTEN_NS / 1'000'000 + 600'000);
        const auto store = LogStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
        std::mt19937_64 random(4);
        REQUIRE(search_store(*store, {}).lines.size() == LINES);
        check_substrings(*store, random);
        const auto more = tests::MixedLines(1).request(0, 200'000, WRITTEN_NS, WRITTEN_NS + 60'000'000'000);
        REQUIRE(store->apply(more, store->applied_offset()).ok());
        REQUIRE(store->seal().ok());
        REQUIRE(store->compact().ok());
        check_substrings(*store, random);
        CHECK(search_store(*store, {"203.0.113.77"}).lines_read == (version == 5 ? LINES : 0));
        CHECK(search_store(*store, {}, {{"panic", "segfault"}}).lines_read == 0);
        CHECK(search_store(*store, {}, {{"panic", "error"}}).lines_read > 0);
    }
}

}  // namespace belfry::store
