#pragma once

#include "consumer/stage.h"
#include "kafka/broker.h"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::consumer {

/// Copies what happened to alarms from topic `transitions` into the log of users' topics, where it stays as long as their
/// records: programs read it as `belfry.transitions`. Each event is there once, also after a crash: the newest copy says
/// where it came from.
//
// A copy: u64 offset in topic `transitions` | u32 place in that record | tenant sized | key sized | value; none: it is null.
class AlarmTopicStage final : public Stage {
  public:
    static constexpr std::string_view TOPIC = "belfry.transitions";

    /// Shows the copies to clients of that broker.
    static void add_topic(kafka::Broker& broker);
    /// Makes the WAL keep the transitions that the leader has not copied yet, in case this node takes over.
    static void hold_uncopied(const kafka::Broker& broker, queue::Queue& wal);
    /// The broker outlives it. Copies are kept for `keep_ms`. In a cluster only the leader has such a stage; it waits until the
    /// broker leads, too.
    [[nodiscard]] static Result<std::unique_ptr<AlarmTopicStage>> open(kafka::Broker& broker, int64_t keep_ms);

    [[nodiscard]] std::string_view name() const override { return "alarm_topic"; }
    /// Users' topics never make metrics wait.
    [[nodiscard]] queue::ConsumerPolicy policy() const override { return queue::ConsumerPolicy::may_lag; }
    [[nodiscard]] uint64_t stored_offset() const override { return stored_; }
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    [[nodiscard]] Status end_of_batch() override;

  private:
    using Source = std::pair<uint64_t, uint32_t>;  // offset of a record, event in it

    AlarmTopicStage(kafka::Broker& broker, int64_t keep_ms) : broker_(broker), keep_ms_(keep_ms) {}
    /// Finds out what is copied already.
    [[nodiscard]] Status look();
    /// Of the newest copy.
    [[nodiscard]] Result<std::optional<Source>> find_newest() const;

    kafka::Broker& broker_;
    const int64_t keep_ms_;
    uint32_t topic_ = 0;     // in the broker's queue
    bool is_known_ = false;  // `newest_` is what the log has
    std::optional<Source> newest_;
    std::vector<queue::Ticket> tickets_;
    uint64_t next_ = 0;
    std::atomic<uint64_t> stored_{0};
};

}  // namespace belfry::consumer
