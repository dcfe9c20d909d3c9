#pragma once

#include "base/clock.h"
#include "queue/queue.h"

#include <deque>
#include <map>
#include <mutex>

namespace belfry::forward {

/// Holds an agent's records until they are delivered. Beyond its size, the readers drop the oldest ones, because only they can
/// count the items. The spool drops records itself only if a reader is stuck at twice that size. For the uplink's thread, unless
/// noted.
class Spool {
  public:
    virtual ~Spool() = default;

    [[nodiscard]] virtual uint64_t begin_offset(queue::Topic topic) const = 0;
    [[nodiscard]] virtual uint64_t end_offset(queue::Topic topic) const = 0;
    /// The records below it exceed the spool's size.
    [[nodiscard]] virtual uint64_t overflow_offset(queue::Topic topic) const = 0;
    /// At least one record, unless none follows. Records that are gone are skipped.
    [[nodiscard]] virtual Result<std::vector<queue::RecordPtr>> read(queue::Topic topic,
                                                                     uint64_t offset,
                                                                     uint64_t limit_bytes) const = 0;
    [[nodiscard]] virtual Status add_reader(const std::string& name, queue::Topic topic, uint64_t offset) = 0;
    /// The reader has delivered all records below `offset`.
    virtual void advance(const std::string& name, uint64_t offset) = 0;
    /// Durable when it returns, as are all earlier records.
    [[nodiscard]] virtual Status save_checkpoint(std::string checkpoint) = 0;
    /// Empty if there is none.
    [[nodiscard]] virtual Result<std::string> load_checkpoint() const = 0;

    /// Woken by new records. Any thread.
    [[nodiscard]] queue::Watch& watch() { return watch_; }

  private:
    queue::Watch watch_;
};

/// The WAL as a spool. Checkpoints are records of its topic `uplink`. One describes only the records before it, so
/// retention needs no rule for it.
[[nodiscard]] Result<std::unique_ptr<Spool>> open_wal_spool(queue::Queue& wal, uint64_t bytes_max);

/// The spool of an agent without a data directory: samples only, for one reader. Any thread.
class MemorySpool final : public Spool {
  public:
    MemorySpool(const Clock& clock, uint64_t bytes_max) : clock_(clock), bytes_max_(bytes_max) {}

    void append(std::string payload);

    [[nodiscard]] uint64_t begin_offset(queue::Topic topic) const override;
    [[nodiscard]] uint64_t end_offset(queue::Topic topic) const override;
    [[nodiscard]] uint64_t overflow_offset(queue::Topic topic) const override;
    [[nodiscard]] Result<std::vector<queue::RecordPtr>> read(queue::Topic topic,
                                                             uint64_t offset,
                                                             uint64_t limit_bytes) const override;
    [[nodiscard]] Status add_reader(const std::string& /*name*/, queue::Topic /*topic*/, uint64_t /*offset*/) override {
        return {};
    }
    void advance(const std::string& name, uint64_t offset) override;
    [[nodiscard]] Status save_checkpoint(std::string /*checkpoint*/) override { return {}; }
    [[nodiscard]] Result<std::string> load_checkpoint() const override { return std::string(); }

  private:
    void drop_oldest();

    const Clock& clock_;  // outlives this
    const uint64_t bytes_max_;
    mutable std::mutex mutex_;  // guards what follows
    std::deque<queue::RecordPtr> records_;
    uint64_t begin_ = 0;
    uint64_t bytes_ = 0;
};

}  // namespace belfry::forward
