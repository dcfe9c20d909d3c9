#include "ingest/containers/log_buffer.h"

#include "ingest/files/decode.h"
#include "ingest/files/map.h"
#include "ingest/files/stats.h"
#include "ingest/http_answer.h"
#include "ingest/logs/line_answer.h"

namespace belfry::ingest::containers {

bool LogBuffer::add(const std::string& source,
                    const Container& container,
                    std::string_view lines,
                    const LogCursor& cursor) {
    if (lines.empty()) return true;
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return stopping_ || bytes_ < BYTES_MAX; });
    if (stopping_) return false;
    if (!thread_.joinable()) thread_ = std::thread(&LogBuffer::run, this);
    Entry& entry = batch_[source];
    entry.name = container.name;
    entry.service = container.service.empty() ? container.name : container.service;
    entry.lines += lines;
    entry.cursor = cursor;
    bytes_ += lines.size();
    if (bytes_ == lines.size() || bytes_ >= BYTES_MAX) changed_.notify_all();
    return true;
}

void LogBuffer::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    changed_.notify_all();
    if (thread_.joinable()) thread_.join();
}

void LogBuffer::run() {
    while (true) {
        std::unique_lock lock(mutex_);
        changed_.wait(lock, [this] { return stopping_ || bytes_ > 0; });
        changed_.wait_for(lock, LINGER, [this] { return stopping_ || bytes_ >= BYTES_MAX; });
        if (stopping_) return;
        const Batch batch = std::exchange(batch_, {});
        const size_t bytes = std::exchange(bytes_, 0);
        lock.unlock();
        changed_.notify_all();
        commit(batch, bytes);
    }
}

Result<SourcePositions::Write> LogBuffer::prepare(const Batch& batch) {
    LineBuilder lines = parts_.sink.begin(model::DEFAULT_TENANT);
    std::vector<SourcePositions::Position> cursors;
    for (const auto& [source, entry] : batch) {
        files::FileMapper mapper({.host = parts_.host, .service = entry.service, .labels = {{"container", entry.name}}},
                                 clock_, lines);
        files::read_records(lines.keep(entry.lines), {}, files::End::final, lines, [&](std::string_view text) {
            if (!mapper.add(text)) files::lines_too_old.add();
        });
        cursors.emplace_back(source, entry.cursor.to_string());
    }
    return parts_.positions.begin(parts_.sink, std::move(lines), std::move(cursors));
}

bool LogBuffer::backs_off(const Error& error) {
    parts_.stats.fetch_failed(refusal_reason(error), error.message);
    std::unique_lock lock(mutex_);
    return !changed_.wait_for(lock, std::chrono::seconds(1), [this] { return stopping_; });
}

void LogBuffer::commit(const Batch& batch, size_t bytes) {
    Result<SourcePositions::Write> write = prepare(batch);
    for (; !write.ok(); write = prepare(batch))
        if (!backs_off(write.error())) return;
    Result<LineOutcome> outcome = parts_.positions.finish(parts_.sink, *write);
    for (; !outcome.ok() && may_pass(outcome.error().code); outcome = parts_.positions.finish(parts_.sink, *write))
        if (!backs_off(outcome.error())) return;
    if (outcome.ok()) return report_lines(*outcome, bytes, "", parts_.stats);
    for (const auto& [source, entry] : batch)
        parts_.stats.refused(refusal_reason(outcome.error()),
                             static_cast<uint64_t>(std::ranges::count(entry.lines, '\n')), outcome.error().message,
                             entry.name);
}

}  // namespace belfry::ingest::containers
