// What FileFollower makes of files that log rotation gave other names, compressed, or copied and emptied.
#include "ingest/files/listener.h"

namespace belfry::ingest::files {
namespace {

constexpr int64_t MS_NS = 1'000'000;

/// Its lines are those of the file that it once was.
void take_name(FollowedFile& file, const std::string& path, const Pattern& pattern) {
    file.is_listed = false;
    file.path = path;
    file.service = pattern.service.empty() ? service_of(path) : pattern.service;
}

}  // namespace

/// logrotate's copytruncate copies a file and empties it then. The copy is left out until that has happened, and goes on where the
/// file was read up to.
void FileFollower::begin_copy(FollowedFile& file) {
    // two programs may begin with the same few words: then it is no copy after a while
    const bool may_be_copy =
        file.size() >= FollowedFile::BEGIN_BYTES || parts_.clock.now_ms() - file.changed_ms() < GONE_MS;
    for (const auto& [id, other] : files_) {
        if (!is_rotated_path(other->path, file.path)) continue;
        if (may_be_copy && other->holds(file)) {
            files_.erase(FileId(file.id()));
            return;
        }
        if (other->look(parts_.clock.now_ms()).ok()) follow_copy(*other);
        if (!file.is_new()) return;
    }
}

/// What was written to a file between the last look and its end is in the copy only.
void FileFollower::follow_copy(FollowedFile& file) {
    const std::optional<FilePosition> position = file.take_emptied();
    if (!position || position->offset == 0) return;
    directories_.clear();
    resume_in_copy(file.id(), *position);
}

void FileFollower::resume_in_copy(const FileId& id, const FilePosition& position) {
    if (const FollowedFile* const copy = open_former(id, position))
        parts_.positions.set({{copy->id().to_string(), position.to_string()}});
}

void FileFollower::open_unlisted_idle() {
    std::erase_if(idle_, [this](const auto& entry) {
        const auto& [id, idle] = entry;
        if (files_.contains(id)) return true;
        if (listed_ids_.contains(id)) return false;
        if (files_.size() >= 2 * size_t{config_.files_max}) return false;  // at a later look
        if (idle.position) resume_in_copy(id, *idle.position);
        if (!files_.contains(id)) parts_.positions.set({{id.to_string(), ""}});
        return true;
    });
}

/// A log can be rotated several times between two looks. The files in between were never seen under its name.
void FileFollower::open_newly_rotated(const Listing& before, int64_t before_ms) {
    const auto open_file_of = [this](const Listing& listing, const std::string& path) -> FollowedFile* {
        const auto listed = listing.find(path);
        const auto file = listed == listing.end() ? files_.end() : files_.find(listed->second.id);
        return file == files_.end() ? nullptr : file->second.get();
    };
    // Rotated files that were read and closed again are older than this.
    const int64_t after_ms = before_ms - GONE_MS / 2;
    for (const auto& [path, look] : before) {
        FollowedFile* former = open_file_of(before, path);
        if (const auto now = listed_.find(path); now != listed_.end() && now->second.id == look.id) {
            // The inode of a file that was not open can be reused by its successor.
            const bool is_unread = former == nullptr || former->is_new() || former->position().offset == 0;
            if (!is_unread || now->second.changed_ms == look.changed_ms) continue;
            former = nullptr;
        }
        if (former != nullptr && former->look(listed_ms_).ok()) remember_fingerprint(path, *former);
        open_rotated(path, open_file_of(listed_, path),
                     {.after_ms = std::max(after_ms, look.changed_ms - 1), .is_live = true, .former = former});
    }
    for (const auto& [path, look] : listed_)
        if (!before.contains(path))
            open_rotated(path, open_file_of(listed_, path), {.after_ms = after_ms, .is_live = true});
    std::erase_if(fingerprints_,
                  [&](const auto& entry) { return !listed_.contains(entry.first) && !before.contains(entry.first); });
}

void FileFollower::remember_fingerprint(const std::string& path, const FollowedFile& file) {
    FilePosition fingerprint = file.fingerprint();
    if (fingerprint.begin_bytes == 0) return;
    std::deque<FilePosition>& known = fingerprints_[path];
    std::erase_if(known, [&](const FilePosition& one) { return one.begin_hash == fingerprint.begin_hash; });
    known.push_back(std::move(fingerprint));
    if (known.size() > FINGERPRINTS_MAX) known.pop_front();
}

/// Compressing or copying makes a new inode, often with a new modification time, of lines that were already read.
bool FileFollower::is_copy_of_known(const std::string& path, const FollowedFile& file, const RotationScan& scan) const {
    if (!scan.is_live) return false;
    if (!file.is_compressed()) return scan.former != nullptr && scan.former->is_deleted() && scan.former->holds(file);
    const auto known = fingerprints_.find(path);
    return known != fingerprints_.end() && std::any_of(known->second.begin(), known->second.end(),
                                                       [&](const FilePosition& one) { return file.begins_with(one); });
}

/// What happened to files while nobody looked: they got other names, were compressed, and other files came and went.
void FileFollower::open_renamed() {
    std::map<std::string, FollowedFile*> paths;
    for (const auto& [id, file] : files_)
        paths.emplace(file->path, file.get());
    std::vector<SourcePositions::Position> moved;
    for (const auto& [id, position] : saved_) {
        const FollowedFile* const file = open_former(id, position);
        if (file == nullptr || file->id() != id) moved.emplace_back(id.to_string(), "");
        if (file != nullptr) moved.emplace_back(file->id().to_string(), position.to_string());
        paths.emplace(position.path, nullptr);
    }
    if (looked_ms_ != 0)
        for (const auto& [path, look] : listed_)
            paths.emplace(path, nullptr);  // also the logs that found no room
    saved_.clear();
    parts_.positions.set(moved);
    for (const auto& [path, file] : paths) {
        const uint64_t history_bytes =
            config_.history_bytes - std::min(config_.history_bytes, file == nullptr ? 0 : file->size());
        open_rotated(path, file, {.after_ms = looked_ms_, .bytes_max = looked_ms_ == 0 ? history_bytes : UINT64_MAX});
    }
}

const Pattern* FileFollower::pattern_of(const std::string& path) const {
    const auto found =
        std::find_if(patterns_.begin(), patterns_.end(), [&](const Pattern& one) { return fits(one, path); });
    return found == patterns_.end() ? nullptr : &*found;
}

FollowedFile* FileFollower::open_former(const FileId& id, const FilePosition& position) {
    const Pattern* const pattern = pattern_of(position.path);
    if (pattern == nullptr) return nullptr;
    std::vector<std::string> paths = {find_renamed(position.path, id, directories_)};
    if (position.begin_bytes > 0)
        for (RotatedFile& rotated : find_rotated(position.path, directories_))
            paths.push_back(std::move(rotated.path));
    for (const std::string& path : paths) {
        const Result<FileLook> look = look_at(path);
        if (!look.ok() || (look->id != id && idle_.contains(look->id) && idle_.at(look->id).position)) continue;
        const auto known = files_.find(look->id);
        const bool is_known = known != files_.end();
        FollowedFile* const file = is_known ? known->second.get() : open_file(path, *pattern, *look);
        if (file == nullptr || !file->is_new()) continue;
        if (file->resume(position)) {
            take_name(*file, position.path, *pattern);
            return file;
        }
        if (!is_known) files_.erase(look->id);
    }
    return nullptr;
}

/// Rotated files of this name that nobody has read. `later` is the file that has the name now, if one has.
void FileFollower::open_rotated(const std::string& path, FollowedFile* later, RotationScan scan) {
    const Pattern* const pattern = pattern_of(path);
    if (pattern == nullptr) return;
    const LineBuilder taken = parts_.sink.begin(model::DEFAULT_TENANT);
    const std::vector<RotatedFile> all = find_rotated(path, directories_);
    std::vector<SourcePositions::Position> begun;
    for (const RotatedFile& rotated : all) {
        const int64_t changed_ns = std::min(rotated.look.changed_ms * MS_NS, taken.now_ns());
        if (rotated.look.changed_ms <= scan.after_ms || !taken.takes(changed_ns)) break;
        const auto known = files_.find(rotated.look.id);
        FollowedFile* file = known == files_.end() ? nullptr : known->second.get();
        if (file != nullptr && scan.is_live) continue;  // it may still be written to, so nothing waits for it
        if (file == nullptr) {
            if (listed_ids_.contains(rotated.look.id) || is_excepted(config_.except, rotated.path)) continue;
            file = open_file(rotated.path, *pattern, rotated.look);
            if (file == nullptr) continue;
            if (is_copy_of_known(path, *file, scan)) {
                files_.erase(rotated.look.id);
                continue;
            }
            tell_damage(*file);
            if (file->size() > scan.bytes_max) {
                files_.erase(rotated.look.id);
                break;
            }
            scan.bytes_max -= file->size();
            take_name(*file, path, *pattern);
            begun.emplace_back(file->id().to_string(), file->position_after(0).to_string());
        }
        if (later != nullptr) later->after = file->id();
        later = file;
    }
    parts_.positions.set(begun);
    for (const RotatedFile& rotated : std::span(all).first(std::min(all.size(), FINGERPRINTS_MAX / 2))) {
        if (CompressedText::has_name(rotated.path)) continue;
        if (const auto file = FollowedFile::open(rotated.path, {}); file.ok()) remember_fingerprint(path, **file);
    }
}

}  // namespace belfry::ingest::files
