#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "codec/log_lines_record.h"
#include "ingest/logs/line_builder.h"
#include "ingest/logs/recent_requests.h"
#include "ingest/logs/scrub.h"
#include "ingest/logs/stream_limit.h"
#include "ingest/record_writer.h"
#include "queue/queue.h"

#include <cstdint>
#include <memory>
#include <string_view>

namespace belfry::ingest {

/// Where receivers put lines. Any thread.
class LogSink {
  public:
    virtual ~LogSink() = default;
    /// Collects the lines of a request.
    [[nodiscard]] virtual LineBuilder begin(std::string_view tenant) const = 0;
    /// Returns when the lines are durable. An error means that nothing of them was taken: `try_again` and `unavailable` (503),
    /// `too_large` (413).
    [[nodiscard]] virtual Result<LineOutcome> write(LineBuilder lines) = 0;
    /// Input that is shown on the status page or quoted in an error must pass through this first.
    [[nodiscard]] virtual std::string redact(std::string_view text) const { return std::string(text); }
};

/// The lines of one request, ready for the log. Written again it is the same record, by which the log of a cluster knows it.
struct LineRecord {
    queue::Append record;  // none when no line was accepted
    std::shared_ptr<const model::LogLines> lines;
    LineOutcome outcome;
    std::optional<Hash128> request_key = {};  // by which a retry is recognized
};

/// The one way of lines into the log.
class LogWriter final : public LogSink {
  public:
    LogWriter(Clock& clock, queue::Queue& queue, const LogConfig& config, LineSecrets secrets = {})
        : clock_(clock),
          records_(queue),
          config_(config),
          secrets_(std::move(secrets)),
          streams_(config.streams_max, config.budget, config.is_budget_enforced),
          recent_(clock, queue) {}

    [[nodiscard]] LineBuilder begin(std::string_view tenant) const override;
    [[nodiscard]] Result<LineOutcome> write(LineBuilder lines) override {
        return write(TRY(prepare(std::move(lines))));
    }
    [[nodiscard]] std::string redact(std::string_view text) const override { return secrets_.redact(text); }

    /// The two steps of `write`, for senders that write until they know what became of their lines. `try_again` when the
    /// clock seems to be wrong.
    [[nodiscard]] Result<LineRecord> prepare(LineBuilder lines) const;
    [[nodiscard]] Result<LineOutcome> write(LineRecord record);

    /// Removes lines; they are gone once the store has applied the record at the offset that comes back.
    [[nodiscard]] Result<uint64_t> erase(std::string_view tenant, const codec::LogDeletion& deletion);

    [[nodiscard]] RecordWriter& records() { return records_; }
    /// Sources of today.
    [[nodiscard]] uint64_t streams() const { return streams_.used(); }
    [[nodiscard]] std::optional<CardinalityOffender> stream_offender() const {
        return streams_.offender(clock_.now_ms());
    }

  private:
    Clock& clock_;  // outlives this
    RecordWriter records_;
    const LogConfig config_;
    const LineSecrets secrets_;
    mutable StreamLimit streams_;
    mutable RecentRequests recent_;
};

}  // namespace belfry::ingest
