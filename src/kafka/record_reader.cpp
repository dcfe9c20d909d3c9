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
        const std::vector<queue::RecordPtr> batches = TRY(partition.read(at, READ_BYTES));
        if (batches.empty()) return end;
        for (const queue::RecordPtr& batch : batches) {
            if (batch->offset >= end) return end;
            const BatchHeader header = read_batch_header(batch->payload);
            bool left_out = header.is_control();
            if (wanted.only_committed && header.is_transactional())
                for (const AbortedRange& range : partition.aborted(batch->offset, batch->next_offset()))
                    left_out |= range.producer_id == header.producer_id;
            if (!left_out) {
                bool stopped = false;
                const Status read = each_record(batch->payload, static_cast<int64_t>(batch->offset), BATCH_BYTES_MAX,
                                                [&](const BatchRecord& record) {
                                                    const auto offset = static_cast<uint64_t>(record.offset);
                                                    if (offset < at) return true;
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

}  // namespace belfry::kafka
