#include "raft/message.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::cluster;

TEST_CASE("a message between nodes is read as it was written, and refused when it is cut") {
    const RaftMembers members{{.node = 1}, {.node = 7, .votes = false}, {.node = 9, .votes = false, .follows = false}};
    const std::string body = encode_members(members);
    CHECK(decode_members(body).value() == members);
    const RaftMessage message{
        .kind = RaftMessage::Kind::append, .term = 9, .index_term = 8, .index = 100, .commit = 90, .sent_ms = 1'234};
    std::string bytes = encode_head(message, 2);
    append_entry({.partition = 3, .record_count = 5, .term = 8, .time_ms = -1, .body = "records"}, 17, bytes);
    append_entry({.flags = journal::MEMBERS_BLOCK, .term = 9, .body = body}, 4, bytes);
    const RaftMessage read = decode_message(bytes).value();
    CHECK(read.term == 9);
    CHECK(read.accepts_replicated);
    std::string older = bytes;
    older[2] = 0;  // the flags
    CHECK(!decode_message(older).value().accepts_replicated);
    CHECK(read.index == 100);
    CHECK(read.index_term == 8);
    CHECK(read.commit == 90);
    CHECK(read.sent_ms == 1'234);
    REQUIRE(read.batch.entries.size() == 2);
    CHECK(read.batch.first_index == 101);
    CHECK(read.batch.offsets[0] == 17);
    CHECK(read.batch.entries[0].record_count == 5);
    CHECK(read.batch.entries[0].time_ms == -1);
    CHECK(read.batch.entries[0].body == "records");
    CHECK(read.batch.entries[1].flags == journal::MEMBERS_BLOCK);
    for (size_t size = 0; size < bytes.size(); ++size)
        CHECK(!decode_message(bytes.substr(0, size)).ok());
    CHECK(!decode_message(bytes + "x").ok());
}
