#pragma once

#include "base/clock.h"
#include "kafka/kafka_config.h"
#include "kafka/own_topic.h"
#include "kafka/partition.h"
#include "kafka/state.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kafka {

struct Topic {
    TopicInfo info;
    std::vector<std::shared_ptr<Partition>> partitions;
    bool is_own = false;  // Belfry's: read only

    /// Null when there is none of that number.
    [[nodiscard]] Partition* partition(int32_t number) const {
        return number < 0 || static_cast<size_t>(number) >= partitions.size()
                   ? nullptr
                   : partitions[static_cast<size_t>(number)].get();
    }
};
using TopicPtr = std::shared_ptr<const Topic>;

/// Topics of users, their records, and how far groups have read. All of it is in one queue. Any thread. In a cluster each
/// node has a broker, and the one that leads the queue's log takes what is written.
class Broker {
  public:
    /// Has the leading node's broker `change_for_other`, and gives its answer.
    using AskLeader = std::function<Result<std::string>(const std::string& change)>;
    /// The queue outlives it, and has no topics of Belfry's own. With `ask_leader` it follows until `lead` is called, else it
    /// leads.
    [[nodiscard]] static Result<std::unique_ptr<Broker>> open(queue::Queue& queue,
                                                              Clock& clock,
                                                              const KafkaConfig& config,
                                                              AskLeader ask_leader = nullptr);
    /// Saves what makes the next start short.
    ~Broker();
    Broker(const Broker&) = delete;
    Broker& operator=(const Broker&) = delete;

    /// The queue has all that earlier leaders wrote. From now on this broker writes, in this epoch of the queue only.
    [[nodiscard]] Status lead(uint64_t epoch);
    /// It does not any more, and takes back what did not last. After an error `take_news` does the rest.
    [[nodiscard]] Status follow();
    /// While it follows: takes in what the leader wrote.
    [[nodiscard]] Status take_news();
    [[nodiscard]] bool leads() const { return leads_; }
    /// What the broker of another node was asked for by its clients: a topic or its settings, positions of a group, or a
    /// producer's number, which is the answer.
    [[nodiscard]] Result<std::string> change_for_other(std::string_view change);

    /// A topic of Belfry's own, which every tenant has from then on. A user's of the same name hides it.
    void add_own_topic(OwnTopic topic);
    /// Makes their queues keep what consumer groups and `kafka.send` have not read yet, in case this node becomes the leader.
    void hold_own_topics() const;
    [[nodiscard]] TopicPtr find(std::string_view tenant, std::string_view name) const;
    [[nodiscard]] std::vector<TopicPtr> topics(std::string_view tenant) const;
    /// Of all tenants, but for Belfry's own.
    [[nodiscard]] std::vector<TopicPtr> all_topics() const;
    /// It was there, and never comes back. False also of one that this node has not heard of yet.
    [[nodiscard]] bool was_removed(uint32_t topic) const;
    [[nodiscard]] std::shared_ptr<CompactedPlace> compacted_place(PartitionKey key);
    /// Its topic was removed.
    void forget_compacted(PartitionKey key);
    /// Its id is given here. `conflict`: there is one of that name; `invalid`: no name, number or setting of a topic.
    [[nodiscard]] Result<TopicPtr> make_topic(TopicInfo wanted);
    /// Creates it with the defaults if it does not exist. Of concurrent callers, all get the topic.
    [[nodiscard]] Result<TopicPtr> find_or_make(std::string_view tenant, std::string_view name);
    /// More partitions, other settings.
    [[nodiscard]] Status change_topic(TopicInfo wanted);
    [[nodiscard]] Status remove_topic(std::string_view tenant, std::string_view name);
    /// Records before `offset` are gone.
    [[nodiscard]] Status delete_records(const Topic& topic, uint32_t partition, uint64_t offset);
    /// Replaces the set of tenants whose producers are rejected, also in partitions that are created later.
    void reject_tenants(std::set<std::string> tenants);

    using Offsets = std::map<PartitionKey, SavedOffset>;
    [[nodiscard]] Status save_offsets(const GroupKey& group, const Offsets& offsets);
    [[nodiscard]] Offsets offsets_of(const GroupKey& group) const;
    [[nodiscard]] std::vector<std::string> groups_with_offsets(std::string_view tenant) const;
    [[nodiscard]] Status forget_group(const GroupKey& group);

    /// New consumer groups and transactional IDs are rejected, because the existing ones have reached the size limit.
    [[nodiscard]] bool is_state_full() const;

    [[nodiscard]] Result<int64_t> new_producer_id();
    /// Null when its topic is gone.
    [[nodiscard]] std::shared_ptr<Partition> partition(PartitionKey key) const;

    [[nodiscard]] std::map<TransactionKey, TransactionInfo> transactions() const;
    [[nodiscard]] std::optional<TransactionInfo> transaction(const TransactionKey& key) const;
    using Markers = std::map<PartitionKey, MarkerCopies>;
    /// The positions of groups count from the same moment. `markers`: those written for it since the last call.
    [[nodiscard]] Status save_transaction(const TransactionKey& key,
                                          const TransactionInfo& info,
                                          const std::map<GroupKey, Offsets>& offsets = {},
                                          Markers markers = {});
    [[nodiscard]] Status forget_transaction(const TransactionKey& key);

    /// Expires producer state. On every node, at each checkpoint and about once a minute.
    void forget_older() const;
    /// Periodic work, about once a second.
    void tick();
    [[nodiscard]] queue::Queue& queue() { return queue_; }
    [[nodiscard]] const KafkaConfig& config() const { return config_; }
    [[nodiscard]] Clock& clock() { return clock_; }

  private:
    using Topics = std::map<std::pair<std::string, std::string>, TopicPtr, std::less<>>;  // by tenant and name
    static std::pair<std::string, std::string> key_of(const TopicInfo& topic) { return {topic.tenant, topic.name}; }
    static std::string queue_name(const TopicInfo& topic) { return fmt::format("{}@{}", topic.name, topic.id); }

    Broker(queue::Queue& queue, Clock& clock, KafkaConfig config, AskLeader ask_leader)
        : queue_(queue), clock_(clock), config_(std::move(config)), ask_leader_(std::move(ask_leader)) {}
    // These four with topics_mutex_.
    [[nodiscard]] Result<bool> read_changes();
    [[nodiscard]] Status open_topics(bool all);
    [[nodiscard]] Status take_changes();
    [[nodiscard]] Status catch_up();
    [[nodiscard]] Result<TopicPtr> open_topic(const TopicInfo& info, const Topic* before);
    /// `compacted_place` under the lock.
    [[nodiscard]] std::shared_ptr<CompactedPlace> place_of(PartitionKey key);
    /// Tells the queue the partitions of `rejected_tenants_`. Under the lock, together with each change of `topics_`.
    void apply_rejections();
    /// Null when none has that name. Under the lock.
    [[nodiscard]] TopicPtr find_own(std::string_view tenant, std::string_view name) const;
    [[nodiscard]] Result<TopicPtr> make_at_leader(TopicInfo wanted);
    /// Only its settings.
    [[nodiscard]] Status change_at_leader(const TopicInfo& known, TopicInfo wanted);
    /// Waits a moment for the leader's changes, until `is_here`. False: they have not replicated to this node yet.
    [[nodiscard]] Result<bool> await_replication(const std::function<bool()>& is_here);
    /// Returns when it is durable. `exhausted`: groups and transactions take too much room for one more.
    [[nodiscard]] Status write(const Change& change);
    struct Tickets {
        queue::Ticket original;  // decides whether the record takes effect
        queue::Ticket last;      // of its copy, if it has one
    };
    /// Into the topic of changes. Under the lock. A record that changes topics is always admitted as `cleanup`.
    [[nodiscard]] Result<Tickets> append(std::string record, queue::Admission admission = queue::Admission::metadata);
    /// `written`: a recent value of `written_bytes_`. Under the lock.
    [[nodiscard]] bool needs_checkpoint(uint64_t written) const;
    /// Writes a checkpoint, if one is needed.
    [[nodiscard]] Status save_all();
    /// What the partitions know, in records of their own: of many producers it is much.
    [[nodiscard]] Status save_partitions();
    /// All topics together, if this one has `more` partitions. Under the lock.
    [[nodiscard]] Status check_partitions(uint64_t more) const;

    // broker_retention.cpp, on the thread of `tick`
    struct NewBegin {
        TopicPtr topic;
        uint32_t partition = 0;
        uint64_t offset = 0;
    };
    [[nodiscard]] Status apply_retention();
    [[nodiscard]] Status evict();
    [[nodiscard]] Status move_begins(const std::vector<NewBegin>& moved);
    void report_producer_limit();

    // broker_slots.cpp, with topics_mutex_
    /// Finds room in the log for the partitions of `wanted` that `before` does not have, and sets `wanted.reused`.
    [[nodiscard]] Status assign_slots(TopicInfo& wanted, const Topic* before);
    /// By partition number. It declares those that the log does not have yet.
    [[nodiscard]] Result<std::vector<LogSlot>> open_slots(const TopicInfo& info);
    /// The partitions of the log that belonged to deleted topics and have not been reused.
    [[nodiscard]] std::vector<LogSlot> free_slots() const;
    /// Frees the space of topics that were deleted before this broker opened them.
    void release_free_slots();

    queue::Queue& queue_;
    Clock& clock_;  // outlives this
    const KafkaConfig config_;
    std::atomic<uint64_t> written_bytes_{0};  // of batches, since the state that the start found
    const AskLeader ask_leader_;              // null: this node is alone
    std::atomic<bool> leads_{false};
    queue::ProducerLimit reported_limit_ = queue::ProducerLimit::none;  // this and the next: of `tick`
    std::set<uint32_t> evicted_topics_;                                 // each is logged once
    std::mutex topics_mutex_;                  // one change of topics at a time; guards the next three
    std::pair<uint32_t, size_t> released_at_;  // the next topic ID and the topic count at `release_free_slots`
    std::optional<uint32_t> changes_topic_;    // once the log has it
    std::unique_ptr<queue::Consumer> place_;   // keeps what was written since `state_` was written whole
    mutable std::mutex mutex_;                 // guards what follows, and the order of changes in the log
    State state_;
    Topics topics_;
    std::set<std::string> rejected_tenants_;
    std::map<PartitionKey, std::shared_ptr<CompactedPlace>> compacted_;
    std::vector<OwnTopic> own_;
    mutable Topics own_topics_;      // as they were asked for
    uint64_t epoch_ = 0;             // of the queue, in which this broker writes
    uint64_t changes_end_ = 0;       // `state_` has all before; while another node leads
    uint64_t whole_at_ = 0;          // from there on the log has all of it
    uint64_t whole_bytes_ = 0;       // that it took then, without what partitions know
    bool topics_moved_ = true;       // `topics_` is not yet as `state_` has them
    bool topics_doubtful_ = false;   // what the partitions know may have been lost
    int64_t producer_ids_left_ = 0;  // of those that were reserved
    uint64_t unsaved_bytes_ = 0;     // of changes
    uint64_t saved_at_bytes_ = 0;    // of `written_bytes_`
    bool save_now_ = false;          // a change was not written, or another node led before
};

}  // namespace belfry::kafka
