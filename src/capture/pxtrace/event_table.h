#pragma once

#include "query/pxl/source.h"

#include <atomic>
#include <deque>
#include <mutex>

namespace belfry::pxtrace {

/// The rows of one tracepoint, in memory. Past `bytes_max`, the oldest are evicted. Any thread.
class EventTable final : public pxl::TableSource {
  public:
    /// The relation has the column `time_`.
    EventTable(std::string name, table::Relation relation, size_t bytes_max);

    void append(std::span<const table::Cell> row);
    /// Scans of earlier times then get a warning.
    void set_last_drop(int64_t time_ns) { last_drop_ns_ = time_ns; }
    void close() { is_closed_ = true; }
    [[nodiscard]] uint64_t evicted_rows() const;

    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] std::string_view description() const override { return "The output of a tracepoint."; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& request,
                                        query::Context& context,
                                        const pxl::BatchConsumer& consume) const override;
    [[nodiscard]] std::optional<int64_t> complete_since_ns() const override;
    [[nodiscard]] Status check_open() const override;

  private:
    [[nodiscard]] table::Batch select(const table::Batch& batch,
                                      size_t from_row,
                                      const pxl::ScanRequest& request) const;

    const std::string name_;
    const table::Relation relation_;
    const size_t time_column_;
    const size_t bytes_max_;
    std::atomic<int64_t> last_drop_ns_{INT64_MIN};
    std::atomic<bool> is_closed_{false};

    mutable std::mutex mutex_;  // guards everything below
    table::BatchBuilder hot_;
    std::deque<table::Batch> sealed_;
    size_t sealed_bytes_ = 0;
    uint64_t evicted_rows_ = 0;  // also the number of the oldest row
    std::optional<int64_t> complete_since_ns_;
};

}  // namespace belfry::pxtrace
