#include "ingest/files/listener.h"
#include "ingest/files/change_watch.h"
#include "ingest/files/container_path.h"

#include "ingest/files/rotation_links.h"
#include "ingest/files/stats.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"

#include <pthread.h>

namespace belfry::ingest::files {
namespace {

constexpr int64_t MS_NS = 1'000'000;

/// Decides by the start of the file, so that the answer does not depend on how it is read. Reading the start of a compressed
/// file again would restart decompression, so its first piece decides.
bool is_syslog_file(FollowedFile& file, std::string_view piece, LineClock& clock, int64_t now_ns) {
    if (file.is_syslog) return *file.is_syslog;
    const Result<std::string> head = file.is_compressed() ? std::string(piece.substr(0, SYSLOG_SAMPLE_BYTES))
                                                          : file.bytes_at(0, SYSLOG_SAMPLE_BYTES);
    const bool out = head.ok() && looks_like_syslog(*head, clock, now_ns);
    if (head.ok() && head->size() == SYSLOG_SAMPLE_BYTES) file.is_syslog = out;
    return out;
}

}  // namespace

FileFollower::FileFollower(const FilesConfig& config, std::vector<Pattern> patterns, const Parts& parts)
    : parts_(parts),
      has_patterns_(!patterns.empty()),
      tracker_(config, std::move(patterns), {parts.clock, parts.positions, parts.stats, parts.journal_is_read}) {}

Result<std::unique_ptr<FileFollower>> FileFollower::open(const FilesConfig& config, const Parts& parts) {
    std::vector<Pattern> patterns = TRY(read_patterns(config));
    if (patterns.empty()) parts.stats.set_listens_on("off");
    return std::unique_ptr<FileFollower>(new FileFollower(config, std::move(patterns), parts));
}

FileFollower::~FileFollower() {
    stop();
}

void FileFollower::start() {
    if (has_patterns_) thread_ = std::thread([this] { run(); });
}

void FileFollower::stop() {
    stopping_.raise();
    if (!thread_.joinable()) return;
    thread_.join();
    tracker_.record_watermark();
}

void FileFollower::run() {
    ::pthread_setname_np(::pthread_self(), "files");
    ChangeWatch changes;
    for (int64_t pause_ms = 0; !stopping_.wait(pause_ms);) {
        changes.clear();
        pause_ms = work() ? 0 : PAUSE_MS;
        if (pause_ms == 0 || !changes.covers(tracker_.open_files()) || is_waiting_ || tracker_.has_waiting()) continue;
        const int64_t read_ms = parts_.clock.monotonic_ms();
        changes.wait(scanned_ms_.value_or(read_ms) + FileTracker::SCAN_MS - read_ms, stopping_.fd());
        pause_ms = std::max<int64_t>(read_ms + PAUSE_MS - parts_.clock.monotonic_ms(), 0);
    }
}

bool FileFollower::waits(FollowedFile& file) {
    if (parts_.pods && !parts_.pods() && parse_pod_log_path(file.path())) return true;
    const auto has_backlog = [&files = tracker_.open_files()](const FileId& id) {
        const auto other = files.find(id);
        return other != files.end() && other->second->has_backlog();
    };
    if (file.after && has_backlog(*file.after)) return true;
    file.after.reset();
    if (!file.is_compressed() || file.is_read()) return false;
    if (unpacking_ != file.id() && has_backlog(unpacking_)) return true;
    unpacking_ = file.id();
    return false;
}

bool FileFollower::work() {
    if (write_) {  // it refers to open files and their positions, so nothing may change
        finish_write();
        return !write_;
    }
    const int64_t turn_ms = parts_.clock.monotonic_ms();
    if (!scanned_ms_ || turn_ms - *scanned_ms_ >= FileTracker::SCAN_MS) {
        scanned_ms_ = turn_ms;
        tracker_.scan(parts_.sink.begin(model::DEFAULT_TENANT).oldest_ns() / MS_NS);
    }
    // A file that reuses the inode may wait for an older compressed file, which must not wait for it in turn.
    if (!tracker_.open_files().contains(unpacking_)) unpacking_ = {};
    tracker_.open_waiting();
    const int64_t now_ms = parts_.clock.now_ms();
    const FileTracker::OpenFiles& files = tracker_.open_files();
    LineBuilder lines = parts_.sink.begin(model::DEFAULT_TENANT);
    const RotationLinks links(files);
    uint64_t bytes = 0;
    auto at = files.lower_bound(next_);
    for (size_t left = files.size(); left > 0 && bytes < WRITE_BYTES_MAX; --left) {
        if (at == files.end()) at = files.begin();
        FollowedFile& file = *at->second;
        if (!links.is_successor(file) && take(file, links.successor_of(file), now_ms, lines))
            bytes += taken_.back().bytes;
        ++at;
    }
    next_ = at == files.end() ? FileId{} : at->first;
    // compressed files are read one at a time, so the next one may be waiting
    const bool has_unpacked = std::ranges::any_of(taken_, [](const Taken& one) { return one.file->is_compressed(); });
    if (!taken_.empty()) write(std::move(lines));
    return (bytes >= FollowedFile::PIECE_BYTES / 2 || has_unpacked || (bytes > 0 && tracker_.has_waiting())) &&
           !is_waiting_;
}

std::string FileFollower::complete_record(std::string_view tail, FollowedFile& successor, int64_t now_ms) {
    const Result<FollowedFile::Piece> head = successor.read(now_ms);
    tracker_.check(successor);
    if (!head.ok() || head->bytes.empty()) return {};
    const std::string both = std::string(tail) + head->bytes;
    RecordCutter cutter(both, successor.form(), head->end);
    if (std::string_view record; !cutter.next(record)) {
        successor.wait_for_more();
        return {};
    }
    if (cutter.position() > tail.size()) {
        const std::string_view used = std::string_view(head->bytes).substr(0, cutter.position() - tail.size());
        taken_.push_back({.file = &successor, .to = successor.position_after(used), .bytes = used.size()});
    }
    return both.substr(0, cutter.position());
}

std::string FileFollower::service_name(const FollowedFile& file) const {
    const std::string& path = file.path();
    if (file.service != service_of(path)) return file.service;
    if (std::string container = docker_container_of(path); !container.empty()) return container;
    const std::optional<PodLogPath> log = parse_pod_log_path(path);
    if (const auto pods = log && parts_.pods ? parts_.pods() : nullptr; log && pods)
        for (const auto& [uid, pod] : *pods)
            if (pod.name == log->pod && pod.name_space == log->name_space) return pod.workload;
    return file.service;
}

bool FileFollower::take(FollowedFile& file, FollowedFile* successor, int64_t now_ms, LineBuilder& to) {
    if (waits(file)) return false;
    Result<FollowedFile::Piece> piece = file.read(now_ms);
    tracker_.check(file);
    if (!piece.ok() || piece->bytes.empty()) return false;
    const std::string_view bytes = to.keep(std::move(piece->bytes));
    int64_t time_ns = 0;
    if (piece->is_old) time_ns = file.last_time_ns > 0 ? file.last_time_ns : file.changed_ms() * MS_NS;
    FileMapper mapper({.path = file.path(),
                       .host = parts_.host,
                       .service = service_name(file),
                       .time_ns = time_ns,
                       .written_ns = piece->is_old ? std::min(file.changed_ms() * MS_NS, to.now_ns()) : 0,
                       .is_syslog = is_syslog_file(file, bytes, clock_, to.now_ns()),
                       .is_history = piece->is_old && tracker_.has_history(file),
                       .labels = file.labels},
                      clock_, to);
    uint64_t lines = 0;
    const auto add = [&](std::string_view text) {
        ++lines;
        if (!mapper.add(text)) lines_too_old.add();
    };
    End end = piece->end;
    const bool is_finished =
        successor != nullptr && end != End::goes_on && file.position().offset + bytes.size() >= file.size();
    if (is_finished) end = bytes.ends_with('\n') ? End::resting : End::final;  // `resting` leaves a partial line
    size_t consumed = read_records(bytes, file.form(), end, to, add);
    if (consumed == 0 && is_finished) {
        const std::string_view record = to.keep(complete_record(bytes, *successor, now_ms));
        consumed = std::min(read_records(record, file.form(), End::final, to, add), bytes.size());
    }
    if (consumed == 0) {
        file.wait_for_more();
        return false;
    }
    taken_.push_back({&file, file.position_after(bytes.substr(0, consumed)), consumed, lines, mapper.last_time_ns()});
    return true;
}

void FileFollower::write(LineBuilder lines) {
    std::vector<SourcePositions::Position> moved = tracker_.unsaved();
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
        if (left > 0) tracker_.mark_saved();  // without lines there is no record
        report_refused_lines(*written, parts_.stats);
    } else {
        parts_.stats.refused(refusal_reason(written.error()), 1, written.error().message, taken_.front().file->path());
        parts_.positions.set(write_->moved);
    }
    write_.reset();
    for (const Taken& one : std::exchange(taken_, {})) {
        tracker_.advance(*one.file, one.to);
        if (one.last_time_ns > 0) one.file->last_time_ns = one.last_time_ns;
        const uint64_t stored = std::min(left, one.lines);
        left -= stored;
        parts_.stats.accepted(stored, one.bytes, one.file->path());
    }
}

}  // namespace belfry::ingest::files
