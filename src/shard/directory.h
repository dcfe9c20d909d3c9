#pragma once

#include "base/clock.h"
#include "forward/pacer.h"
#include "raft/transport.h"

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::shard {

struct DestinationReport {
    std::string consumer;
    int64_t progress_ms = forward::PROGRESS_IDLE;
    bool has_recent_loss = false;
};

enum class ShardStage : uint8_t {
    current,      // it has caught up once
    catching_up,  // since it was opened
    stopped,      // at a record that is lost or cannot be applied
};

/// What a node says about a shard that it owns or reads.
struct ShardReport {
    uint32_t shard = 0;
    uint64_t epoch = 0;  // 0 until it has been opened
    bool is_open = false;
    int64_t offset = 0;
    int64_t checkpoint_offset = 0;
    int64_t checkpoint_ms = 0;   // 0 before the first
    int64_t saved_until_ms = 0;  // the checkpoint has the records before this time, which consumer lag makes earlier
    uint64_t stored_bytes = 0;
    std::string error;
    uint64_t cached_bytes = 0;
    int64_t lag_ms = 0;  // the age of the last applied record, while there are more
    std::vector<DestinationReport> destinations;
    ShardStage stage = ShardStage::current;
};

enum class KafkaReach : uint8_t {
    uncertain,
    complete,    // the leaders of all partitions respond
    cut_off,     // they have not for a while, although they respond to another node
    timing_out,  // its writes do, but it is not cut off
};

enum class NodeDuty : uint8_t {
    unknown,  // an earlier release, which has no readers and takes no tasks
    unready,  // outside the consumer group
    ready,
    leaving,
};

/// Tells a node's own trouble with the bucket or its disk from one that all nodes have.
enum class NodeFitness : uint8_t {
    untested,
    suspect,  // one of its shards fails
    proven,   // it has just written to the bucket, because another node is suspect
};

struct NodeReport {
    std::string name;
    std::vector<ShardReport> shards;
    bool is_blocked = false;  // it rejects writes
    KafkaReach kafka = KafkaReach::uncertain;
    std::vector<ShardReport> readers = {};  // one that is open has caught up
    NodeDuty duty = NodeDuty::unknown;
    NodeFitness fitness = NodeFitness::untested;
    std::string unfit_reason = {};                 // why it takes no shards although it reaches Kafka
    std::vector<int64_t> checkpoint_offsets = {};  // by shard: what it waits for the owners to upload

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<NodeReport> decode(std::string_view bytes);
};

/// Which node serves which shard, from the reports that nodes send each other. It only routes reads: an outdated entry causes
/// a retry or an error, and never a wrong result. Any thread.
class ShardDirectory {
  public:
    /// `clock` outlives this.
    ShardDirectory(const Clock& clock, uint32_t count);

    void update(cluster::NodeId node, NodeReport report);
    void set_connected(cluster::NodeId node, bool is_connected);

    struct Entry {
        cluster::NodeId node = 0;
        std::string node_name;
        ShardReport report;
    };
    /// The owner. Of several nodes, one that has the shard open, with the highest epoch. Nothing if no running node is assigned to it.
    [[nodiscard]] std::optional<Entry> find(uint32_t shard) const;
    /// Where queries go: the best open copy, which may be a reader's. Without one, the owner.
    [[nodiscard]] std::optional<Entry> route(uint32_t shard) const;
    /// The readers, those that are open first.
    [[nodiscard]] std::vector<Entry> readers_of(uint32_t shard) const;

    /// What the nodes other than one do for a shard.
    struct Coverage {
        bool has_owner = false;  // that has caught up, or has stopped at a record that no reader could apply either
        std::set<cluster::NodeId> readers;  // that have caught up, and are not leaving
        cluster::NodeId standby = 0;        // which of all nodes should read it; 0 if none can
        bool was_open = false;              // anywhere, since this node has started
    };
    [[nodiscard]] Coverage coverage(uint32_t shard, cluster::NodeId except) const;
    /// Another node that is ready and can write, by rendezvous hashing; 0 if there is none.
    [[nodiscard]] cluster::NodeId choose_worker(uint64_t key, cluster::NodeId except) const;
    /// Its last report is hardly overdue.
    [[nodiscard]] bool is_responsive(cluster::NodeId node) const;
    [[nodiscard]] size_t live_nodes() const;
    [[nodiscard]] bool has_peer_with(NodeFitness fitness, cluster::NodeId except) const;
    /// The nodes that serve shards, and hand them over if they are removed.
    [[nodiscard]] std::set<cluster::NodeId> holders() const;

    [[nodiscard]] forward::SlowestProgress slowest_progress(std::string_view consumer) const;
    /// Their names, by ID.
    [[nodiscard]] std::map<cluster::NodeId, std::string> nodes_with(KafkaReach reach) const;
    /// Those with an `unfit_reason`.
    [[nodiscard]] std::map<cluster::NodeId, NodeReport> unfit_nodes() const;
    /// The highest that any node waits for; 0 if none does.
    [[nodiscard]] int64_t wanted_checkpoint_offset(uint32_t shard) const;
    [[nodiscard]] bool is_blocked(cluster::NodeId node) const;
    /// One that has not expired.
    [[nodiscard]] bool has_report_of(cluster::NodeId node) const;
    /// The shard with the earliest known `saved_until_ms`, and that time. A shard that nobody has reported counts from startup.
    [[nodiscard]] std::pair<uint32_t, int64_t> oldest_checkpoint() const;

    static constexpr int64_t REPORT_MS = 500;
    static constexpr int64_t OVERDUE_MS = 1'500;
    static constexpr int64_t EXPIRY_MS = 5'000;

  private:
    struct Received {
        NodeReport report;
        int64_t at_ms = 0;  // monotonic
        bool is_connected = true;
    };
    [[nodiscard]] bool is_heard_within(const Received& received, int64_t ms) const {
        return received.is_connected && clock_.monotonic_ms() - received.at_ms <= ms;
    }

    const Clock& clock_;
    mutable std::mutex mutex_;  // guards what follows
    std::map<cluster::NodeId, Received> nodes_;
    std::vector<int64_t> saved_until_ms_;  // by shard
    std::set<uint32_t> opened_;
};

}  // namespace belfry::shard
