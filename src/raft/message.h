#pragma once

#include "journal/shared_log.h"
#include "raft/members.h"

namespace belfry::cluster {

/// Blocks that stand one after the other in the log.
struct EntryBatch {
    uint64_t first_index = 0;
    std::vector<journal::LogEntry> entries;
    std::vector<uint64_t> offsets;              // of each in its partition; empty until the leader has given them
    std::shared_ptr<const std::string> bodies;  // what the entries view
    uint64_t committed = 0;                     // up to there, as their leader said with them; 0: not known

    [[nodiscard]] uint64_t end_index() const { return first_index + entries.size(); }
};

/// What the nodes of a log say to each other.
//
// On the wire, little-endian: u8 version 1 | u8 kind | u8 flags (1 pre_vote, 2 granted, 4 by_order,
// 8 accepts_replicated) | u8 0 | u32 term | u32 index_term |
// u64 index | u64 commit | i64 sent_ms | u32 entry_count | entry_count x
// (u32 body_bytes | u32 partition | u32 record_count | u32 flags | u32 term | u64 offset | i64 time_ms | body)
struct RaftMessage {
    enum class Kind : uint8_t {
        append,      // entries behind `index`; without any it says that the leader is there
        appended,    // all up to `index` is as the leader has it, and on disk
        rejected,    // `commit` is not there; `index` may be
        vote,        // for the sender, whose last entry is `index`
        voted,       //
        stand,       // for election, now: the leader hands on
        needs_copy,  // the leader has nothing so old any more
        replicated,  // every member has stored all entries below `index`; for `RaftLog`, not for the core
    };
    Kind kind = Kind::append;
    bool pre_vote = false;  // vote, voted: would you?
    bool granted = false;   // voted
    bool by_order = false;  // vote: the leader wants it, so the leader may be deposed
    /// The sender understands `Kind::replicated`, which older releases reject. `encode_head` always sets it.
    bool accepts_replicated = false;
    uint32_t term = 0;
    uint32_t index_term = 0;  // of the entry at `index`
    uint64_t index = 0;
    uint64_t commit = 0;  // append: committed up to there
    int64_t sent_ms = 0;  // append: the leader's clock, which the answer gives back
    EntryBatch batch;
};

/// A message without its entries; `append_entry` adds them, as many as it was told.
[[nodiscard]] std::string encode_head(const RaftMessage& message, size_t entry_count);
void append_entry(const journal::LogEntry& entry, uint64_t offset, std::string& out);
[[nodiscard]] inline size_t wire_bytes(const journal::LogEntry& entry) {
    return 36 + entry.body.size();
}
[[nodiscard]] Result<RaftMessage> decode_message(std::string bytes);

}  // namespace belfry::cluster
