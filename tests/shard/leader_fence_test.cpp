#include "shard/leader_fence.h"

#include "shard/record.h"

#include <doctest/doctest.h>

namespace belfry::shard {

TEST_CASE("only a later term of its cluster, after its own began, supersedes a leader") {
    LeaderFence fence;
    CHECK_FALSE(fence.is_superseded({1, 1, 0}));
    fence.add({.cluster = 1, .term = 7, .offset = 3}, 5);
    CHECK(fence.is_superseded({1, 6, 0}));
    CHECK(fence.is_superseded({1, 6, 5}));
    CHECK_FALSE(fence.is_superseded({1, 7, 3}));
    CHECK_FALSE(fence.is_superseded({1, 8, 4}));
    CHECK_FALSE(fence.is_superseded({2, 6, 0}));

    const LeaderMark restored{.cluster = 1, .term = 2, .offset = 6};
    CHECK_FALSE(fence.is_superseded(restored));
    fence.add(restored, 6);
    CHECK_FALSE(fence.is_superseded(restored));
    fence.add({1, 3, 7}, 7);
    CHECK(fence.is_superseded(restored));
}

TEST_CASE("a leader's mark survives compression, and a truncated one is corrupt") {
    const LeaderMark mark{UINT64_MAX, 2, 3};
    for (const std::string& payload : {std::string("short"), std::string(1'000, 'x')}) {
        Piece piece(0, RecordKind::samples, payload);
        CHECK_FALSE(parse_record(piece.bytes)->leader);
        add_leader_mark(piece, mark);
        const size_t bytes = piece.bytes.size();
        compress_samples(piece);
        CHECK(piece.bytes.size() < 100);
        CHECK(expanded_bytes(piece.bytes) == bytes);
        const RecordView record = *parse_record(piece.bytes);
        CHECK((record.leader == mark));
        std::string buffer;
        CHECK(*samples_of(record, buffer) == payload);
        for (size_t size = 0; size < bytes - payload.size(); ++size)
            CHECK_FALSE(parse_record(piece.bytes.substr(0, size)).ok());
    }
}

}  // namespace belfry::shard
