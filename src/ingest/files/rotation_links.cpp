#include "ingest/files/rotation_links.h"

namespace belfry::ingest::files {
namespace {

/// Never contradicts `FollowedFile::after`, so two files cannot wait for each other.
const FollowedFile* find_predecessor(const FollowedFile& file, const FileTracker::OpenFiles& files) {
    if (file.after) {
        const auto found = files.find(*file.after);
        return found == files.end() ? nullptr : found->second.get();
    }
    if (!file.is_listed || file.is_compressed()) return nullptr;
    const FollowedFile* newest = nullptr;
    for (const auto& [id, other] : files) {
        if ((other->is_listed && other->position().offset == 0) || other->changed_ms() > file.changed_ms()) continue;
        if (other->path() == file.path() && (newest == nullptr || other->changed_ms() > newest->changed_ms()))
            newest = other.get();
    }
    return newest == nullptr || newest->after ? nullptr : newest;
}

}  // namespace

RotationLinks::RotationLinks(const FileTracker::OpenFiles& files) {
    for (const auto& [id, file] : files) {
        if (!file->is_container_log() || file->position().offset > 0 || file->is_read()) continue;
        const FollowedFile* const predecessor = find_predecessor(*file, files);
        if (predecessor == nullptr || !predecessor->is_container_log() || predecessor->is_read()) continue;
        if (successors_.emplace(predecessor->id(), file.get()).second) waiting_.insert(id);
    }
}

FollowedFile* RotationLinks::successor_of(const FollowedFile& file) const {
    const auto found = successors_.find(file.id());
    return found == successors_.end() ? nullptr : found->second;
}

}  // namespace belfry::ingest::files
