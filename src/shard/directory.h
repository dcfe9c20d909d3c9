#pragma once

#include "base/clock.h"
#include "forward/pacer.h"
#include "raft/transport.h"

#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::shard {

struct DestinationReport {
    std::string consumer;
    int64_t progress_ms = forward::PROGRESS_IDLE;
    bool has_recent_loss = false;
};

/// What a node says about a shard that is assigned to it.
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
};

enum class KafkaReach : uint8_t {
    uncertain,
    complete,    // the leaders of all partitions respond
    cut_off,     // they have not for a while, although they respond to another node
    timing_out,  // its writes do, but it is not cut off
};

struct NodeReport {
    std::string name;
    std::vector<ShardReport> shards;
    bool is_blocked = false;  // it rejects writes
    KafkaReach kafka = KafkaReach::uncertain;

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

    struct Entry {
        cluster::NodeId node = 0;
        std::string node_name;
        ShardReport report;
    };
    /// Of several nodes, one that has the shard open, with the highest epoch. Nothing if no running node is assigned to it.
    [[nodiscard]] std::optional<Entry> find(uint32_t shard) const;
    [[nodiscard]] forward::SlowestProgress slowest_progress(std::string_view consumer) const;
    /// Their names, by ID.
    [[nodiscard]] std::map<cluster::NodeId, std::string> nodes_with(KafkaReach reach) const;
    [[nodiscard]] bool is_blocked(cluster::NodeId node) const;
    /// One that has not expired.
    [[nodiscard]] bool has_report_of(cluster::NodeId node) const;
    /// The shard with the earliest known `saved_until_ms`, and that time. A shard that nobody has reported counts from startup.
    [[nodiscard]] std::pair<uint32_t, int64_t> oldest_checkpoint() const;

    static constexpr int64_t REPORT_MS = 500;
    static constexpr int64_t EXPIRY_MS = 5'000;

  private:
    struct Received {
        NodeReport report;
        int64_t at_ms = 0;  // monotonic
    };
    const Clock& clock_;
    mutable std::mutex mutex_;  // guards both below
    std::map<cluster::NodeId, Received> nodes_;
    std::vector<int64_t> saved_until_ms_;  // by shard
};

}  // namespace belfry::shard
