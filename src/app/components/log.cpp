#include "app/components/log.h"

#include "app/cluster/shared_log.h"
#include "base/log.h"
#include "journal/segment_log.h"
#include "store/shelf/manifest.h"

namespace belfry::app {
namespace {

constexpr int64_t CLUSTER_RETENTION_MS = 3'600'000;
constexpr int64_t BEHIND_MS = 2'000;  // a consumer this late is called behind; below it is in step

std::string title_of(std::string_view consumer) {
    std::string out(consumer);
    std::replace(out.begin(), out.end(), '_', ' ');
    return out;
}

std::string created_marker(const std::string& store_directory) {
    return store_directory + ".created";
}

}  // namespace

Status LogComponent::open() {
    queue::QueueConfig config = shared_.config.queue;
    std::unique_ptr<journal::Log> log;
    if (shared_.cluster != nullptr) {
        log = TRY(open_shared_log(shared_).context("open the write-ahead log"));
        // a node that was away for a moment finds what it missed, and needs no copy of the stores
        config.retention_ms = std::max(config.retention_ms, CLUSTER_RETENTION_MS);
    } else {
        journal::JournalConfig journal = shared_.config.journal;
        journal.directory = shared_.data.log();
        log = TRY(journal::SegmentLog::open(shared_.files, shared_.clock, std::move(journal))
                      .context("open the write-ahead log"));
    }
    queue_ = TRY(queue::Queue::open(std::move(log), shared_.clock, config).context("open the write-ahead log"));
    return {};
}

Status LogComponent::check_not_lost(queue::Topic topic, const std::string& file, std::string_view what) const {
    const uint64_t begin = queue_->begin_offset(static_cast<uint32_t>(topic));
    if (begin == 0 || shared_.files.exists(file)) return {};
    return make_error(Code::invalid,
                      "{} is missing, and with it {}: the WAL starts at record {} of {}. Put the file back, restore a "
                      "backup, or also move the WAL directory away to start without that data",
                      file, what, begin, to_string(topic));
}

Status LogComponent::check_marked_not_lost(const std::string& directory, std::string_view what) const {
    const std::string manifest = fmt::format("{}/{}", directory, store::Manifest::NAME);
    if (shared_.files.exists(manifest) || !shared_.files.exists(created_marker(directory))) return {};
    return make_error(Code::invalid,
                      "{} is missing, and with it {}. Mount its disk, put the file back, restore a backup, or delete "
                      "{} to start without that data",
                      manifest, what, created_marker(directory));
}

Status LogComponent::mark_created(queue::Topic topic, const std::string& directory, uint64_t stored_offset) const {
    if (shared_.files.exists(created_marker(directory))) return {};
    if (const uint64_t begin = queue_->begin_offset(static_cast<uint32_t>(topic)); stored_offset == 0 && begin > 0)
        log_warn("app", "starting with an empty store; the WAL no longer has its earlier records",
                 {{"store", directory}, {"first_record", begin}});
    return write_file_atomically(shared_.files, created_marker(directory), "");
}

Status LogComponent::listen() {
    queue_->start_retention();
    return {};
}

void LogComponent::add_status(api::StatusFacts& out) const {
    const queue::QueueStatus q = queue_->snapshot();
    out.log = {.oldest_waiting_ms = q.oldest_waiting_ms,
               .bytes = q.log_bytes,
               .appended_bytes_total = q.appended_bytes_total,
               .syncs_total = q.syncs_total,
               .sync_p50_ms = q.sync_p50_ms,
               .sync_p99_ms = q.sync_p99_ms};
    out.read_from_memory_total = q.read_from_ring_total;
    out.read_from_disk_total = q.read_from_log_total;
    for (const queue::ConsumerStatus& c : q.consumers) {
        out.consumers.push_back(
            {.id = c.name,
             .title = title_of(c.name),
             .topic = c.topic,
             .position = c.position,
             .end = c.end,
             .lag_ms = c.lag_ms,
             .state = c.lag_ms >= BEHIND_MS ? api::ConsumerState::behind : api::ConsumerState::in_step,
             .error = ""});
    }
    out.stores.push_back({.id = "log",
                          .title = "Write-ahead log",
                          .bytes = q.log_bytes,
                          .bytes_per_day = std::nullopt,
                          .kept = "until flushed",
                          .files = q.log_segments,
                          .series = 0,
                          .samples = 0,
                          .detail = fmt::format("{} of {} bytes written", q.log_used_bytes, q.log_bytes),
                          .damaged = q.quarantined.size()});
    out.disk.guard = q.disk_guard == queue::DiskGuard::full  ? api::DiskGuard::full
                     : q.disk_guard == queue::DiskGuard::low ? api::DiskGuard::low
                                                             : api::DiskGuard::ok;
    out.memory.parts.push_back({.title = "WAL: buffers", .bytes = q.ring_bytes + q.pending_bytes});
}

void LogComponent::stop() {
    leave_shared_log(shared_);
    queue_->housekeep_now();
    queue_->close();
}

}  // namespace belfry::app
