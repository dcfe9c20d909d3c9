// Matches read positions with the files on disk, which log rotation renames, compresses, copies and truncates.
#include "base/file.h"
#include "base/log.h"
#include "ingest/files/file_tracker.h"
#include "ingest/files/map.h"

namespace belfry::ingest::files {
namespace {

constexpr int64_t MTIME_SLACK_MS = 2'000;  // compressors and file systems round modification times
constexpr uint64_t COMPARED_BYTES = 64 << 10;
constexpr char BY_CONTENT = 'c';  // in place of a naming scheme: the name does not lead to the log

template <typename Files>
std::set<std::string> logs_of(const Files& tracked) {
    std::set<std::string> out;
    for (const auto& [id, one] : tracked)
        out.insert(one.position.path);
    return out;
}

/// Compares far more than a fingerprint, which a banner can fill. False if either file cannot be read.
bool has_other_content(const FollowedFile& file, const FollowedFile& original) {
    const size_t count = std::min({COMPARED_BYTES, file.size(), original.size()});
    const Result<std::string> a = file.bytes_at(0, count);
    const Result<std::string> b = original.bytes_at(0, count);
    return a.ok() && b.ok() && !a->starts_with(*b) && !b->starts_with(*a);
}

/// Of a compressed copy, whose end is expensive to reach, only the start is compared.
bool holds_copy(const FollowedFile& original, const FollowedFile& copy) {
    if (!copy.is_compressed()) return original.holds(copy);
    const Result<std::string> a = original.bytes_at(0, COMPARED_BYTES);
    const Result<std::string> b = copy.bytes_at(0, COMPARED_BYTES);
    return a.ok() && b.ok() && !b->empty() && a->starts_with(*b);
}

bool have_same_text(const FollowedFile& one, const FollowedFile& other) {
    if (!one.is_compressed() && !other.is_compressed()) return one.size() == other.size() && one.holds(other);
    for (uint64_t offset = 0;; offset += COMPARED_BYTES) {
        const Result<std::string> a = one.bytes_at(offset, COMPARED_BYTES);
        const Result<std::string> b = other.bytes_at(offset, COMPARED_BYTES);
        if (!a.ok() || !b.ok() || *a != *b) return false;
        if (a->size() < COMPARED_BYTES) return true;
    }
}

bool have_same_first_line(const FollowedFile& one, const FollowedFile& other) {
    const Result<std::string> a = one.bytes_at(0, COMPARED_BYTES);
    const Result<std::string> b = other.bytes_at(0, COMPARED_BYTES);
    const size_t end = a.ok() && b.ok() ? a->find('\n', a->find_first_not_of("\r\n")) : std::string::npos;
    return end != std::string::npos && b->starts_with(std::string_view(*a).substr(0, end + 1));
}

}  // namespace

FileTracker::Reconciler::Reconciler(FileTracker& tracker, int64_t retained_from_ms)
    : tracker_(tracker),
      retained_from_ms_(retained_from_ms),
      now_ms_(tracker.parts_.clock.now_ms()),
      monotonic_ms_(tracker.parts_.clock.monotonic_ms()),
      watermark_ms_(now_ms_ - WATERMARK_LAG_MS),
      former_logs_(logs_of(tracker.tracked_)),
      disk_(tracker.patterns_,
            {tracker.config_.except, tracker.parts_.journal_is_read},
            former_logs_,
            tracker.config_.rotated_directories,
            tracker.watermark_ms_ - FORGET_MS),
      was_binary_(std::exchange(tracker.binary_, {})),
      was_unreadable_(std::exchange(tracker.unreadable_, {})) {}

int64_t FileTracker::Reconciler::run() {
    report_archives();
    find_moved();
    std::vector<const File*> untracked;
    for (const auto& [id, seen] : disk_.files) {
        if (tracker_.tracked_.contains(id)) verify(seen);
        if (!tracker_.tracked_.contains(id)) untracked.push_back(&seen);
    }
    detach_short_positions();
    collect_missing();
    detach_reused_inodes(untracked);
    defer_concurrent_copies(untracked);
    for (const File* const seen : untracked)
        add_origins_by_content(disk_.files.at(seen->look.id));
    // Several files can start alike. An orphan's copy is the first one that was rotated since the last scan, or else the
    // last one before it.
    const auto likelihood = [this](const File* seen) {
        const int64_t ms = seen->look.changed_ms;
        return std::tuple(seen->origins.empty(), is_old(*seen), is_old(*seen) ? -ms : ms);
    };
    std::stable_sort(untracked.begin(), untracked.end(),
                     [&](const File* a, const File* b) { return likelihood(a) < likelihood(b); });
    // Exact matches come first: a shorter file with the same header must not take the position of the real copy.
    std::erase_if(untracked, [&](const File* seen) { return adopt(*seen, true); });
    std::erase_if(untracked, [&](const File* seen) { return with_candidates_.contains(seen) && adopt(*seen, false); });
    for (const File* const seen : untracked)
        confirm_scheme_by_unlinked(*seen);
    // the newest files use up files.history_bytes
    std::stable_sort(untracked.begin(), untracked.end(), [](const File* a, const File* b) {
        return std::pair(a->is_listed(), a->look.changed_ms) > std::pair(b->is_listed(), b->look.changed_ms);
    });
    for (const File* const seen : untracked)
        add_new(*seen);
    enqueue_unread();
    return std::max<int64_t>(watermark_ms_, 1);
}

bool FileTracker::Reconciler::is_old(const File& seen) const {
    return seen.look.changed_ms <= tracker_.watermark_ms_ || seen.look.changed_ms < retained_from_ms_;
}

/// A log that is unknown at startup was either created during the downtime, or was not tailed before: it was not configured,
/// excluded or unreadable.
bool FileTracker::Reconciler::predates_tailing(const File& seen, const std::string& log) const {
    if (!tracker_.is_first_scan_ || former_logs_.contains(log)) return false;
    return tracker_.watermark_ms_ == 0 || is_old(seen) ||
           creation_time_ms(seen.location).value_or(0) <= tracker_.watermark_ms_;
}

/// Whether unread lines may be from before the previous scan, or that scan is itself past the retention period.
bool FileTracker::Reconciler::has_history(const File& seen, const std::string& log) const {
    return is_old(seen) || tracker_.watermark_ms_ < retained_from_ms_ || predates_tailing(seen, log) ||
           was_unreadable_.contains(log);
}

void FileTracker::Reconciler::report_archives() {
    for (const std::string& path : disk_.archives) {
        if (tracker_.watermark_ms_ == 0 || tracker_.archives_.contains(path)) continue;
        if (const Result<FileLook> look = look_at(path); look.ok() && look->changed_ms > tracker_.watermark_ms_)
            log_warn("ingest", "compressed file is not tailed; import it if lines are missing", {{"file", path}});
    }
    tracker_.archives_ = std::move(disk_.archives);
}

/// Plain files stay tracked, because compressing them can give their lines a new modification time.
bool FileTracker::Reconciler::is_forgettable(const File& seen) const {
    return !seen.is_listed() && CompressedText::has_name(seen.location) &&
           seen.look.changed_ms <= tracker_.watermark_ms_ - FORGET_MS;
}

void FileTracker::Reconciler::hold_watermark(const File& seen) {
    if (!is_old(seen)) watermark_ms_ = std::min(watermark_ms_, seen.look.changed_ms - 1);
}

std::unique_ptr<FollowedFile> FileTracker::Reconciler::open(const File& seen, const std::string& log) {
    const std::string& shown = seen.is_listed() ? seen.path : seen.location;
    const auto binary = was_binary_.find(seen.look.id);
    if (binary != was_binary_.end() && binary->second.second == seen.look) {
        tracker_.binary_.insert(*binary);
        return nullptr;
    }
    Result<std::unique_ptr<FollowedFile>> file = FollowedFile::open(seen.location, disk_.logs.at(log).pattern->form);
    if (file.ok() && (*file)->id() == seen.look.id) return *std::move(file);
    const Code code = file.ok() ? Code::not_found : file.error().code;
    if (code == Code::not_found || may_pass(code)) hold_watermark(seen);
    if (code == Code::invalid)
        tracker_.binary_.emplace(seen.look.id, std::pair(shown, seen.look));
    else if (code != Code::not_found && (seen.is_listed() || !is_old(seen)))
        tracker_.unreadable_.insert(shown);
    return nullptr;
}

void FileTracker::Reconciler::find_moved() {
    for (const auto& [id, tracked] : tracker_.tracked_) {
        if (id.device == FileId::NO_DEVICE || disk_.files.contains(id)) continue;
        const std::string& log = tracked.position.path;
        std::string_view prefix = std::string_view(log).substr(log.rfind('/') + 1);
        // without a fingerprint, only the name tells the file from another one that reuses its inode
        if (tracked.position.begin_bytes > 0) prefix = prefix.substr(0, prefix.find('.', 1));
        disk_.add_moved(id, log, tracked.location, tracked.missing_since_ms ? "" : prefix);
        if (!disk_.files.contains(id)) disk_.add_moved(id, log, tracked.target, "");
    }
}

bool FileTracker::Reconciler::confirm_scheme(const File& seen, const std::string& log) {
    const auto origin = std::ranges::find(seen.origins, log, &RotationOrigin::log);
    if (origin == seen.origins.end()) return false;
    if (origin->is_archived()) logs_[log].has_archived_file = true;
    if (origin->ambiguous_scheme != 0 && origin->ambiguous_scheme != BY_CONTENT)
        logs_[log].schemes += origin->ambiguous_scheme;
    return true;
}

/// The compressed version of an open file adopts its position only after GONE_MS. By then, the files that were rotated
/// after it would be below the watermark.
void FileTracker::Reconciler::confirm_scheme_by_unlinked(const File& seen) {
    if (seen.is_listed() || is_forgettable(seen)) return;
    for (const RotationOrigin& origin : seen.origins) {
        const LogState& state = logs_[origin.log];
        if (origin.ambiguous_scheme == 0 || state.unlinked.empty() ||
            state.schemes.find(origin.ambiguous_scheme) != std::string::npos)
            continue;
        const std::unique_ptr<FollowedFile> file = open(seen, origin.log);
        const auto is_original = [&](const FileId& id) {
            const FilePosition& position = tracker_.open_.at(id)->position();
            return position.can_be_adopted() && file->resume(position);
        };
        if (file != nullptr && std::ranges::any_of(state.unlinked, is_original)) confirm_scheme(seen, origin.log);
    }
}

/// A position that covers only a header also matches the log's next file, so the rotation leaves no orphan to adopt.
void FileTracker::Reconciler::confirm_scheme_by_header(const File& seen) {
    if (seen.is_listed() || is_old(seen)) return;
    for (const RotationOrigin& origin : seen.origins) {
        const std::optional<FileId>& id = disk_.logs.at(origin.log).current;
        if (!origin.is_archived() || !id || !tracker_.tracked_.contains(*id) ||
            logs_[origin.log].schemes.find(origin.ambiguous_scheme) != std::string::npos)
            continue;
        const std::unique_ptr<FollowedFile> file = open(seen, origin.log);
        const std::unique_ptr<FollowedFile> current = open(disk_.files.at(*id), origin.log);
        if (file == nullptr || current == nullptr || !have_same_first_line(*file, *current)) continue;
        // If the log rotates within its own directory, the archive directory holds backups.
        const auto is_rotated_in_place = [&](const auto& entry) {
            return std::ranges::any_of(entry.second.origins, [&](const RotationOrigin& one) {
                return one.log == origin.log && one.ambiguous_scheme == 0;
            });
        };
        if (std::ranges::any_of(disk_.files, is_rotated_in_place)) continue;
        if (!holds_copy(*current, *file)) confirm_scheme(seen, origin.log);
    }
}

/// An archive directory may also receive backup copies of rotated files. A scan can find either of the two first.
bool FileTracker::Reconciler::is_backup_copy(const File& seen, const FollowedFile& file, const std::string& log) {
    if (!logs_[log].has_archived_file && std::ranges::none_of(seen.origins, &RotationOrigin::is_archived)) return false;
    return std::ranges::any_of(tracker_.tracked_, [&](const auto& entry) {
        const Tracked& other = entry.second;
        // Two rotations in one directory can be equal by chance.
        if (other.position.path != log || other.is_listed || parent_dir(other.location) == parent_dir(seen.location) ||
            !file.begins_with(other.position))
            return false;
        const auto original = FollowedFile::open(other.location, disk_.logs.at(log).pattern->form);
        return original.ok() && (*original)->id() == entry.first && have_same_text(**original, file);
    });
}

/// For a copy whose original is gone, or has grown since.
void FileTracker::Reconciler::skip_copied_lines(FollowedFile& file, const std::string& log) const {
    std::vector<const FilePosition*> positions;
    for (const auto& [id, other] : tracker_.tracked_)
        if (other.position.path == log && !other.is_listed && other.position.offset > 0)
            positions.push_back(&other.position);
    std::ranges::sort(positions, std::greater(), [](const FilePosition* one) { return one->offset; });
    for (const FilePosition* const position : positions)
        if (file.resume(*position)) return;
}

void FileTracker::Reconciler::locate(const File& seen, Tracked& tracked, FilePosition& position) {
    if (!confirm_scheme(seen, position.path)) {
        if (seen.is_listed())
            position.path = seen.path;
        else if (!seen.origins.empty())
            position.path = seen.origins.front().log;
    }
    tracked.pattern = disk_.logs.at(position.path).pattern;
    tracked.location = seen.location;
    tracked.is_listed = seen.is_listed();
    tracked.missing_since_ms.reset();
    tracked.was_offered = false;
}

/// A rotated file of another log can have both the inode and the banner of a file of which only that banner is known.
bool FileTracker::Reconciler::belongs_to_other_log(const File& seen, const FilePosition& position) const {
    if (seen.is_listed() || seen.origins.empty() || is_old(seen) || position.is_complete() ||
        std::ranges::count(seen.origins, position.path, &RotationOrigin::log) > 0)
        return false;
    // A rename neither compresses a file nor moves it among the rotations of another directory's log.
    return position.offset == 0 || std::ranges::any_of(seen.origins, [&](const RotationOrigin& one) {
               return former_logs_.contains(one.log) && disk_.logs.at(one.log).current &&
                      (CompressedText::has_name(seen.location) || parent_dir(one.log) != parent_dir(position.path));
           });
}

/// Checks that a tracked inode still has the content that was read.
void FileTracker::Reconciler::verify(const File& seen) {
    const FileId& id = seen.look.id;
    Tracked& tracked = tracker_.tracked_.at(id);
    if (const auto entry = tracker_.open_.find(id); entry != tracker_.open_.end()) {
        FollowedFile& file = *entry->second;
        FilePosition position = file.position();
        locate(seen, tracked, position);
        if (position.path != file.path()) {
            file.set_path(position.path);
            file.service = tracked.pattern->service.empty() ? service_of(position.path) : tracked.pattern->service;
            file.labels = tracked.pattern->labels;
        }
        if (file.has_failed()) tracker_.unreadable_.insert(seen.location);
        return tracker_.record(id, position);
    }
    if (tracked.position.is_complete() && is_forgettable(seen)) return tracker_.forget(id);
    const bool has_moved = tracked.location != seen.location;
    if (tracked.read_look == seen.look && !has_moved && !tracked.missing_since_ms) {
        confirm_scheme(seen, tracked.position.path);
        return;
    }
    // The inode of an empty file may have been reused, and nothing was read that could be lost.
    const bool has_other_name = !seen.origins.empty() || (seen.is_listed() && seen.path != tracked.position.path);
    if (tracked.position.begin_bytes == 0 && has_other_name) return tracker_.forget(id);
    if (belongs_to_other_log(seen, tracked.position)) {
        tracker_.add_orphan(tracked.position, tracked.changed_ms);
        return tracker_.forget(id);
    }
    FilePosition position = tracked.position;
    Tracked located = tracked;
    locate(seen, located, position);
    const std::unique_ptr<FollowedFile> file = open(seen, position.path);
    if (file == nullptr && !tracker_.binary_.contains(id)) return;
    if (file == nullptr || !file->resume(position)) {
        tracker_.add_orphan(tracked.position, tracked.changed_ms);
        return tracker_.forget(id);
    }
    tracked = std::move(located);
    tracker_.note_closed(*file);
    if (!tracked.read_look) unread_.push_back(id);
}

/// A replaced file with a short fingerprint keeps its position, as its successor is read from the start. The position must
/// not apply to a copy of the successor that reuses the inode.
void FileTracker::Reconciler::detach_short_positions() {
    std::vector<FileId> replaced;
    for (const auto& [id, tracked] : tracker_.tracked_) {
        if (id.device == FileId::NO_DEVICE || tracked.position.begin_bytes >= FollowedFile::BEGIN_BYTES) continue;
        if (disk_.files.contains(id) || tracker_.open_.contains(id)) continue;
        const auto log = disk_.logs.find(tracked.position.path);
        if (log != disk_.logs.end() && log->second.current) replaced.push_back(id);
    }
    for (const FileId& id : replaced) {
        const Tracked& tracked = tracker_.tracked_.at(id);
        tracker_.add_orphan(tracked.position, tracked.changed_ms);
        tracker_.forget(id);
    }
}

void FileTracker::Reconciler::collect_missing() {
    for (auto& [path, log] : logs_) {
        log.orphans.clear();
        log.unlinked.clear();
    }
    std::vector<FileId> expired;
    for (auto& [id, tracked] : tracker_.tracked_) {
        if (disk_.files.contains(id)) continue;
        tracked.is_listed = false;
        LogState& log = logs_[tracked.position.path];
        const bool is_open = tracker_.open_.contains(id);
        if (is_open || !tracked.missing_since_ms) tracked.missing_since_ms = monotonic_ms_;
        if (is_open) {
            tracker_.record(id,
                            tracker_.open_.at(id)->position());  // its fingerprint may have grown since the last read
            log.unlinked.push_back(id);
            continue;
        }
        const int64_t missing_ms = monotonic_ms_ - *tracked.missing_since_ms;
        if (missing_ms > ORPHAN_MS && std::exchange(tracked.was_offered, true)) {
            expired.push_back(id);
        } else if (tracked.position.can_be_adopted()) {
            log.orphans.push_back(id);
            log.has_new_orphan = !std::exchange(tracked.was_offered, true) || log.has_new_orphan;
        }
    }
    for (const FileId& id : expired)
        tracker_.forget(id);
}

uint64_t FileTracker::Reconciler::furthest_match(const File& seen, const std::vector<FileId>& ids, uint64_t floor) {
    std::unique_ptr<FollowedFile> file;
    for (const FileId& id : ids) {
        const FilePosition& position = tracker_.tracked_.at(id).position;
        if (!position.can_be_adopted() || position.offset <= floor) continue;
        if (file == nullptr) file = open(seen, position.path);
        if (file == nullptr) break;
        if (file->resume(position)) floor = position.offset;
    }
    return floor;
}

/// A position that ends within a banner matches any file with that banner that reuses the inode. If such a file also matches
/// a further position, it is the copy of that position's file.
void FileTracker::Reconciler::detach_reused_inodes(std::vector<const File*>& untracked) {
    const size_t detached = std::erase_if(unread_, [&](const FileId& id) {
        const File& seen = disk_.files.at(id);
        const Tracked& tracked = tracker_.tracked_.at(id);
        const uint64_t offset = tracked.position.offset;
        const auto was_read_further = [&](const RotationOrigin& origin) {
            const LogState& state = logs_[origin.log];
            return furthest_match(seen, state.orphans, offset) > offset ||
                   furthest_match(seen, state.unlinked, offset) > offset;
        };
        // An old file would be skipped if another one adopted that position first.
        if (is_old(seen) || std::ranges::none_of(seen.origins, was_read_further)) return false;
        tracker_.add_orphan(tracked.position, tracked.changed_ms);
        tracker_.forget(id);
        untracked.push_back(&seen);
        return true;
    });
    if (detached > 0) collect_missing();
}

/// A scan is not atomic: it can list a file and later its compressed or copied version. That version is left to the next scan,
/// in which it adopts the position.
void FileTracker::Reconciler::defer_concurrent_copies(std::vector<const File*>& untracked) {
    if (std::ranges::all_of(untracked, [this](const File* seen) { return is_old(*seen); })) return;
    std::vector<const FilePosition*> rotated;
    std::vector<const FilePosition*> unverified;  // a compressed file that was just renamed may have reused the inode
    for (const auto& [id, tracked] : tracker_.tracked_) {
        const auto seen = disk_.files.find(id);
        if (seen == disk_.files.end() || !tracked.position.can_be_adopted()) continue;
        const Result<FileLook> look = look_at(seen->second.location);
        const bool has_moved = !look.ok() || look->id != id;
        if (CompressedText::has_name(seen->second.location)) {
            if (has_moved && tracked.position.offset > 0) unverified.push_back(&tracked.position);
        } else if (has_moved || look->size < tracked.position.offset) {
            rotated.push_back(&tracked.position);
        }
    }
    if (rotated.empty() && unverified.empty()) return;
    std::erase_if(untracked, [&](const File* seen) {
        if (is_old(*seen) || (!seen->is_listed() && seen->origins.empty())) return false;
        const std::unique_ptr<FollowedFile> file =
            open(*seen, seen->is_listed() ? seen->path : seen->origins.front().log);
        if (file == nullptr) return false;
        const bool is_copy =
            std::ranges::any_of(rotated, [&](const FilePosition* one) { return file->begins_with(*one); }) ||
            std::ranges::any_of(unverified, [&](const FilePosition* one) { return file->resume(*one); });
        if (is_copy) hold_watermark(*seen);
        return is_copy;
    });
}

/// Rotation can choose an unrelated name, as from `latest.log` to `2026-12-24-1.log.gz`.
void FileTracker::Reconciler::add_origins_by_content(File& seen) {
    const auto has_current_file = [this](const RotationOrigin& one) {
        return one.ambiguous_scheme == 0 && disk_.logs.at(one.log).current;
    };
    if (seen.is_listed() || seen.origins.empty() || is_old(seen) || std::ranges::any_of(seen.origins, has_current_file))
        return;
    const std::unique_ptr<FollowedFile> file = open(seen, seen.origins.front().log);
    if (file == nullptr) return;
    const FilePosition fingerprint = file->fingerprint();
    // Instances of a program share their banner, so a file that is named after one of them stays in its directory.
    const auto named = std::ranges::find_if(
        seen.origins, [this](const RotationOrigin& one) { return disk_.logs.at(one.log).current.has_value(); });
    const std::string directory = named == seen.origins.end() ? "" : parent_dir(named->log);
    const auto starts_alike = [&](const FileId& id) {
        const FilePosition& position = tracker_.tracked_.at(id).position;
        if (!position.can_be_adopted() || (!directory.empty() && parent_dir(position.path) != directory)) return false;
        return position.begin_bytes == fingerprint.begin_bytes ? position.begin_hash == fingerprint.begin_hash
                                                               : file->begins_with(position);
    };
    const auto add = [&](const std::string& log) {
        if (disk_.logs.contains(log) && std::ranges::count(seen.origins, log, &RotationOrigin::log) == 0)
            seen.origins.push_back({log, BY_CONTENT});
    };
    // Several logs can start with the same banner, so only the furthest matching position counts.
    const FilePosition* furthest = nullptr;
    for (const auto& [log, state] : logs_)
        for (const FileId& id : state.orphans) {
            const FilePosition& position = tracker_.tracked_.at(id).position;
            if ((furthest == nullptr || position.offset > furthest->offset) && starts_alike(id) &&
                file->resume(position))
                furthest = &position;
        }
    if (furthest != nullptr) add(furthest->path);
    const auto is_original = [&](const FileId& id) {
        return starts_alike(id) && !has_other_content(*file, *tracker_.open_.at(id));
    };
    for (const auto& [log, state] : logs_)
        if (std::ranges::any_of(state.unlinked, is_original)) add(log);
}

void FileTracker::Reconciler::track(const File& seen, FollowedFile& file, const std::string& log) {
    Tracked& tracked = tracker_.tracked_[seen.look.id];
    FilePosition position = file.position();
    position.path = log;
    locate(seen, tracked, position);
    file.set_path(position.path);
    tracker_.note_closed(file);
    if (!tracked.read_look) unread_.push_back(seen.look.id);
}

/// True if the file continues an orphan, and is tracked now.
bool FileTracker::Reconciler::adopt(const File& seen, bool is_exact) {
    std::vector<const std::string*> logs;
    for (const RotationOrigin& origin : seen.origins)
        if (is_exact || origin.ambiguous_scheme != BY_CONTENT) logs.push_back(&origin.log);
    // The furthest position wins, because another log's may cover only a shared banner.
    std::erase_if(logs, [this](const std::string* log) { return logs_[*log].orphans.empty(); });
    if (is_exact && logs.size() > 1 && !is_forgettable(seen)) {
        std::map<const std::string*, uint64_t> offsets;
        for (const std::string* const log : logs)
            offsets[log] = furthest_match(seen, logs_.at(*log).orphans, 0);
        std::stable_sort(logs.begin(), logs.end(),
                         [&](const std::string* a, const std::string* b) { return offsets.at(a) > offsets.at(b); });
    }
    if (seen.is_listed()) logs.push_back(&seen.path);
    for (const std::string* const log : logs) {
        const auto state = logs_.find(*log);
        if (state == logs_.end() || (is_forgettable(seen) && !state->second.has_new_orphan)) continue;
        if (state->second.orphans.empty() && (*log != seen.path || state->second.unlinked.empty())) continue;
        const std::unique_ptr<FollowedFile> file = open(seen, *log);
        if (file != nullptr && adopt(seen, *file, *log, is_exact)) return true;
    }
    return false;
}

bool FileTracker::Reconciler::adopt(const File& seen, FollowedFile& file, const std::string& log, bool is_exact) {
    LogState& state = logs_.at(log);
    const bool is_replacement = log == seen.path;
    std::vector<FileId> candidates = state.orphans;
    if (is_replacement) candidates.insert(candidates.end(), state.unlinked.begin(), state.unlinked.end());
    const FilePosition fingerprint = file.fingerprint();
    std::erase_if(candidates, [&](const FileId& id) {
        const FilePosition& position = tracker_.tracked_.at(id).position;
        // a new log file often starts with the same few words as its predecessor
        if (is_replacement && position.begin_bytes < FollowedFile::BEGIN_BYTES) return true;
        if (position.begin_bytes == fingerprint.begin_bytes) return position.begin_hash != fingerprint.begin_hash;
        return !file.begins_with(position);
    });
    if (!candidates.empty()) with_candidates_.insert(&seen);
    std::stable_sort(candidates.begin(), candidates.end(), [this](const FileId& a, const FileId& b) {
        return tracker_.tracked_.at(a).position.offset > tracker_.tracked_.at(b).position.offset;
    });
    auto match = std::find_if(candidates.begin(), candidates.end(),
                              [&](const FileId& id) { return file.resume(tracker_.tracked_.at(id).position); });
    if (match == candidates.end() && !is_replacement && !is_exact) {
        const std::string& lines = file.position().line_hashes;
        std::erase_if(candidates,
                      [&](const FileId& id) { return tracker_.tracked_.at(id).position.has_other_lines(lines); });
        // A banner that the current file also has is evidence only right after a truncation. Other positions may have been
        // restored at startup, with modification times that are only estimates.
        if (const std::optional<FileId>& id = disk_.logs.at(log).current; id && !candidates.empty()) {
            const std::unique_ptr<FollowedFile> current = open(disk_.files.at(*id), log);
            if (current != nullptr && current->begins_with(fingerprint))
                std::erase_if(candidates, [&](const FileId& orphan) {
                    const bool shares_more_than_banner =
                        tracker_.tracked_.at(orphan).position.line_hashes.starts_with(lines) &&
                        !current->position().line_hashes.starts_with(lines);
                    if (shares_more_than_banner) return false;
                    return tracker_.is_first_scan_ || orphan.device != FileId::NO_DEVICE ||
                           tracker_.tracked_.at(orphan).missing_since_ms != monotonic_ms_;
                });
        }
        // The original was written to and read after it had been copied.
        match = std::find_if(candidates.begin(), candidates.end(), [&](const FileId& id) {
            const Tracked& orphan = tracker_.tracked_.at(id);
            return seen.look.changed_ms <= orphan.changed_ms + MTIME_SLACK_MS && file.size() < orphan.position.offset;
        });
        if (match != candidates.end()) file.skip_all();
    }
    if (match == candidates.end() || (!is_replacement && is_pending_copy(seen, file))) return false;
    // The position of a file that had only a header matches the backups of all later files.
    const FilePosition& known = tracker_.tracked_.at(*match).position;
    const bool has_grown =
        known.begin_bytes < fingerprint.begin_bytes || known.line_hashes.size() < file.position().line_hashes.size();
    if (!is_replacement && has_grown && is_backup_copy(seen, file, log)) return false;
    std::erase(state.orphans, *match);
    std::erase(state.unlinked, *match);
    tracker_.forget(*match);
    track(seen, file, log);
    return true;
}

/// A copy is left alone while its original is still being read. It adopts the position when the original is gone.
bool FileTracker::Reconciler::is_pending_copy(const File& seen, FollowedFile& file) {
    for (const RotationOrigin& origin : seen.origins) {
        for (const FileId& id : logs_[origin.log].unlinked) {
            const FilePosition& position = tracker_.open_.at(id)->position();
            if (!position.can_be_adopted() || !file.begins_with(position)) continue;
            if (has_other_content(file, *tracker_.open_.at(id))) continue;
            hold_watermark(seen);
            return true;
        }
        // logrotate's copytruncate or a compressor, between its two steps. Two short files can be equal by chance, and only the
        // start of a compressed one is compared, so these wait only briefly.
        const std::optional<FileId>& current = disk_.logs.at(origin.log).current;
        const bool is_uncertain = file.is_compressed() || file.size() < FollowedFile::BEGIN_BYTES;
        if (!current || (is_uncertain && now_ms_ - seen.look.changed_ms >= GONE_MS)) continue;
        const File& original = disk_.files.at(*current);
        if (!file.is_compressed() && (original.look.size < file.size() || (file.size() == 0 && seen.is_listed())))
            continue;
        const std::unique_ptr<FollowedFile> opened = open(original, origin.log);
        if (opened == nullptr) {
            const Result<FileLook> look = look_at(original.location);
            if (look.ok() && look->id == *current) continue;  // otherwise it was removed during this scan
        } else if (!holds_copy(*opened, file)) {
            continue;
        }
        if (is_uncertain || opened == nullptr) hold_watermark(seen);
        return true;
    }
    return false;
}

void FileTracker::Reconciler::add_new(const File& seen) {
    confirm_scheme_by_header(seen);
    const auto is_certain = [this](const RotationOrigin& one) {
        return one.ambiguous_scheme == 0 || logs_[one.log].schemes.find(one.ambiguous_scheme) != std::string::npos;
    };
    // `app-1.log` is a former log if a scan saw it just before it was compressed, but `app-1.log.gz` is still from `app.log`.
    auto origin = std::ranges::find_if(seen.origins, [&](const RotationOrigin& one) {
        const DiskScan::Log& log = disk_.logs.at(one.log);
        const bool is_uncompressed_name = !log.current &&
                                          one.log == seen.location.substr(0, seen.location.rfind('.')) &&
                                          CompressedText::has_name(seen.location);
        return is_certain(one) && !log.is_inferred && !is_uncompressed_name;
    });
    if (origin == seen.origins.end()) origin = std::ranges::find_if(seen.origins, is_certain);
    if (!seen.is_listed() && (origin == seen.origins.end() || is_forgettable(seen))) return;
    // `*.log` also matches `app-20261224.log`, whose lines belong to `app.log`
    const bool is_rotated =
        !seen.is_listed() || (origin != seen.origins.end() && origin->ambiguous_scheme == 0 &&
                              disk_.logs.at(origin->log).pattern == disk_.logs.at(seen.path).pattern);
    const std::string& log = is_rotated ? origin->log : seen.path;
    const std::unique_ptr<FollowedFile> file = open(seen, log);
    if (file == nullptr || (origin != seen.origins.end() && is_pending_copy(seen, *file))) return;
    const uint64_t history_bytes = tracker_.config_.history_bytes;
    const bool is_first_run = tracker_.watermark_ms_ == 0;
    const bool exceeds_history = is_first_run && (logs_[log].history_bytes += file->size()) > history_bytes;
    // Every day of a log with the date in its name would otherwise get its own files.history_bytes.
    const bool is_archived = is_first_run && file->is_compressed() && !disk_.logs.at(log).current;
    if ((!seen.is_listed() && (is_old(seen) || exceeds_history || is_archived)) ||
        (is_rotated && is_backup_copy(seen, *file, log)))
        file->skip_all();
    else if (seen.is_listed() && predates_tailing(seen, log))
        file->begin_near_end(history_bytes);
    else if (is_rotated && origin->is_archived())
        skip_copied_lines(*file, log);
    track(seen, *file, log);
}

/// The most recently written logs come first, and within a log the oldest file.
void FileTracker::Reconciler::enqueue_unread() {
    std::erase_if(unread_, [this](const FileId& id) { return tracker_.tracked_.at(id).is_waiting; });
    std::map<std::string_view, int64_t> newest_ms;
    for (const FileId& id : unread_) {
        const Tracked& tracked = tracker_.tracked_.at(id);
        int64_t& ms = newest_ms[tracked.position.path];
        ms = std::max(ms, tracked.changed_ms);
    }
    // of rotated files with equal modification times, the one with the higher number is older
    std::sort(unread_.begin(), unread_.end(), [this](const FileId& a, const FileId& b) {
        return tracker_.tracked_.at(a).location > tracker_.tracked_.at(b).location;
    });
    std::vector<std::tuple<int64_t, std::string_view, bool, int64_t, size_t, FileId>> order;
    for (const FileId& id : unread_) {
        const Tracked& tracked = tracker_.tracked_.at(id);
        const std::string& log = tracked.position.path;
        order.emplace_back(-newest_ms.at(log), log, disk_.logs.at(log).current == id, tracked.changed_ms, order.size(),
                           id);
    }
    std::sort(order.begin(), order.end());
    std::string_view previous_log;
    for (const auto& [log_order, log, is_current, changed_ms, name_order, id] : order) {
        Tracked& tracked = tracker_.tracked_.at(id);
        if (std::exchange(previous_log, log) == log) tracked.after = tracker_.waiting_.back();
        if (has_history(disk_.files.at(id), tracked.position.path)) tracker_.set_history(id, true);
        tracked.is_waiting = true;
        tracker_.waiting_.push_back(id);
    }
}

}  // namespace belfry::ingest::files
