#include "kafka/compacted_file.h"

#include "support/flip_byte.h"
#include "support/golden_file.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <filesystem>

using namespace belfry;
using namespace belfry::kafka;

namespace {

constexpr uint64_t FIRST_BATCH_AT = 56;

void write_compacted(const std::string& path, uint64_t batches, size_t batch_bytes) {
    const auto writer = CompactedWriter::open(real_file_system(), path).value();
    const std::string bytes(batch_bytes, 'x');
    for (uint64_t offset = 0; offset < batches; ++offset)
        writer->add({.offset = offset, .compacted_ms = 1, .bytes = bytes}, 1).value();
    writer->finish(0, batches).value();
}

}  // namespace

TEST_CASE("a corrupt block of a compacted file costs that block only, and a replica does not skip it") {
    const tests::TempDir dir;
    const std::string path = dir.file("compacted-1-0");
    write_compacted(path, 6, 40'000);  // two batches in each block
    const auto single = CompactedFile::open(real_file_system(), path).value();
    const auto replica = CompactedFile::open(real_file_system(), path, OnCorruption::fail).value();
    CHECK(single->verify(nullptr).ok());
    CHECK(single->read(0, UINT64_MAX)->size() == 6);
    tests::flip_byte(path, FIRST_BATCH_AT);  // its offset, which Kafka's checksum does not cover
    CHECK(single->verify(nullptr).error().code == Code::damaged);
    CHECK(single->read(0, UINT64_MAX)->size() == 4);
    CHECK(single->read(0, 1)->at(0)->offset == 2);
    CHECK(replica->read(0, 1).error().code == Code::damaged);
    CHECK(replica->read(2, 1)->at(0)->offset == 2);
    CHECK(corruption_below(dir.path()).size() == 1);
}

TEST_CASE("the format of compacted files is stable") {
    const tests::TempDir dir;
    write_compacted(dir.file("a"), 2, 10);
    const std::string bytes = read_file(real_file_system(), dir.file("a"), 4096).value();
    CHECK(tests::golden_file("checksums/compacted", bytes) == bytes);
}

TEST_CASE("a compacted file without block checksums is verified by the checksums of its batches") {
    const tests::TempDir dir;
    std::filesystem::copy_file("tests/golden/releases/9baf215d/stopped/data/topics/compacted-3-0", dir.file("a"));
    const auto file = CompactedFile::open(real_file_system(), dir.file("a")).value();
    CHECK(file->verify(nullptr).ok());
    tests::flip_byte(dir.file("a"), file->bytes() - 1);
    CHECK(file->verify(nullptr).error().code == Code::damaged);
}
