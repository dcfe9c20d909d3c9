#include "kafka/record_batch.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "codec/compress.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::kafka;

namespace {

std::vector<BatchRecord> some_records() {
    return {{.timestamp_ms = 1'000, .key = "a", .value = "one", .headers = {{"from", "till"}, {"empty", std::nullopt}}},
            {.timestamp_ms = 900, .key = std::nullopt, .value = "two", .headers = {}},
            {.timestamp_ms = 2'000, .key = "c", .value = std::nullopt, .headers = {}}};
}

std::string describe(std::string_view batch, int64_t base_offset) {
    std::string out;
    const Status read = each_record(batch, base_offset, 1 << 20, [&](const BatchRecord& r) {
        out += fmt::format("{}@{} {}={}", r.offset, r.timestamp_ms, r.key.value_or("-"), r.value.value_or("-"));
        for (const RecordHeader& h : r.headers)
            out += fmt::format(" {}:{}", h.name, h.value.value_or("-"));
        out += "; ";
        return true;
    });
    return read.ok() ? out : read.error().message;
}

constexpr const char* EXPECTED = "7@1000 a=one from:till empty:-; 8@900 -=two; 9@2000 c=-; ";

/// The same batch with its records compressed.
std::string compressed(const std::string& batch, int16_t kind, std::string_view records) {
    std::string out = batch.substr(0, BATCH_HEADER_BYTES);
    out.append(records);
    out[22] = static_cast<char>(kind);
    set_le(out.data() + 8, __builtin_bswap32(static_cast<uint32_t>(out.size() - 12)));
    set_le(out.data() + 17, __builtin_bswap32(crc32c(std::string_view(out).substr(21))));
    return out;
}

}  // namespace

TEST_CASE("records of a batch come back with their offsets, times and headers, whatever compresses them") {
    const std::string batch = make_batch(some_records());
    const CheckedBatch checked = check_batch(batch);
    CHECK(checked.fault == Fault::none);
    CHECK(checked.header.record_count == 3);
    CHECK(checked.header.size == batch.size());
    CHECK(checked.header.newest_timestamp_ms == 2'000);
    CHECK(describe(batch, 7) == EXPECTED);
    const std::string_view records = std::string_view(batch).substr(BATCH_HEADER_BYTES);
    CHECK(describe(compressed(batch, 1, codec::compress(codec::Coding::gzip, records)), 7) == EXPECTED);
    CHECK(describe(compressed(batch, 2, codec::compress(codec::Coding::snappy, records)), 7) == EXPECTED);
    CHECK(describe(compressed(batch, 4, codec::compress(codec::Coding::zstd, records)), 7) == EXPECTED);
    std::string blocks("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);  // as Java's clients frame it
    for (const std::string_view part : {records.substr(0, 10), records.substr(10)}) {
        const std::string block = codec::compress(codec::Coding::snappy, part);
        put_be32(blocks, static_cast<uint32_t>(block.size()));
        blocks += block;
    }
    CHECK(describe(compressed(batch, 2, blocks), 7) == EXPECTED);
    CHECK(describe(compressed(batch, 7, records), 7) == "unknown compression codec 7");
}

TEST_CASE("what is no sound batch is refused with Kafka's own numbers") {
    const std::string good = make_batch(some_records());
    const auto fault = [&](size_t at, char value) {
        std::string bad = good;
        bad[at] = value;
        return check_batch(bad).fault;
    };
    CHECK(check_batch("").fault == Fault::corrupt_message);
    CHECK(check_batch(good.substr(0, good.size() - 1)).fault == Fault::corrupt_message);
    CHECK(fault(16, 1) == Fault::unsupported_for_message_format);
    CHECK(fault(good.size() - 1, 'x') == Fault::corrupt_message);
    CHECK(check_batch(make_marker(5, 1, true, 0)).fault == Fault::invalid_record);
    std::string wrong_count = good;
    wrong_count[60] = 9;
    set_le(wrong_count.data() + 17, __builtin_bswap32(crc32c(std::string_view(wrong_count).substr(21))));
    CHECK(check_batch(wrong_count).fault == Fault::invalid_record);
}

TEST_CASE("the end of a transaction says how it ended") {
    CHECK(is_commit(make_marker(5, 1, true, 17)));
    CHECK_FALSE(is_commit(make_marker(5, 1, false, 17)));
    CHECK(read_batch_header(make_marker(5, 1, false, 17)).producer_id == 5);
}

TEST_CASE("a filtered batch keeps the timestamp type LogAppendTime") {
    std::string batch = make_batch({{.timestamp_ms = 1, .key = "a", .value = "1", .headers = {}},
                                    {.timestamp_ms = 2, .key = "b", .value = "2", .headers = {}}});
    batch[22] = 8;
    set_newest_timestamp(batch, 500);
    const auto is_first = [](const BatchRecord& record) { return record.offset == 0; };
    const BatchHeader header = read_batch_header(filter_batch(batch, 0, 1'000, is_first).value().bytes);
    CHECK(header.has_append_time());
    CHECK(header.newest_timestamp_ms == 500);
}
