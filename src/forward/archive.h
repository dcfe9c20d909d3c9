#pragma once

#include "base/clock.h"
#include "forward/destination_config.h"
#include "forward/outgoing.h"
#include "forward/sender.h"

#include <cstdint>
#include <memory>
#include <string>

namespace belfry::forward {

// An archive is a destination in an S3-compatible bucket. Each request becomes one object of JSON lines (span_line.h),
// compressed with gzip:
//
//   PREFIX/spans/2026/12/28/03/20261228T034746Z-00000000000000000042-0000-9f86d081884c7d65.jsonl.gz
//
// The time, in UTC, and the offset are those of the WAL record that holds the first line. Then follow the number of earlier objects
// that start in that record, and a hash of the content. So a retry overwrites its own object, and no write, however late
// it arrives, replaces different lines.

/// Names the requests of another builder as objects.
class ArchiveBuilder final : public Outgoing {
  public:
    explicit ArchiveBuilder(std::unique_ptr<Outgoing> lines) : lines_(std::move(lines)) {}

    [[nodiscard]] queue::Topic topic() const override { return lines_->topic(); }
    [[nodiscard]] bool add(const queue::Record& record, const Emit& emit) override;
    [[nodiscard]] bool flush(const Emit& emit) override;
    [[nodiscard]] bool empty() const override { return lines_->empty(); }
    void take_left_out(const LeftOut& tell) override { lines_->take_left_out(tell); }
    /// The object's key below the prefix.
    [[nodiscard]] std::string_view idempotency_key() const override { return key_; }

  private:
    struct Origin {
        int64_t time_ms = 0;
        uint64_t offset = 0;
        uint64_t index = 0;  // among the objects that start in this record
    };
    void name_object(std::string_view content);

    const std::unique_ptr<Outgoing> lines_;
    Origin origin_;  // of the first line that waits
    std::string key_;
};

/// Uploads each request once, under its idempotency key; the sender retries.
[[nodiscard]] Post archive_post(const DestinationConfig& config, Clock& clock, int cancel_fd);

}  // namespace belfry::forward
