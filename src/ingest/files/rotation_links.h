#pragma once

#include "ingest/files/file_tracker.h"

#include <map>
#include <set>

namespace belfry::ingest::files {

/// Pairs each unfinished file of a container log with the unread file that replaced it, because a rotation can
/// separate the parts of a line. Valid until files are opened, closed or advanced. One thread.
class RotationLinks {
  public:
    explicit RotationLinks(const FileTracker::OpenFiles& files);

    /// Null if there is none.
    [[nodiscard]] FollowedFile* successor_of(const FollowedFile& file) const;
    /// Whether the file must wait, because its first line may complete the last line of its predecessor.
    [[nodiscard]] bool is_successor(const FollowedFile& file) const { return waiting_.contains(file.id()); }

  private:
    std::map<FileId, FollowedFile*> successors_;
    std::set<FileId> waiting_;
};

}  // namespace belfry::ingest::files
