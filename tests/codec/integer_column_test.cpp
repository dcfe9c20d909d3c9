#include "codec/integer_column.h"

#include <doctest/doctest.h>

#include <random>

using namespace belfry;

TEST_CASE("the portable and the CPU-specific integer decoders agree, also on corrupt columns") {
    std::mt19937_64 random(1);
    for (unsigned round = 0; round < 640; ++round) {
        CAPTURE(round);
        std::vector<int64_t> integers(1 + random() % 400);
        uint64_t sum = 0;
        for (int64_t& integer : integers) {
            const bool is_outlier = round % 3 == 0 && random() % 40 == 0;
            const uint64_t value = random() >> (is_outlier ? random() % 64 : round % 64);
            integer = static_cast<int64_t>(round % 5 < 2 ? sum += value : value);
        }
        std::string bytes;
        codec::encode_integers(integers, bytes);
        std::vector<int64_t> fast(integers.size());
        std::vector<int64_t> portable(integers.size());
        REQUIRE(codec::decode_integers(bytes, fast).ok());
        REQUIRE(codec::decode_integers_portable(bytes, portable).ok());
        REQUIRE(fast == integers);
        REQUIRE(portable == integers);

        bytes[random() % bytes.size()] = static_cast<char>(random());
        if (round % 4 == 0) bytes.resize(random() % bytes.size());
        REQUIRE(codec::decode_integers(bytes, fast).ok() == codec::decode_integers_portable(bytes, portable).ok());
        REQUIRE(fast == portable);
    }
}
