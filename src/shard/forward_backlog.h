#pragma once

#include "base/file.h"
#include "queue/queue.h"

#include <map>
#include <string>

namespace belfry::shard {

/// The WAL records that a forwarding destination still needs, as files of a checkpoint. The files are write-once, so a long
/// outage uploads each record once. One thread.
///
/// A file is named `backlog-TOPIC-END_OFFSET`, and holds a list of offset, time, record count and payload in the format of wire.h.
class ForwardBacklog {
  public:
    /// The references outlive this.
    ForwardBacklog(FileSystem& files, queue::Queue& wal, std::string directory)
        : files_(files), wal_(wal), directory_(std::move(directory)) {}

    /// Appends the restored records to the empty WAL, at their original offsets.
    [[nodiscard]] Status replay() const;
    [[nodiscard]] Result<bool> is_empty() const;
    /// Links files with the records from these offsets on, by topic, into a snapshot's directory.
    [[nodiscard]] Status snapshot(const std::map<uint32_t, uint64_t>& first_offsets, const std::string& target) const;

  private:
    struct Chunk {
        uint32_t topic = 0;
        uint64_t end_offset = 0;
        [[nodiscard]] std::string path_in(const std::string& directory) const;
    };
    /// Ascending within each topic.
    [[nodiscard]] Result<std::vector<Chunk>> chunks() const;
    [[nodiscard]] Status replay(const Chunk& chunk) const;
    [[nodiscard]] Status save_from(uint32_t topic, uint64_t offset) const;

    FileSystem& files_;
    queue::Queue& wal_;
    const std::string directory_;
};

}  // namespace belfry::shard
