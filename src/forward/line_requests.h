#pragma once

#include "codec/log_lines_record.h"
#include "forward/destination_config.h"
#include "forward/outgoing.h"

#include <cstdint>
#include <string>

namespace belfry::forward {

/// Makes Loki's PushRequest messages (ingest/loki/decode.h) or lines of JSON (span_line.h) of topic `logs`.
/// Deletions stay here.
class LineRequestBuilder final : public Outgoing {
  public:
    /// A request ends with the line that reaches this.
    static constexpr size_t MESSAGE_BYTES_MAX = 4 << 20;

    explicit LineRequestBuilder(const DestinationConfig& config) : config_(config) {}

    [[nodiscard]] queue::Topic topic() const override { return queue::Topic::logs; }
    [[nodiscard]] bool add(const queue::Record& record, const Emit& emit) override;
    [[nodiscard]] bool flush(const Emit& emit) override;
    [[nodiscard]] bool empty() const override { return message_.empty(); }
    void take_left_out(const LeftOut& tell) override;
    /// The WAL offset and append time of the first line's record, and the line's index in it.
    [[nodiscard]] std::string_view idempotency_key() const override { return idempotency_key_; }

  private:
    [[nodiscard]] bool add_as_json(const model::LogLines& lines, const Emit& emit);

    const DestinationConfig& config_;  // outlives this
    std::string message_;
    std::string idempotency_key_;
    uint64_t lines_ = 0;
    uint64_t damaged_ = 0;
};

}  // namespace belfry::forward
