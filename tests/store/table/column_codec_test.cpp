#include "store/table/column_codec.h"

#include <doctest/doctest.h>

#include <random>

namespace belfry::store {
namespace {

TEST_CASE("table integers of every width round-trip as values and as deltas") {
    std::mt19937_64 random(1);
    for (int bits = 0; bits <= 64; bits += 4) {
        for (const size_t rows : {1U, 2U, 3U, 9U, 300U}) {
            for (const bool cumulative : {false, true}) {
                std::vector<int64_t> values;
                uint64_t base = random();
                while (values.size() < rows) {
                    const uint64_t value = base + (bits == 0 ? 0 : random() >> (64 - bits));
                    if (cumulative) base = value + 1'000'000;
                    values.push_back(static_cast<int64_t>(value));
                }
                std::string bytes;
                encode_integer_column(values, bytes);
                REQUIRE(decode_column(table::Type::int64, bytes, rows).value().integers == values);
                CHECK(bytes.size() <= 24 + rows * static_cast<size_t>(bits / 8 + 1));
            }
        }
    }
}

TEST_CASE("a truncated table column or a code outside its dictionary is an error") {
    const DictionaryEntries entries{.bytes = "GET" + std::string(200, 'x'), .ends = {3, 203}};
    std::string bytes;
    encode_dictionary_column(std::vector<int64_t>{0, 1, 0}, entries, bytes);
    CHECK(decode_column(table::Type::string, bytes, 3).value().string_at(2) == "GET");
    CHECK_FALSE(decode_column(table::Type::uint128, bytes, 3).ok());
    CHECK_FALSE(decode_column(table::Type::string, bytes, 4).ok());
    CHECK_FALSE(decode_column(table::Type::string, bytes + "x", 3).ok());
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_column(table::Type::string, bytes.substr(0, size), 3).ok());
    bytes.clear();
    encode_dictionary_column(std::vector<int64_t>{0, 2, 0}, entries, bytes);
    CHECK_FALSE(decode_column(table::Type::string, bytes, 3).ok());
}

TEST_CASE("a code outside its dictionary is found in every row of a long column") {
    const DictionaryEntries entries{.bytes = "ab", .ends = {1, 2}};
    for (size_t row = 0; row < 40; ++row) {
        std::vector<int64_t> codes(40);
        for (const int64_t code : {1, 2}) {
            codes[row] = code;
            std::string bytes;
            encode_dictionary_column(codes, entries, bytes);
            CHECK(decode_column(table::Type::string, bytes, codes.size()).ok() == (code == 1));
        }
    }
}

TEST_CASE("a table column with one common value round-trips, and stores only its exceptions") {
    std::mt19937_64 random(1);
    for (const size_t rows : {60U, 61U, 100U, 4096U}) {
        for (const uint64_t percent : {0U, 1U, 10U, 25U, 60U}) {
            std::vector<int64_t> values(rows, 200);
            for (int64_t& value : values)
                if (random() % 100 < percent) value = static_cast<int64_t>(random());
            std::string bytes;
            encode_integer_column(values, bytes);
            REQUIRE(decode_column(table::Type::int64, bytes, rows).value().integers == values);
            const size_t exceptions = rows - static_cast<size_t>(std::ranges::count(values, 200));
            if (rows > 60 && percent <= 10) CHECK(bytes.size() <= 48 + exceptions * 10);
        }
    }
}

TEST_CASE("a truncated sparse column or an exception outside its rows is an error") {
    std::vector<int64_t> values(100, 200);
    values[3] = values[40] = 404;
    values[99] = 500;
    std::string bytes;
    encode_integer_column(values, bytes);
    CHECK_FALSE(decode_column(table::Type::int64, bytes, 99).ok());
    CHECK_FALSE(decode_column(table::Type::int64, bytes, 2).ok());
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK_FALSE(decode_column(table::Type::int64, bytes.substr(0, size), 100).ok());
}

}  // namespace
}  // namespace belfry::store
