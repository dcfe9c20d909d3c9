#include "ingest/files/file_tracker.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/number.h"
#include "ingest/files/map.h"
#include "ingest/files/stats.h"

#include <filesystem>

namespace belfry::ingest::files {
namespace {

constexpr std::string_view PREFIX = "file ";
constexpr std::string_view WATERMARK = "files were followed until";
constexpr std::string_view HISTORY = "unread history in ";   // followed by a file's ID
constexpr std::string_view TARGET = "real path of ";         // likewise
constexpr std::string_view LINE_HASHES = "first lines of ";  // likewise

/// "file 2049:77"
std::optional<FileId> parse_id(std::string_view source) {
    source.remove_prefix(PREFIX.size());
    const size_t colon = std::min(source.find(':'), source.size());
    const std::optional<uint64_t> device = parse_uint(source.substr(0, colon));
    const std::optional<uint64_t> inode = parse_uint(source.substr(std::min(colon + 1, source.size())));
    if (!device || !inode) return std::nullopt;
    return FileId{*device, *inode};
}

}  // namespace

void FileTracker::load() {
    for (const auto& [source, text] : parts_.positions.find(PREFIX)) {
        const std::optional<FileId> id = parse_id(source);
        Result<FilePosition> position = FilePosition::parse(text);
        if (id && position.ok()) tracked_[*id].position = *std::move(position);
    }
    for (const auto& [source, text] : parts_.positions.find(std::string(HISTORY).append(PREFIX))) {
        const std::optional<FileId> id = parse_id(std::string_view(source).substr(HISTORY.size()));
        if (id && tracked_.contains(*id)) tracked_.at(*id).has_history = true;
    }
    for (const auto& [source, text] : parts_.positions.find(std::string(TARGET).append(PREFIX))) {
        const std::optional<FileId> id = parse_id(std::string_view(source).substr(TARGET.size()));
        if (id && tracked_.contains(*id)) tracked_.at(*id).target = text;
    }
    for (const auto& [source, text] : parts_.positions.find(std::string(LINE_HASHES).append(PREFIX))) {
        const std::optional<FileId> id = parse_id(std::string_view(source).substr(LINE_HASHES.size()));
        if (id && tracked_.contains(*id)) tracked_.at(*id).position.line_hashes = text;
    }
    for (const auto& [source, text] : parts_.positions.find(WATERMARK))
        watermark_ms_ = static_cast<int64_t>(parse_uint(text).value_or(0));
    // an earlier version did not record it
    if (watermark_ms_ == 0 && !tracked_.empty()) watermark_ms_ = parts_.clock.now_ms();
    // Modification times are not recorded. Nothing was read later than this, so a newer file is not an earlier copy.
    const int64_t stopped_ms = std::min(parts_.clock.now_ms(), watermark_ms_ + 2 * (WATERMARK_LAG_MS + SCAN_MS));
    for (auto& [id, tracked] : tracked_)
        tracked.changed_ms = stopped_ms;
}

void FileTracker::record(const std::string& source, const std::string& position) {
    unsaved_[source] = position;
    parts_.positions.set({{source, position}});
}

void FileTracker::record(const FileId& id, const FilePosition& position) {
    FilePosition& recorded = tracked_[id].position;
    set_line_hashes(id, position.line_hashes);
    if (recorded == position) return;
    recorded = position;
    record(id.to_string(), position.to_string());
}

void FileTracker::record_watermark() {
    if (is_first_scan_) return;
    recorded_watermark_ms_ = watermark_ms_;
    // It moves with the clock, but matters only together with lines or other changes, which make it durable.
    const std::string& text = unsaved_[std::string(WATERMARK)] = std::to_string(watermark_ms_);
    parts_.positions.set_lazily({{std::string(WATERMARK), text}});
}

void FileTracker::set_history(const FileId& id, bool has_history) {
    const auto tracked = tracked_.find(id);
    if (tracked == tracked_.end() || std::exchange(tracked->second.has_history, has_history) == has_history) return;
    // skipped lines leave no WAL record, so their position may not be durable yet
    record(id.to_string(), tracked->second.position.to_string());
    record(std::string(HISTORY) + id.to_string(), has_history ? "1" : "");
}

void FileTracker::set_target(const FileId& id, const std::string& target) {
    const auto tracked = tracked_.find(id);
    if (tracked == tracked_.end() || tracked->second.target == target) return;
    tracked->second.target = target;
    record(std::string(TARGET) + id.to_string(), target);
}

void FileTracker::set_line_hashes(const FileId& id, const std::string& hashes) {
    const auto tracked = tracked_.find(id);
    if (tracked == tracked_.end() || tracked->second.position.line_hashes == hashes) return;
    const bool has_grown = hashes.starts_with(tracked->second.position.line_hashes);
    tracked->second.position.line_hashes = hashes;
    const std::string source = std::string(LINE_HASHES) + id.to_string();
    if (!has_grown) return record(source, hashes);
    unsaved_[source] = hashes;  // it reaches the WAL with the new lines
    parts_.positions.set_lazily({{source, hashes}});
}

void FileTracker::forget(const FileId& id) {
    set_line_hashes(id, "");
    set_target(id, "");
    set_history(id, false);
    record(id.to_string(), "");
    open_.erase(id);
    tracked_.erase(id);
}

void FileTracker::add_orphan(const FilePosition& position, int64_t changed_ms) {
    if (position.begin_bytes == 0) return;  // a complete position is never adopted, but identifies backup copies
    const FileId id{FileId::NO_DEVICE, hash64(position.to_string())};
    record(id, position);
    tracked_[id].changed_ms = changed_ms;
}

void FileTracker::scan(int64_t retained_from_ms) {
    if (is_first_scan_) load();
    close_finished();
    // A scan can miss a file that is being renamed. After an outage that file may be older than the lag, so the watermark
    // passes it only when two scans agree.
    const int64_t proposed_ms = Reconciler(*this, retained_from_ms).run();
    if (is_first_scan_) proposed_watermark_ms_ = watermark_ms_ == 0 ? proposed_ms : watermark_ms_;
    watermark_ms_ = std::min(proposed_ms, std::exchange(proposed_watermark_ms_, proposed_ms));
    const bool was_first = std::exchange(is_first_scan_, false);
    if (was_first || std::abs(watermark_ms_ - recorded_watermark_ms_) >= WATERMARK_LAG_MS) record_watermark();
    // after a failure `keep_up` retries and reports it
    if ((was_first || unsaved_.size() > UNSAVED_MAX) && parts_.positions.save().ok()) mark_saved();
    has_scanned_ = true;
}

void FileTracker::check(FollowedFile& file) {
    Tracked& tracked = tracked_.at(file.id());
    if (const std::optional<FilePosition> emptied = file.take_emptied()) {
        add_orphan(*emptied, tracked.changed_ms);
        record(file.id(), file.position());
    }
    set_line_hashes(file.id(), file.position().line_hashes);
    tracked.changed_ms = file.changed_ms();
    file.is_listed = tracked.is_listed;
    const std::optional<Error> damage = file.take_damage();
    if (!damage || std::exchange(tracked.is_damaged, true)) return;
    log_warn("ingest", "compressed file is corrupt; reading up to the corruption",
             {{"file", tracked.location}, {"bytes", file.size()}, {"error", damage->message}});
    parts_.stats.refused("damaged_file", 1, damage->message, tracked.location);
}

void FileTracker::advance(FollowedFile& file, const FilePosition& to) {
    file.advance(to);
    tracked_.at(file.id()).position = to;
    // a pending change must not undo this one
    if (const auto pending = unsaved_.find(file.id().to_string()); pending != unsaved_.end())
        pending->second = to.to_string();
    if (!file.has_backlog()) set_history(file.id(), false);
}

void FileTracker::note_closed(FollowedFile& file) {
    check(file);
    Tracked& tracked = tracked_.at(file.id());
    tracked.read_look.reset();
    // the metadata of a padded file does not show new lines, so it has to be polled
    if (file.is_at_end() && !(file.is_padded() && tracked.is_listed)) tracked.read_look = file.last_look();
    if (file.is_at_end() && file.is_compressed() && !tracked.is_damaged) file.skip_all();
    record(file.id(), file.position());
    if (file.is_at_end()) set_history(file.id(), false);
    if (!tracked.is_listed) return;
    std::error_code error;
    const std::string real = std::filesystem::canonical(tracked.location, error);
    if (const Result<FileLook> look = look_at(real); look.ok() && look->id == file.id())
        set_target(file.id(), real == file.path() ? "" : real);
}

void FileTracker::close(const FileId& id) {
    note_closed(*open_.at(id));
    open_.erase(id);
}

void FileTracker::close_finished() {
    const int64_t now_ms = parts_.clock.now_ms();
    std::vector<FileId> finished;
    for (const auto& [id, file] : open_) {
        if (file->look(now_ms).ok()) check(*file);
        if (file->is_compressed() ? file->is_read() : !tracked_.at(id).is_listed && file->rests_for(GONE_MS, now_ms))
            finished.push_back(id);
    }
    for (const FileId& id : finished)
        close(id);
}

/// Closes the files that have been idle longest, and then busy ones that have had their turn.
void FileTracker::make_room(size_t count) {
    if (open_.size() + count <= config_.files_max) return;
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t turn_from_ms = parts_.clock.monotonic_ms() - 2 * SCAN_MS;
    std::vector<std::tuple<bool, int64_t, FileId>> closable;
    for (const auto& [id, file] : open_) {
        const Tracked& tracked = tracked_.at(id);
        if (file->is_deleted() || tracked.missing_since_ms) {  // it cannot be opened again
            if (file->rests_for(SCAN_MS, now_ms)) closable.emplace_back(false, file->changed_ms(), id);
        } else if (file->is_read() || file->is_stalled()) {
            closable.emplace_back(false, file->changed_ms(), id);
        } else if (!file->is_compressed() && tracked.opened_ms <= turn_from_ms) {
            closable.emplace_back(true, tracked.opened_ms, id);
        }
    }
    std::sort(closable.begin(), closable.end());
    for (const auto& [is_busy, since_ms, id] : closable) {
        if (open_.size() + count <= config_.files_max) break;
        FollowedFile& file = *open_.at(id);
        if (file.look(now_ms).ok() && file.is_deleted() && !file.is_read()) continue;
        close(id);
    }
}

/// A file that has changed its name or content since the scan is left to the next scan.
void FileTracker::open(const FileId& id) {
    Tracked& tracked = tracked_.at(id);
    Result<std::unique_ptr<FollowedFile>> opened = FollowedFile::open(tracked.location, tracked.pattern->form);
    if (!opened.ok() || (*opened)->id() != id || !(*opened)->resume(tracked.position)) return;
    FollowedFile& file = **opened;
    file.service = tracked.pattern->service.empty() ? service_of(file.path()) : tracked.pattern->service;
    file.labels = tracked.pattern->labels;
    file.is_listed = tracked.is_listed;
    file.after = std::exchange(tracked.after, std::nullopt);
    tracked.opened_ms = parts_.clock.monotonic_ms();
    open_.emplace(id, *std::move(opened));
}

void FileTracker::open_waiting() {
    make_room(waiting_.size());
    for (; !waiting_.empty() && open_.size() < config_.files_max; waiting_.pop_front()) {
        const auto tracked = tracked_.find(waiting_.front());
        if (tracked != tracked_.end() && std::exchange(tracked->second.is_waiting, false) &&
            !tracked->second.missing_since_ms)
            open(tracked->first);
    }
    if (!std::exchange(has_scanned_, false)) return;
    open_idle();
    report_state();
}

/// New lines of an open file appear without waiting for the next scan.
void FileTracker::open_idle() {
    if (open_.size() >= config_.files_max) return;
    std::vector<std::pair<int64_t, FileId>> idle;
    for (const auto& [id, tracked] : tracked_)
        if (tracked.is_listed && tracked.read_look && !tracked.position.is_complete() && !open_.contains(id))
            idle.emplace_back(tracked.changed_ms, id);
    std::sort(idle.rbegin(), idle.rend());
    for (auto one = idle.begin(); one != idle.end() && open_.size() < config_.files_max; ++one)
        open(one->second);
}

void FileTracker::report_state() {
    std::string state = fmt::format("{} files", open_.size());
    const auto idle = std::count_if(tracked_.begin(), tracked_.end(), [this](const auto& one) {
        return one.second.is_listed && !one.second.is_waiting && !open_.contains(one.first);
    });
    if (idle > 0) state += fmt::format(", {} idle", idle);
    if (!waiting_.empty()) state += fmt::format(", {} waiting (files.files_max)", waiting_.size());
    const auto tell = [&state](size_t count, const char* what, const std::string& first) {
        if (count > 0) state += fmt::format("; {} {}: {}{}", count, what, first, count > 1 ? ", ..." : "");
    };
    tell(unreadable_.size(), "unreadable", unreadable_.empty() ? "" : *unreadable_.begin());
    tell(archives_.size(), "compressed (import required)", archives_.empty() ? "" : *archives_.begin());
    tell(binary_.size(), "binary", binary_.empty() ? "" : binary_.begin()->second.first);
    parts_.stats.set_listens_on(std::move(state));
    files_open.set(static_cast<double>(open_.size()));
}

}  // namespace belfry::ingest::files
