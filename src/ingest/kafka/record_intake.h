#pragma once

#include "http/message.h"
#include "ingest/record_times.h"
#include "kafka/feed_formats.h"
#include "kafka/kafka_config.h"

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::kafka {

/// Hands values of a topic's records to the way in of their format, as if they had been sent there. One thread.
class RecordIntake {
  public:
    /// Answers a request that has come in order.
    using Send = std::function<http::Response(http::Request)>;
    /// Both outlive this.
    RecordIntake(const belfry::kafka::TopicIntake& intake, const Send& send);

    /// Null and empty values are skipped. False: the batch is full. `time_ms`: for samples and log lines without a timestamp.
    bool add(std::optional<std::string_view> value, int64_t time_ms);
    /// All that was added. False: whoever takes them is busy; the same again later. What is refused is counted and logged.
    [[nodiscard]] bool send();
    /// After a failed `send`: all records are ahead of a clock that may be behind, and there is room for more. One
    /// with a valid timestamp would settle it.
    [[nodiscard]] bool needs_more_records() const { return is_ahead_of_clock_ && has_room(); }
    /// Begins anew.
    void clear();

  private:
    struct Body {
        std::string text;
        std::vector<RecordTime> records;
        bool takes_more = false;  // lines of further records may follow
        int64_t time_ms = 0;      // for samples without a timestamp; not positive: now
    };
    struct Sent {
        uint64_t rejected_records = 0;
        bool needs_retry = false;
        bool is_ahead_of_clock = false;  // the reason for the retry
    };
    [[nodiscard]] Sent send(const Body& records) const;
    /// Of a Monasca record that was rejected as invalid. The record still counts as rejected.
    [[nodiscard]] Sent send_valid_metrics(const Body& record) const;
    [[nodiscard]] bool has_room() const;

    const belfry::kafka::TopicIntake& intake_;
    const Send& send_;
    const belfry::kafka::FeedFormat& format_;
    std::vector<Body> bodies_;
    size_t empty_records_ = 0;
    size_t bytes_ = 0;
    bool is_ahead_of_clock_ = false;
};

}  // namespace belfry::ingest::kafka
