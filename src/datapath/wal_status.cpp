#include "datapath/wal_status.h"

#include "base/disk_reserve.h"

namespace belfry::datapath {
namespace {

constexpr int64_t BEHIND_MS = 2'000;  // the lag from which a consumer is shown as behind
constexpr int64_t STALL_MS = 20'000;

std::string title_of(std::string_view consumer) {
    std::string out(consumer);
    std::replace(out.begin(), out.end(), '_', ' ');
    return out;
}

}  // namespace

bool is_stalled(const queue::QueueStatus& journal) {
    return journal.oldest_waiting_ms >= STALL_MS;
}

void add_write_problems(const queue::QueueStatus& journal, std::string_view title, api::StatusFacts& out) {
    const bool lacks_space = reports_no_space(journal.write_error);
    // The log's title as the subject means that alarm transitions cannot be written either.
    const std::string subject(lacks_space && journal.reserve_left_bytes > 0 ? "ingestion" : title);
    if (!journal.write_error.empty())
        out.problems.push_back({true, fmt::format("Writes to the {} are failing: {}.", title, journal.write_error),
                                lacks_space ? model::HealthCheck::disk : model::HealthCheck::storage, subject});
    if (!is_stalled(journal)) return;
    out.problems.push_back({true,
                            fmt::format("The disk has stalled: a write to the {} has been waiting for {} s.", title,
                                        journal.oldest_waiting_ms / 1000),
                            model::HealthCheck::storage, std::string(title)});
}

void add_wal_status(const queue::Queue& wal, api::StatusFacts& out) {
    const queue::QueueStatus q = wal.snapshot();
    add_write_problems(q, "write-ahead log", out);
    if (q.rejects_metadata)
        out.problems.push_back({true, "The disk reserve is used up, so alarms cannot change their state.",
                                model::HealthCheck::disk, "write-ahead log"});
    else if (q.rejects_monitoring)
        out.problems.push_back({true,
                                "Host metrics have used up their share of the disk reserve "
                                "(queue.disk_preallocate_bytes), so host alarms cannot fire.",
                                model::HealthCheck::disk, "reserve"});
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
    // A quota or a lack of inodes rejects writes although the disk has free space.
    const bool is_full = q.disk_guard == queue::DiskGuard::full || reports_no_space(q.write_error);
    out.disk.guard = is_full                                 ? api::DiskGuard::full
                     : q.disk_guard == queue::DiskGuard::low ? api::DiskGuard::low
                                                             : api::DiskGuard::ok;
    out.memory.parts.push_back({.title = "WAL: buffers", .bytes = q.ring_bytes + q.pending_bytes});
}

}  // namespace belfry::datapath
