#include "ingest/files/listener.h"

#include "base/log.h"
#include "base/number.h"
#include "ingest/files/stats.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"

#include <pthread.h>

namespace belfry::ingest::files {
namespace {

constexpr std::string_view PREFIX = "file ";
constexpr std::string_view LOOKED = "files were followed until";
constexpr int64_t MS_NS = 1'000'000;

/// "file 2049:77"
std::optional<FileId> parse_id(std::string_view source) {
    source.remove_prefix(PREFIX.size());
    const size_t colon = std::min(source.find(':'), source.size());
    const std::optional<uint64_t> device = parse_uint(source.substr(0, colon));
    const std::optional<uint64_t> inode = parse_uint(source.substr(std::min(colon + 1, source.size())));
    if (!device || !inode) return std::nullopt;
    return FileId{*device, *inode};
}

std::map<FileId, FilePosition> saved_positions(const SourcePositions& positions) {
    std::map<FileId, FilePosition> out;
    for (const auto& [source, text] : positions.find(PREFIX)) {
        const std::optional<FileId> id = parse_id(source);
        Result<FilePosition> position = FilePosition::parse(text);
        if (id && position.ok()) out.emplace(*id, *std::move(position));
    }
    return out;
}

/// When an earlier run looked last; 0: never.
int64_t last_look_ms(const SourcePositions& positions) {
    for (const auto& [source, text] : positions.find(LOOKED))
        return static_cast<int64_t>(parse_uint(text).value_or(0));
    return 0;
}

}  // namespace

FileFollower::FileFollower(const FilesConfig& config, std::vector<Pattern> patterns, const Parts& parts)
    : config_(config), patterns_(std::move(patterns)), parts_(parts) {
    remember();
}

/// How far files were read before.
void FileFollower::remember() {
    saved_ = saved_positions(parts_.positions);
    looked_ms_ = last_look_ms(parts_.positions);
    // an earlier version has not noted it
    if (looked_ms_ == 0 && !saved_.empty()) looked_ms_ = parts_.clock.now_ms();
}

Result<std::unique_ptr<FileFollower>> FileFollower::open(const FilesConfig& config, const Parts& parts) {
    std::vector<Pattern> patterns = TRY(read_patterns(config));
    if (patterns.empty()) parts.stats.set_listens_on("off");
    return std::unique_ptr<FileFollower>(new FileFollower(config, std::move(patterns), parts));
}

FileFollower::~FileFollower() {
    stop();
}

void FileFollower::start() {
    remember();  // in a cluster more is known by now
    if (!patterns_.empty()) thread_ = std::thread([this] { run(); });
}

void FileFollower::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_all();
    if (!thread_.joinable()) return;
    thread_.join();
    note_look();
}

void FileFollower::note_look() {
    noted_ms_ = listed_ms_;  // files that were rotated since then are unread
    parts_.positions.set({{std::string(LOOKED), std::to_string(noted_ms_)}});
}

void FileFollower::run() {
    ::pthread_setname_np(::pthread_self(), "files");
    while (true) {
        const int64_t pause_ms = work() ? 0 : PAUSE_MS;
        std::unique_lock lock(mutex_);
        if (wake_.wait_for(lock, std::chrono::milliseconds(pause_ms), [this] { return stopping_; })) return;
    }
}

void FileFollower::find() {
    unreadable_.clear();
    archives_.clear();
    is_full_ = false;
    directories_.clear();
    const Listing before = std::exchange(listed_, {});
    const int64_t before_ms = std::exchange(listed_ms_, parts_.clock.now_ms());
    const std::vector<Candidate> candidates = list_files();
    if (!write_) make_room(candidates.size());  // an unfinished write refers to its files
    for (const Candidate& candidate : candidates) {
        if (files_.contains(candidate.look.id)) continue;  // under another name
        if (files_.size() >= config_.files_max) {
            is_full_ = true;
            if (is_first_look_) defer(candidate);
        } else if (FollowedFile* const file =
                       open_file(candidate.found.path, *candidate.found.pattern, candidate.look)) {
            begin(*file, candidate.look);
        }
    }
    open_unlisted_idle();
    if (!is_first_look_) open_newly_rotated(before, before_ms);
    if (std::exchange(is_first_look_, false)) {
        open_renamed();
        note_look();
        (void)parts_.positions.save();  // before a line is written; keep_up tries again and says what is wrong
    } else if (std::abs(parts_.clock.now_ms() - noted_ms_) >= NOTE_MS) {
        note_look();
    }
    tell_state();
}

std::vector<FileFollower::Candidate> FileFollower::list_files() {
    listed_ids_.clear();
    auto binary = std::exchange(no_texts_, {});
    std::vector<Candidate> out;
    for (FoundFile& found : find_files(patterns_, {config_.except, parts_.journal_is_read})) {
        if (found.is_compressed) {
            archives_.insert(found.path);
            continue;
        }
        const Result<FileLook> look = look_at(found.path);
        if (!look.ok() || !look->is_regular) continue;
        listed_.emplace(found.path, *look);
        if (!listed_ids_.insert(look->id).second) continue;
        const auto is_unchanged = [&](uint64_t size, int64_t changed_ms) {
            return look->size == size && look->changed_ms == changed_ms;
        };
        if (files_.contains(look->id)) {
            idle_.erase(look->id);
            continue;
        }
        if (auto known = binary.extract(look->id);
            known && is_unchanged(known.mapped().second.size, known.mapped().second.changed_ms)) {
            no_texts_.insert(std::move(known));
            continue;
        }
        const auto idle = idle_.find(look->id);
        if (idle == idle_.end() || !idle->second.position ||
            !is_unchanged(idle->second.position->offset, idle->second.changed_ms))
            out.push_back({std::move(found), *look});
    }
    for (const auto& [id, file] : files_)
        file->is_listed = listed_ids_.contains(id);
    std::stable_sort(out.begin(), out.end(),
                     [](const Candidate& a, const Candidate& b) { return a.look.changed_ms > b.look.changed_ms; });
    return out;
}

void FileFollower::make_room(size_t count) {
    if (files_.size() + count <= config_.files_max) return;
    std::vector<std::pair<int64_t, FileId>> resting;
    for (const auto& [id, file] : files_)
        if (file->is_listed && !file->is_compressed() && file->rests_for(FIND_MS, listed_ms_))
            resting.emplace_back(file->changed_ms(), id);
    std::sort(resting.begin(), resting.end());
    for (const auto& [changed_ms, id] : resting) {
        if (files_.size() + count <= config_.files_max) break;
        idle_[id] = {.position = files_.at(id)->position_after(0), .changed_ms = changed_ms};
        files_.erase(id);
    }
}

void FileFollower::defer(const Candidate& candidate) {
    IdleFile& idle = idle_[candidate.look.id];
    if (auto saved = saved_.extract(candidate.look.id))
        idle.position = std::move(saved.mapped());
    else
        idle.is_history = is_history(candidate.found.path, candidate.look);
}

/// What took the place of a file that was read is read from its begin; so is what appears after the first look.
bool FileFollower::is_history(const std::string& path, const FileLook& look) const {
    return look.size > config_.history_bytes &&
           std::none_of(saved_.begin(), saved_.end(), [&](const auto& other) { return other.second.path == path; });
}

FollowedFile* FileFollower::open_file(const std::string& path, const Pattern& pattern, const FileLook& look) {
    // Rotated files get as many places again: they are open only briefly, and are not looked for a second time.
    if (files_.size() >= 2 * size_t{config_.files_max}) {
        is_full_ = true;
        return nullptr;
    }
    Result<std::unique_ptr<FollowedFile>> opened = FollowedFile::open(path, pattern.form);
    if (!opened.ok()) {
        if (opened.error().code == Code::invalid)
            no_texts_.insert_or_assign(look.id, std::pair(path, look));
        else if (opened.error().code != Code::not_found)
            unreadable_.insert(path);
        return nullptr;
    }
    FollowedFile& file = **opened;
    file.service = pattern.service.empty() ? service_of(path) : pattern.service;
    // it may have been replaced since the look
    return files_.emplace(file.id(), *std::move(opened)).first->second.get();
}

/// Where reading goes on, or begins.
void FileFollower::begin(FollowedFile& file, const FileLook& look) {
    if (auto idle = idle_.extract(file.id())) {
        const std::optional<FilePosition>& position = idle.mapped().position;
        if (idle.mapped().is_history) file.begin_near_end(config_.history_bytes);
        if (position && !file.resume(*position)) {
            parts_.positions.set({{file.id().to_string(), ""}});
            resume_in_copy(file.id(), *position);
        }
        return;
    }
    if (!is_first_look_) return begin_copy(file);
    const auto saved = saved_.find(file.id());
    if (saved != saved_.end() && file.resume(saved->second)) {
        saved_.erase(saved);
        return;
    }
    if (is_history(file.path, look)) file.begin_near_end(config_.history_bytes);
}

bool FileFollower::waits(FollowedFile& file) {
    const auto is_unread = [this](const FileId& id) {
        const auto other = files_.find(id);
        return other != files_.end() && !other->second->is_read();
    };
    if (file.after && is_unread(*file.after)) return true;
    file.after.reset();
    if (!file.is_compressed() || file.is_read()) return false;
    if (unpacking_ != file.id() && is_unread(unpacking_)) return true;
    unpacking_ = file.id();
    return false;
}

void FileFollower::tell_damage(FollowedFile& file) {
    const std::optional<Error> damage = file.take_damage();
    if (!damage) return;
    log_warn("ingest", "compressed file is corrupt; reading up to the corruption",
             {{"file", file.path}, {"bytes", file.size()}, {"error", damage->message}});
    parts_.stats.refused("damaged_file", 1, damage->message, file.path);
}

void FileFollower::close_gone(int64_t now_ms) {
    std::vector<SourcePositions::Position> gone;
    std::erase_if(files_, [&](const auto& item) {
        const FollowedFile& file = *item.second;
        if (file.is_listed || !file.rests_for(GONE_MS, now_ms)) return false;
        gone.emplace_back(item.first.to_string(), "");
        return true;
    });
    parts_.positions.set(gone);
}

void FileFollower::tell_state() {
    std::string state = fmt::format("{} files", files_.size());
    if (!idle_.empty()) state += fmt::format(", {} idle", idle_.size());
    if (is_full_) state += ", limit reached (files.files_max)";
    const auto tell = [&state](size_t count, const char* what, const std::string& first) {
        if (count > 0) state += fmt::format("; {} {}: {}{}", count, what, first, count > 1 ? ", ..." : "");
    };
    tell(unreadable_.size(), "unreadable", unreadable_.empty() ? "" : *unreadable_.begin());
    tell(archives_.size(), "compressed (import required)", archives_.empty() ? "" : *archives_.begin());
    tell(no_texts_.size(), "binary", no_texts_.empty() ? "" : no_texts_.begin()->second.first);
    parts_.stats.set_listens_on(std::move(state));
    files_open.set(static_cast<double>(files_.size()));
}

bool FileFollower::work() {
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t turn_ms = parts_.clock.monotonic_ms();
    if (is_first_look_ || turn_ms - found_ms_ >= FIND_MS) {
        found_ms_ = turn_ms;
        find();
        if (!write_) close_gone(now_ms);
    }
    if (write_) {
        finish_write();
        return !write_;
    }
    LineBuilder lines = parts_.sink.begin(model::DEFAULT_TENANT);
    uint64_t bytes = 0;
    auto at = files_.lower_bound(next_);
    for (size_t left = files_.size(); left > 0 && bytes < WRITE_BYTES_MAX; --left) {
        if (at == files_.end()) at = files_.begin();
        if (take(*at->second, now_ms, lines)) bytes += taken_.back().bytes;
        ++at;
    }
    next_ = at == files_.end() ? FileId{} : at->first;
    if (!taken_.empty()) write(std::move(lines));
    return bytes >= FollowedFile::PIECE_BYTES / 2 && !is_waiting_;
}

bool FileFollower::take(FollowedFile& file, int64_t now_ms, LineBuilder& to) {
    if (waits(file)) return false;
    Result<FollowedFile::Piece> piece = file.read(now_ms);
    tell_damage(file);
    follow_copy(file);
    if (!piece.ok()) {
        unreadable_.insert(file.path);
        return false;
    }
    if (piece->bytes.empty()) return false;
    int64_t time_ns = 0;
    if (piece->is_old) time_ns = file.last_time_ns > 0 ? file.last_time_ns : file.changed_ms() * MS_NS;
    FileMapper mapper({.path = file.path,
                       .host = parts_.host,
                       .service = file.service,
                       .time_ns = time_ns,
                       .written_ns = piece->is_old ? std::min(file.changed_ms() * MS_NS, to.now_ns()) : 0},
                      clock_, to);
    RecordCutter cutter(to.keep(std::move(piece->bytes)), file.form(), piece->end);
    uint64_t lines = 0;
    for (std::string_view record; cutter.next(record); ++lines) {
        std::string storage;
        std::string_view text = text_of(record, file.form().charset, storage);
        if (!storage.empty()) text = to.keep(std::string(text));
        if (std::string joined = join_container_lines(text); !joined.empty()) text = to.keep(std::move(joined));
        if (!mapper.add(text)) lines_too_old.add();
    }
    if (cutter.position() == 0) {
        file.wait_for_more();
        return false;
    }
    taken_.push_back({&file, file.position_after(cutter.position()), cutter.position(), lines, mapper.last_time_ns()});
    return true;
}

void FileFollower::write(LineBuilder lines) {
    std::vector<SourcePositions::Position> moved;
    for (const Taken& one : taken_)
        moved.emplace_back(one.file->id().to_string(), one.to.to_string());
    Result<SourcePositions::Write> begun = parts_.positions.begin(parts_.sink, std::move(lines), std::move(moved));
    if (!begun.ok()) {
        taken_.clear();  // the same is read again
        wait(begun.error());
        return;
    }
    write_ = *std::move(begun);
    finish_write();
}

void FileFollower::wait(const Error& error) {
    if (!std::exchange(is_waiting_, true)) parts_.stats.fetch_failed(refusal_reason(error), error.message);
}

void FileFollower::finish_write() {
    const Result<LineOutcome> written = parts_.positions.finish(parts_.sink, *write_);
    if (!written.ok() && may_pass(written.error().code)) {
        wait(written.error());
        return;
    }
    is_waiting_ = false;
    uint64_t left = 0;
    if (written.ok()) {
        left = written->accepted;
        report_refused_lines(*written, parts_.stats);
    } else {
        parts_.stats.refused(refusal_reason(written.error()), 1, written.error().message, taken_.front().file->path);
        parts_.positions.set(write_->moved);
    }
    write_.reset();
    for (const Taken& one : std::exchange(taken_, {})) {
        one.file->advance(one.to);
        if (one.last_time_ns > 0) one.file->last_time_ns = one.last_time_ns;
        const uint64_t stored = std::min(left, one.lines);
        left -= stored;
        parts_.stats.accepted(stored, one.bytes, one.file->path);
    }
}

}  // namespace belfry::ingest::files
