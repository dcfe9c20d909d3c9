#pragma once

#include <cstdint>

namespace belfry::shard {

/// A term of a cluster's leader, and a position in a shard's partition.
struct LeaderMark {
    uint64_t cluster = 0;  // a hash of its ID
    uint64_t term = 0;
    int64_t offset = 0;

    bool operator==(const LeaderMark&) const = default;
};

/// Recognizes a former leader's record that arrives after its successor's, as when the node was paused. It would replace a newer
/// blob, or put an old total into a delta counter that has restarted.
struct LeaderFence {
    /// The offset of `sender` was the end of the partition during its term. A higher term before it is no successor: terms start
    /// lower again after the cluster's disks were restored.
    [[nodiscard]] bool is_superseded(const LeaderMark& sender) const {
        return applied.cluster == sender.cluster && applied.term > sender.term && applied.offset >= sender.offset;
    }

    void add(const LeaderMark& sender, int64_t record_offset) {
        applied = {sender.cluster, sender.term, record_offset};
    }

    LeaderMark applied;
};

void fields(auto& wire, LeaderMark& v) {
    wire(v.cluster, v.term, v.offset);
}

}  // namespace belfry::shard
