#include "forward/kafka/sent_offsets.h"

#include <doctest/doctest.h>

using namespace belfry;

TEST_CASE("the offsets of any number of partitions fit the metadata of committed offsets") {
    for (const size_t count : {1UL, 190UL, 191UL, 10'000UL})
        for (const bool is_checkpointed : {false, true}) {
            forward::SentOffsets sent{.positions = {}, .is_checkpointed = is_checkpointed};
            for (size_t i = 0; i < count; ++i)
                sent.positions.push_back(UINT64_MAX / 2 - i);
            const std::vector<std::string> parts = forward::encode_sent_offsets(sent);
            forward::SentOffsets read;
            for (const std::string& part : parts) {
                CHECK(part.size() <= forward::OFFSET_METADATA_BYTES_MAX);
                CHECK(forward::decode_sent_offsets(part, read) == std::optional(&part != &parts.back()));
            }
            CHECK(read.positions == sent.positions);
            CHECK(read.is_checkpointed == is_checkpointed);
        }
}

TEST_CASE("offsets without a checkpoint keep their stored format, and foreign metadata is rejected") {
    CHECK(forward::encode_sent_offsets({.positions = {12, 0, 7}}) == std::vector<std::string>{"12,0,7"});
    forward::SentOffsets read;
    CHECK_FALSE(forward::decode_sent_offsets("12,x", read).has_value());
}
