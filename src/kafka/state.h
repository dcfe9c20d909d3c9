#pragma once

#include "base/result.h"

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::kafka {

/// A partition of the log that a deleted topic has left, now holding a partition of another topic.
struct ReusedSlot {
    uint32_t id = 0;    // in the log
    uint64_t base = 0;  // the log's offset that is offset 0 of the new partition
    friend bool operator==(const ReusedSlot&, const ReusedSlot&) = default;
};

struct TopicInfo {
    uint32_t id = 0;  // never used again
    std::string tenant;
    std::string name;
    uint32_t partitions = 1;
    std::map<std::string, std::string, std::less<>> settings;  // those that differ from the defaults, by Kafka's names
    std::vector<ReusedSlot> reused;                            // of its last partitions; the broker assigns them
    friend bool operator==(const TopicInfo&, const TopicInfo&) = default;

    /// Of each key only the newest record is kept.
    [[nodiscard]] bool is_compacted() const {
        const auto at = settings.find("cleanup.policy");
        return at != settings.end() && at->second.find("compact") != std::string::npos;
    }
};

struct PartitionKey {
    uint32_t topic = 0;
    uint32_t number = 0;
    friend auto operator<=>(const PartitionKey&, const PartitionKey&) = default;
};

/// How far a group has read.
struct SavedOffset {
    int64_t offset = -1;  // -1: forgotten
    int32_t leader_epoch = -1;
    std::string metadata;  // the client's own
    int64_t time_ms = 0;
};
struct GroupKey {
    std::string tenant;
    std::string group;
    friend auto operator<=>(const GroupKey&, const GroupKey&) = default;
};

/// The latest batches of a producer that numbers them, so that one that comes twice is stored once.
struct ProducerBatch {
    int32_t first = 0;  // sequence numbers
    int32_t last = 0;
    uint64_t offset = 0;
};
struct ProducerState {
    int16_t epoch = 0;
    int64_t time_ms = 0;  // of the latest batch
    std::vector<ProducerBatch> batches;
};
/// Records of a transaction that was cancelled: readers pass over them.
struct AbortedRange {
    int64_t producer_id = 0;
    uint64_t first = 0;
    uint64_t last = 0;  // where it was cancelled
};
/// What a transaction marker says, kept in the broker's state in case the marker becomes corrupt.
struct MarkerCopy {
    int64_t producer_id = 0;
    int16_t epoch = 0;
    bool committed = false;
};
using MarkerCopies = std::map<uint64_t, MarkerCopy>;  // by the marker's offset
/// What is known of a partition's records without reading them.
struct PartitionState {
    uint64_t begin = 0;    // records before it were deleted
    uint64_t read_to = 0;  // batches from here on are not counted in yet
    std::map<int64_t, ProducerState> producers;
    std::map<int64_t, uint64_t> open;  // transactions by producer: where their records begin
    std::vector<AbortedRange> aborted;
};

/// A producer that writes in transactions, and the one that is open.
struct TransactionKey {
    std::string tenant;
    std::string id;  // transactional.id
    friend auto operator<=>(const TransactionKey&, const TransactionKey&) = default;
};
struct TransactionInfo {
    enum class Stage : uint8_t {
        idle,
        open,
        committing,  // decided: the ends are being written
        aborting,
    };
    int64_t producer_id = -1;
    int16_t epoch = 0;
    int64_t timeout_ms = 0;
    int64_t changed_ms = 0;
    int64_t started_ms = 0;  // its timeout counts from then
    Stage stage = Stage::idle;
    Stage ended_by = Stage::idle;  // the last one: committing or aborting
    std::set<PartitionKey> partitions;
    std::map<GroupKey, std::map<PartitionKey, SavedOffset>> offsets;  // saved when it is committed
    std::set<PartitionKey> ending;  // of `partitions`: decided already, before the others
    bool ending_committed = false;
    bool renews = false;    // what is decided ends the producer's epoch, too: it goes on in the next one
    int64_t ended_id = -1;  // whose request began this epoch: when it comes again it is answered alike
    int16_t ended_epoch = -1;
    // For retried requests.
    std::map<PartitionKey, bool> ended_partitions;  // that ended before the rest; true: committed
    uint64_t committed_epochs = 0;                  // bit i: a commit ended the epoch i + 1 before this one
    uint64_t aborted_epochs = 0;                    // the same for an abort
};

/// One change of `State`, or all of it.
struct Change {
    std::optional<TopicInfo> topic;      // new or other than before
    std::optional<uint32_t> topic_gone;  // its id
    std::vector<std::pair<GroupKey, std::pair<PartitionKey, SavedOffset>>> offsets;
    std::optional<GroupKey> group_gone;
    std::optional<int64_t> next_producer_id;
    std::optional<std::pair<PartitionKey, uint64_t>> begin;
    std::optional<std::pair<TransactionKey, TransactionInfo>> transaction;
    std::optional<TransactionKey> transaction_gone;
    std::map<PartitionKey, MarkerCopies> markers;  // `State::apply` ignores them
};

/// What a broker remembers beside the records.
struct State {
    uint32_t next_topic_id = 1;
    int64_t next_producer_id = 1;
    std::map<uint32_t, TopicInfo> topics;
    std::map<GroupKey, std::map<PartitionKey, SavedOffset>> offsets;
    std::map<PartitionKey, PartitionState> partitions;
    std::map<TransactionKey, TransactionInfo> transactions;
    std::map<PartitionKey, MarkerCopies> markers;  // from `apply_record`, until the partitions have caught up

    void apply(const Change& change);
    /// Does it take more room afterwards, for positions or producers of transactions?
    [[nodiscard]] bool grows_by(const Change& change) const;
};

// Records of the broker's own topic, as Protocol Buffers; the fields stand in state_record.cpp.

[[nodiscard]] std::string encode(const Change& change);
/// Appends what is known of a partition to a record that has nothing else.
void append_partition(std::string& record, PartitionKey key, const PartitionState& partition);
/// All of the state, but for what is known of partitions: that stands in records from the offset `from` on. What was written
/// before that is not needed any more.
[[nodiscard]] std::string encode(const State& state, uint64_t from);
/// Applies such a record.
[[nodiscard]] Status apply_record(std::string_view record, State& state);
/// When the record at `offset` holds all of the state: where those begin that belong to it.
[[nodiscard]] std::optional<uint64_t> whole_from(std::string_view record, uint64_t offset);
/// Does it say something of topics or of where their records begin?
[[nodiscard]] bool changes_topics(std::string_view record);

}  // namespace belfry::kafka
