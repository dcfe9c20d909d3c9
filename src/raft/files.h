#pragma once

#include "base/file.h"
#include "raft/core.h"

namespace belfry::cluster {

// Two files beside the segments (integers little-endian):
//   raft-vote   two slots, at byte 0 and 4096, written one after the other with the same content, so that either
//               survives a torn write or corruption of the other. The valid one with the higher sequence counts.
//       u32 magic "BFRV" | u32 crc32c of the rest | u64 sequence | u32 term | u32 vote
//   raft-start  replaced as a whole
//       u32 magic "BFRS" | u32 crc32c of the rest | u32 version 1 | u32 term | u64 index | u64 members_index | members

/// What raft must not forget: its term, whom this node voted for in it, and a committed place to begin from. One thread at a
/// time.
class RaftFiles {
  public:
    [[nodiscard]] static bool exist(FileSystem& files, const std::string& directory);
    [[nodiscard]] static Status create(
        FileSystem& files, const std::string& directory, uint32_t term, NodeId vote, const RaftStart& start);
    [[nodiscard]] static Result<RaftFiles> open(FileSystem& files, std::string directory);
    struct Vote {
        uint64_t sequence = 0;
        uint32_t term = 0;
        NodeId node = 0;
        uint64_t slot = 0;  // where it was read
    };
    /// Needs no `raft-start`. `corrupt`: the vote is missing or unreadable, so this node ID must not vote again.
    [[nodiscard]] static Result<Vote> read_vote(FileSystem& files, const std::string& directory);
    /// The log belongs to one node alone then.
    [[nodiscard]] static Status remove(FileSystem& files, const std::string& directory);

    [[nodiscard]] uint32_t term() const { return vote_.term; }
    [[nodiscard]] NodeId vote() const { return vote_.node; }
    [[nodiscard]] const RaftStart& start() const { return start_; }
    /// One write and one sync for each slot.
    [[nodiscard]] Status save_vote(uint32_t term, NodeId vote);
    /// Another thread than that of `save_vote` may call it.
    [[nodiscard]] Status save_start(const RaftStart& start);

  private:
    RaftFiles(FileSystem& files, std::string directory) : files_(&files), directory_(std::move(directory)) {}
    FileSystem* files_;
    std::string directory_;
    std::unique_ptr<File> votes_;
    Vote vote_;
    RaftStart start_;
};

}  // namespace belfry::cluster
