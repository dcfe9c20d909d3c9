#pragma once

#include "journal/log.h"

#include <deque>
#include <memory>
#include <mutex>

namespace belfry::tests {

/// A log in memory that does what `journal::Log` says and no more. The blocks live in a `Disk`, so that another MemoryLog
/// finds them as a restart does.
class MemoryLog final : public journal::Log {
  public:
    struct Disk {
        struct Block {
            uint64_t offset = 0;
            journal::PartitionId partition = 0;
            uint32_t record_count = 1;
            uint32_t flags = 0;
            uint32_t term = 0;
            int64_t time_ms = 0;
            std::shared_ptr<const std::string> body;
        };
        uint64_t part_bytes = 64 << 10;  // a part is ended when it holds more
        size_t partitions_max = SIZE_MAX;

        std::mutex mutex;  // guards what follows
        std::deque<Block> blocks;
        uint64_t first_index = 1;     // of `blocks`
        uint64_t high_watermark = 1;  // blocks behind it are there, and unseen
        std::vector<uint64_t> part_begins{1};
        std::vector<journal::PartitionState> table{{}};
        uint32_t term = 0;
        bool lose_next_commit = false;
        [[nodiscard]] uint64_t tail() const { return first_index + blocks.size(); }
    };
    /// All that is in `disk` counts as committed.
    explicit MemoryLog(std::shared_ptr<Disk> disk);

    Result<std::vector<journal::LogPosition>> append(std::span<const journal::LogEntry> entries) override;
    Status commit(uint64_t index) override;
    Status cut_from(uint64_t index) override;
    uint32_t term() const override;
    Result<journal::LogSlice> read(const journal::ReadFrom& from) const override;
    uint64_t tail() const override;
    uint64_t high_watermark() const override;
    Result<std::vector<journal::PartitionId>> open_partitions(std::span<const std::string> names) override;
    std::vector<journal::PartitionState> partitions() const override;
    std::vector<journal::LogPart> parts() const override;
    Status end_part() override;
    Status forget_below(uint64_t index) override;
    journal::LogSize size() const override;
    Result<journal::TrimPoint> trim_point(const journal::Trim& trim) const override;
    std::vector<uint64_t> live_bytes(std::span<const uint64_t> live_from) const override;
    /// It has no archives: space is freed only by `forget_below`.
    Result<journal::Reclaimed> reclaim(const journal::Reclaim&) override { return journal::Reclaimed::nothing; }
    Status tick() override { return {}; }
    std::optional<int64_t> next_tick_ms() const override { return std::nullopt; }
    bool failed() const override { return false; }
    Result<DiskSpace> space() const override { return DiskSpace{.total_bytes = 1 << 30, .free_bytes = 1 << 30}; }
    uint64_t block_bytes_max() const override { return 64 << 20; }
    const std::vector<journal::Quarantine>& damaged() const override { return damaged_; }

  private:
    void cut(uint64_t index);  // under the disk's mutex
    const std::shared_ptr<Disk> disk_;
    const std::vector<journal::Quarantine> damaged_;
};

}  // namespace belfry::tests
