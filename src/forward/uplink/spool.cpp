#include "forward/uplink/spool.h"

#include <algorithm>

namespace belfry::forward {
namespace {

uint64_t hard_limit_of(uint64_t bytes_max) {
    constexpr uint64_t SLACK_BYTES_MIN = 64 << 20;  // what arrives while the uplink waits for a response
    return bytes_max + std::max(bytes_max, SLACK_BYTES_MIN);
}

uint64_t memory_of(const queue::Record& record) {
    return record.payload.size() + sizeof(queue::Record);
}

class WalSpool final : public Spool {
  public:
    WalSpool(queue::Queue& wal, uint32_t checkpoints, uint64_t bytes_max)
        : wal_(wal), checkpoints_(checkpoints), bytes_max_(bytes_max) {
        wal.use_as_spool(bytes_max);
        wal.keep_topic(checkpoints, 0);
        for (const queue::Topic topic : {queue::Topic::metrics, queue::Topic::spans, queue::Topic::logs})
            watch().add(wal, static_cast<uint32_t>(topic), 0);
    }

    uint64_t begin_offset(queue::Topic topic) const override { return wal_.begin_offset(static_cast<uint32_t>(topic)); }
    uint64_t end_offset(queue::Topic topic) const override { return wal_.end_offset(static_cast<uint32_t>(topic)); }
    uint64_t overflow_offset(queue::Topic topic) const override {
        return wal_.overflow_offset(static_cast<uint32_t>(topic));
    }

    Result<std::vector<queue::RecordPtr>> read(queue::Topic topic,
                                               uint64_t offset,
                                               uint64_t limit_bytes) const override {
        return wal_.read_unsynced(static_cast<uint32_t>(topic), 0, offset, limit_bytes);
    }

    Status add_reader(const std::string& name, queue::Topic topic, uint64_t offset) override {
        constexpr int64_t FOREVER_MS = INT64_MAX / 2;
        readers_[name].consumer = TRY(wal_.add_consumer({.name = name,
                                                         .topic = static_cast<uint32_t>(topic),
                                                         .policy = queue::ConsumerPolicy::may_lag,
                                                         .position = offset,
                                                         .keep_bytes = hard_limit_of(bytes_max_),
                                                         .keep_ms = FOREVER_MS}));
        return {};
    }

    void advance(const std::string& name, uint64_t offset) override {
        Reader& reader = readers_.at(name);
        reader.offset = offset;
        reader.consumer->applied_up_to(offset);
    }

    Status save_checkpoint(std::string checkpoint) override {
        queue::Append record;
        record.topic = checkpoints_;
        record.payload = std::move(checkpoint);
        record.admission = queue::Admission::cleanup;
        const Result<queue::Ticket> ticket = wal_.append(std::move(record));
        const Result<uint64_t> written = ticket.ok() ? ticket->wait() : Result<uint64_t>(ticket.error());
        // Not earlier, because a restart rebuilds the checkpoint's requests. Also after an error, to free a full disk.
        for (const auto& [name, reader] : readers_)
            reader.consumer->stored_up_to(reader.offset);
        return written.ok() ? Status() : Status(written.error());
    }

    Result<std::string> load_checkpoint() const override {
        // A corrupt block reads as no record, and an earlier checkpoint only causes some resending.
        for (uint64_t end = wal_.end_offset(checkpoints_); end > wal_.begin_offset(checkpoints_); --end) {
            const std::vector<queue::RecordPtr> last = TRY(wal_.read(checkpoints_, 0, end - 1, 1));
            if (!last.empty()) return std::string(last.back()->payload);
        }
        return std::string();
    }

  private:
    struct Reader {
        std::unique_ptr<queue::Consumer> consumer;
        uint64_t offset = 0;
    };
    queue::Queue& wal_;  // outlives this
    const uint32_t checkpoints_;
    const uint64_t bytes_max_;
    std::map<std::string, Reader> readers_;
};

}  // namespace

Result<std::unique_ptr<Spool>> open_wal_spool(queue::Queue& wal, uint64_t bytes_max) {
    const uint32_t checkpoints = TRY(wal.open_topic("uplink"));
    return std::unique_ptr<Spool>(std::make_unique<WalSpool>(wal, checkpoints, bytes_max));
}

void MemorySpool::append(std::string payload) {
    const auto record = std::make_shared<queue::Record>();
    record->time_ms = clock_.now_ms();
    record->payload_storage = std::move(payload);
    record->payload_storage.shrink_to_fit();
    record->payload = record->payload_storage;
    {
        const std::lock_guard lock(mutex_);
        record->offset = begin_ + records_.size();
        records_.push_back(record);
        bytes_ += memory_of(*record);
        while (bytes_ > hard_limit_of(bytes_max_) && records_.size() > 1)
            drop_oldest();
    }
    watch().wake();
}

void MemorySpool::drop_oldest() {
    bytes_ -= memory_of(*records_.front());
    records_.pop_front();
    ++begin_;
}

uint64_t MemorySpool::begin_offset(queue::Topic topic) const {
    const std::lock_guard lock(mutex_);
    return topic == queue::Topic::metrics ? begin_ : 0;
}

uint64_t MemorySpool::end_offset(queue::Topic topic) const {
    const std::lock_guard lock(mutex_);
    return topic == queue::Topic::metrics ? begin_ + records_.size() : 0;
}

uint64_t MemorySpool::overflow_offset(queue::Topic topic) const {
    if (topic != queue::Topic::metrics) return 0;
    const std::lock_guard lock(mutex_);
    size_t count = 0;
    for (uint64_t bytes = bytes_; bytes > bytes_max_ && count + 1 < records_.size(); ++count)
        bytes -= memory_of(*records_[count]);
    return begin_ + count;
}

Result<std::vector<queue::RecordPtr>> MemorySpool::read(queue::Topic /*topic*/,
                                                        uint64_t offset,
                                                        uint64_t limit_bytes) const {
    const std::lock_guard lock(mutex_);
    std::vector<queue::RecordPtr> out;
    for (uint64_t i = offset - std::min(offset, begin_), bytes = 0; i < records_.size() && bytes < limit_bytes; ++i)
        bytes += out.emplace_back(records_[i])->payload.size();
    return out;
}

void MemorySpool::advance(const std::string& /*name*/, uint64_t offset) {
    const std::lock_guard lock(mutex_);
    while (begin_ < offset)
        drop_oldest();
}

}  // namespace belfry::forward
