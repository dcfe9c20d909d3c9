#include "kafka/record_reader.h"

#include "base/log.h"
#include "kafka/stats.h"

namespace belfry::kafka {
namespace {

constexpr uint64_t READ_BYTES = 1ULL << 20;
constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // out of its compression

void report_unreadable(const queue::Record& batch, const Error& error) {
    static LogLimiter limiter;
    unreadable_batches.add();
    uint64_t suppressed = 0;
    if (limiter.allow(&suppressed))
        log_error("kafka", "skipped a batch whose records cannot be decoded",
                  {{"partition", batch.partition},
                   {"offset", batch.offset},
                   {"error", error.message},
                   {"suppressed", suppressed}});
}

}  // namespace

Result<uint64_t> read_records(const Partition& partition,
                              const ReadRecords& wanted,
                              const std::function<bool(const BatchRecord&)>& visit) {
    uint64_t at = std::max(wanted.from, partition.begin());
    const uint64_t end = std::min(wanted.to, wanted.only_committed ? partition.stable_end() : partition.end());
    while (at < end) {
        const std::optional<ReadBatches> found = TRY(partition.read_with_aborted(at, READ_BYTES));
        if (!found) {
            at = std::max(at, partition.begin());
            continue;
        }
        if (found->batches.empty()) return end;
        for (const queue::RecordPtr& batch : found->batches) {
            if (batch->offset >= end) return end;
            const BatchHeader header = read_batch_header(batch->payload);
            // Some clients leave the newest timestamp unset, and such batches were stored uncorrected.
            const bool is_earlier =
                header.newest_timestamp_ms < wanted.from_ms && header.newest_timestamp_ms >= header.base_timestamp_ms;
            const bool left_out =
                header.is_control() || is_earlier || (wanted.only_committed && found->is_aborted(*batch));
            if (!left_out) {
                bool stopped = false;
                const Status read = each_record(batch->payload, static_cast<int64_t>(batch->offset), BATCH_BYTES_MAX,
                                                [&](const BatchRecord& record) {
                                                    const auto offset = static_cast<uint64_t>(record.offset);
                                                    if (offset < at || record.timestamp_ms < wanted.from_ms)
                                                        return true;
                                                    if (offset >= end) return false;
                                                    stopped = !visit(record);
                                                    at = offset + 1;
                                                    return !stopped;
                                                });
                if (!read.ok()) report_unreadable(*batch, read.error());
                if (stopped) return at;
            }
            at = std::max(at, batch->next_offset());
        }
    }
    return at;
}

Result<FoundTime> find_time(const Partition& partition, int64_t time_ms, bool only_committed) {
    const uint64_t end = only_committed ? partition.stable_end() : partition.end();
    const uint64_t from = TRY(partition.seek_start(time_ms));
    FoundTime out{.offset = end, .time_ms = std::nullopt};
    TRY(read_records(partition, {.from = from, .to = end, .only_committed = only_committed, .from_ms = time_ms},
                     [&](const BatchRecord& record) {
                         out = {static_cast<uint64_t>(record.offset), record.timestamp_ms};
                         return false;
                     }));
    return out;
}

Result<FoundTime> find_max_time(const Partition& partition, bool only_committed) {
    const uint64_t end = only_committed ? partition.stable_end() : partition.end();
    FoundTime out{.offset = end, .time_ms = std::nullopt};
    const auto note = [&](const BatchRecord& record) {
        const auto offset = static_cast<uint64_t>(record.offset);
        if (record.timestamp_ms > out.time_ms || (record.timestamp_ms == out.time_ms && offset < out.offset))
            out = {offset, record.timestamp_ms};
        return true;
    };
    // The last records give a lower bound, which usually rules out most of the partition.
    uint64_t to = end;
    for (uint64_t count = 1; to > partition.begin() && !out.time_ms; count *= 2) {
        const uint64_t from = to - std::min(to, count);
        TRY(read_records(partition, {.from = from, .to = to, .only_committed = only_committed, .from_ms = 0}, note));
        to = from;
    }
    if (!out.time_ms) return out;
    const int64_t bound_ms = *out.time_ms;
    const uint64_t from = TRY(partition.seek_start(bound_ms));
    TRY(read_records(partition, {.from = from, .to = to, .only_committed = only_committed, .from_ms = bound_ms}, note));
    return out;
}

}  // namespace belfry::kafka
