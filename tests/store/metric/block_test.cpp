#include "store/metric/block.h"

#include "store/kv/format.h"
#include "store/metric/metric_store.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <random>

namespace belfry::store {
namespace {

/// Runs of repetitive and of random records, from one byte to more than a block.
std::map<uint32_t, std::vector<std::string>> mixed_block_records(uint64_t seed) {
    std::mt19937_64 random(seed);
    std::map<uint32_t, std::vector<std::string>> out;
    uint32_t id = 0;
    for (int run = 0; run < 12; ++run) {
        const size_t size_max = size_t{1} << (random() % 18);
        const bool is_repetitive = random() % 3 != 0;
        for (size_t bytes = 0; bytes < 60'000;) {
            id += random() % 2'000 == 0 ? 70'000 : static_cast<uint32_t>(random() % 3);
            std::string& record = out[id].emplace_back(1 + random() % size_max, 'a');
            for (size_t i = 0; i < record.size(); i += is_repetitive ? 9 : 1)
                record[i] = static_cast<char>(random());
            bytes += record.size() + 8;
        }
    }
    return out;
}

}  // namespace

TEST_CASE("compressed and plain blocks return every record, in any order of reads") {
    for (uint64_t seed = 1; seed <= 6; ++seed) {
        CAPTURE(seed);
        const tests::TempDir dir;
        const std::string path = dir.path() + "/blocks.mdb";
        const std::vector<std::string> tables = {"by_id", "dense"};
        const auto records = mixed_block_records(seed);
        std::vector<std::string_view> numbered;
        {
            kv::Builder builder = kv::Builder::create(path, tables).value();
            BlockWriter by_id(builder, 0, BlockWriter::Kind::by_id, 4, 256);
            BlockWriter dense(builder, 1, BlockWriter::Kind::dense, 2, 4096);
            by_id.enable_compression();
            dense.enable_compression();
            bool is_added = true;
            for (const auto& [id, of_id] : records)
                for (const std::string& record : of_id)
                    is_added = is_added && by_id.add(id, record).ok() && dense.add(numbered.emplace_back(record)).ok();
            REQUIRE((is_added && by_id.finish().ok() && dense.finish().ok() && builder.finish().ok()));
        }
        const auto file = kv::ReadFile::open(path, tables, 0).value();
        IdReader by_id(*file, 0, ReadContext::strict());
        DenseReader dense(*file, 1);
        size_t wrong = 0;
        const auto check_id = [&](uint32_t id) {
            std::vector<std::string_view> found;
            const auto wanted = records.find(id);
            wrong += !by_id.records(id, found).ok() ||
                     !(wanted == records.end() ? found.empty() : std::ranges::equal(found, wanted->second));
        };
        for (const auto& [id, of_id] : records) {
            check_id(id);
            check_id(id + 1);
        }
        std::mt19937_64 random(seed);
        for (int i = 0; i < 300; ++i) {
            check_id(records.lower_bound(static_cast<uint32_t>(random() % (records.rbegin()->first + 1)))->first);
            const auto number = static_cast<uint32_t>(random() % numbered.size());
            wrong += dense.record(number).value() != numbered[number];
        }
        CHECK(wrong == 0);
    }
}

TEST_CASE("a read by ID reports and skips an index that became corrupt after the file was opened") {
    const tests::TempDir dir;
    const std::string path = dir.path() + "/blocks.mdb";
    const std::vector<std::string> tables = {"by_id"};
    {
        kv::Builder builder = kv::Builder::create(path, tables).value();
        BlockWriter writer(builder, 0, BlockWriter::Kind::by_id, 4, 256);
        REQUIRE((writer.add(1, "record").ok() && writer.finish().ok() && builder.finish().ok()));
    }
    const auto file = kv::ReadFile::open(path, tables, 0).value();
    constexpr size_t LAST_PAGE_OFFSET = 136;  // of `mm_last_pg` in LMDB's two meta pages
    for (const size_t page : {0U, 1U})
        std::fstream(path, std::ios::in | std::ios::out | std::ios::binary)
            .seekp(static_cast<std::streamoff>(page * kv::PAGE_BYTES + LAST_PAGE_OFFSET))
            .write("\x7f\x7f\x7f\x7f", 4);
    std::vector<std::string_view> found;
    CHECK(IdReader(*file, 0, ReadContext::strict()).records(1, found).error().code == Code::corrupt);
    std::string skipped;
    ReadContext tolerant;
    tolerant.on_damage = [&](const Damage& damage) {
        skipped = fmt::format("{} {}", damage.file, damage.block);
        return Status();
    };
    CHECK(IdReader(*file, 0, tolerant).records(1, found).ok());
    CHECK(found.empty());
    CHECK(skipped == "blocks.mdb index");
}

TEST_CASE("metric files of version 2 with compressed blocks are readable, and idle series take little space") {
    constexpr int64_t WRITTEN_MS = 1'790'000'000'000;
    const tests::TempDir dir;
    std::filesystem::copy("tests/golden/releases/formats/metrics-v2", dir.path());
    ManualClock clock(WRITTEN_MS + 7'200'000);
    const auto store = MetricStore::open(real_file_system(), clock, {dir.path(), {}, {}}).value();
    for (const bool is_rewritten : {false, true}) {
        const auto selection = store->select("default", {}, model::ALL_TIMES, 0).value();
        REQUIRE(selection->series().size() == 10'001);
        size_t samples = 0;
        double total = 0;
        for (size_t i = 0; i < selection->series().size(); ++i) {
            model::SampleColumns read;
            ReadCounts counts;
            REQUIRE(selection->read(i, model::ALL_TIMES, read, counts).ok());
            samples += read.size();
            total += read.values.back();
        }
        CHECK(samples == 10'000 * 4 + 300);
        CHECK(total == 500 * 7 + 299);
        if (!is_rewritten) REQUIRE(store->compact().ok());
    }
    for (const FileEntry& file : store->status().files)
        if (file.kind == FileKind::part) CHECK(file.bytes < 10 * 10'000);
}

}  // namespace belfry::store
