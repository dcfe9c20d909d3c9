#include "ingest/logs/source_positions.h"

#include "base/checksummed_file.h"
#include "base/json.h"
#include "base/log.h"
#include "base/number.h"
#include "codec/log_lines_record.h"

#include <random>

namespace belfry::ingest {
namespace {

constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::logs);
// The file is saved as the log grows, so that the log is hardly ever kept for it.
constexpr uint64_t KEEP_BYTES = 4ULL << 30;
constexpr int64_t KEEP_MS = 3'600'000;

std::string new_id() {
    std::random_device random;
    return fmt::format("{:08x}{:08x}", random(), random());
}

}  // namespace

Result<std::unique_ptr<SourcePositions>> SourcePositions::open(queue::Queue& queue,
                                                               FileSystem& files,
                                                               std::string path,
                                                               const SourceMarks* marks) {
    std::unique_ptr<SourcePositions> out(new SourcePositions(queue, files, std::move(path)));
    const uint64_t end = queue.end_offset(TOPIC);
    uint64_t offset = end;
    if (const Status loaded = out->load(offset); !loaded.ok() && loaded.error().code != Code::not_found)
        log_error("ingest", "read positions of log files and the journal were lost; reading them again",
                  {{"file", out->path_}, {"error", loaded.error().message}});
    out->is_replicated_ = marks != nullptr;
    if (marks != nullptr) out->move(marks->of(out->id_, offset));
    out->consumer_ = TRY(queue.add_consumer({.name = "log_sources",
                                             .topic = TOPIC,
                                             .policy = queue::ConsumerPolicy::may_lag,
                                             .position = std::min(offset, end),
                                             .keep_bytes = KEEP_BYTES,
                                             .keep_ms = KEEP_MS}));
    TRY(out->replay(end).context("load the read positions of log files and the journal"));
    if (out->id_.empty()) {
        out->id_ = new_id();
        out->changed_ = true;
    }
    TRY(out->save());  // marks that follow belong to it
    return out;
}

Status SourcePositions::load(uint64_t& offset) {
    const std::string text = TRY(read_checksummed_file(files_, path_, FILE_BYTES_MAX, TextFormat::json));
    const JsonView saved = TRY(JsonView::parse(text));
    const JsonView sources = saved.get("sources");
    const auto as_of = saved.get("offset").as_int();
    std::string id = saved.string_or("id", "");
    if (id.empty() || !as_of || *as_of < 0 || !sources.is_object())
        return make_error(Code::corrupt, "{} has an invalid format", path_);
    for (const std::string& source : sources.keys())
        positions_[source] = sources.string_or(source, "");
    id_ = std::move(id);
    offset = static_cast<uint64_t>(*as_of);
    return {};
}

Status SourcePositions::replay(uint64_t end) {
    while (consumer_->position() < end) {
        const uint64_t before = consumer_->position();
        for (const queue::RecordPtr& record : TRY(consumer_->poll(0)))
            if (const SourceMark mark = decode_mark(codec::mark_of_log_record(record->payload)); mark.id == id_)
                move(mark.moved);
        if (consumer_->position() == before) break;
    }
    consumer_->applied_up_to(end);
    return {};
}

void SourcePositions::move(const std::vector<Position>& moved) {
    for (const auto& [source, position] : moved) {
        if (position.empty())
            positions_.erase(source);
        else
            positions_[source] = position;
    }
    changed_ = changed_ || !moved.empty();
}

std::vector<SourcePositions::Position> SourcePositions::find(std::string_view prefix) const {
    const std::lock_guard lock(mutex_);
    std::vector<Position> out;
    for (auto at = positions_.lower_bound(prefix); at != positions_.end() && at->first.starts_with(prefix); ++at)
        out.emplace_back(*at);
    return out;
}

void SourcePositions::set(const std::vector<Position>& moved) {
    const std::lock_guard lock(mutex_);
    move(moved);
    is_urgent_ = is_urgent_ || !moved.empty();
}

void SourcePositions::set_lazily(const std::vector<Position>& moved) {
    const std::lock_guard lock(mutex_);
    move(moved);
}

Result<SourcePositions::Write> SourcePositions::begin(const LogWriter& sink,
                                                      LineBuilder lines,
                                                      std::vector<Position> moved) {
    lines.set_mark(encode_mark({.id = id_, .moved = moved}));
    Write out{.lines = TRY(sink.prepare(std::move(lines))), .moved = std::move(moved)};
    out.lines.record.durability = queue::Durability::lazy;  // lost lines take their mark with them, and are read again
    const std::lock_guard lock(mutex_);
    out.from = *writing_.insert(queue_.end_offset(TOPIC));
    return out;
}

Result<LineOutcome> SourcePositions::finish(LogWriter& sink, const Write& write) {
    Result<LineOutcome> written = sink.write(write.lines);
    if (!written.ok() && may_pass(written.error().code)) return written;
    const std::lock_guard lock(mutex_);
    writing_.erase(writing_.find(write.from));
    if (written.ok()) move(write.moved);
    is_urgent_ = is_urgent_ || (written.ok() && written->accepted == 0);  // there is no record, so no mark
    return written;
}

bool SourcePositions::can_postpone_save() const {
    const uint64_t wal_bytes = queue_.log_use().used_bytes;
    const std::lock_guard lock(mutex_);
    return changed_ && !is_urgent_ && !is_replicated_ && calls_ % CHECKPOINT_EVERY != 0 &&
           wal_bytes >= saved_wal_bytes_ && wal_bytes < saved_wal_bytes_ + CHECKPOINT_BYTES;
}

void SourcePositions::keep_up() {
    consumer_->applied_up_to(queue_.end_offset(TOPIC));
    if (++calls_ % SAVE_EVERY != 0 || can_postpone_save()) return;
    if (const Status saved = save(); !saved.ok())
        log_warn("ingest", "could not save the read positions of log files and the journal; retrying",
                 {{"error", saved.error().message}});
}

/// No record before it is under way.
uint64_t SourcePositions::settled_offset(uint64_t end) const {
    return writing_.empty() ? end : std::min(end, *writing_.begin());
}

Status SourcePositions::save() {
    const std::lock_guard one_at_a_time(save_mutex_);
    const uint64_t end = queue_.end_offset(TOPIC);
    const uint64_t wal_bytes = queue_.log_use().used_bytes;
    JsonWriter json;
    uint64_t offset = 0;
    bool changed = false;
    {
        const std::lock_guard lock(mutex_);
        offset = settled_offset(end);
        changed = std::exchange(changed_, false);
        is_urgent_ = false;
        saved_wal_bytes_ = wal_bytes;
        json.begin_object().field("id", id_).field("offset", offset).key("sources").begin_object();
        for (const auto& [source, position] : positions_)
            json.field(source, position);
        json.end_object().end_object();
    }
    // what others write moves no source: the file stays, and the log need not be kept for it
    if (changed) {
        Status written = queue_.sync();  // the positions must not be ahead of the durable lines
        if (written.ok()) written = write_checksummed_file(files_, path_, json.take(), TextFormat::json);
        if (!written.ok()) {
            const std::lock_guard lock(mutex_);
            changed_ = is_urgent_ = true;
            return written;
        }
    }
    consumer_->stored_up_to(offset);
    return {};
}

}  // namespace belfry::ingest
