#include "shard/directory.h"

#include "shard/wire.h"

#include <algorithm>

namespace belfry::shard {

void fields(auto& wire, DestinationReport& v) {
    wire(v.consumer, v.progress_ms, v.has_recent_loss);
}

void fields(auto& wire, ShardReport& v) {
    wire(v.shard, v.epoch, v.is_open, v.offset, v.checkpoint_offset, v.checkpoint_ms, v.stored_bytes, v.error,
         v.cached_bytes, v.saved_until_ms, v.lag_ms, v.destinations);
}

std::string NodeReport::encode() const {
    return to_wire(name, shards, is_blocked, kafka);
}

Result<NodeReport> NodeReport::decode(std::string_view bytes) {
    NodeReport out;
    TRY(WireReader(bytes).read(out.name, out.shards, out.is_blocked, out.kafka));
    return out;
}

ShardDirectory::ShardDirectory(const Clock& clock, uint32_t count)
    : clock_(clock), saved_until_ms_(count, clock.now_ms()) {}

void ShardDirectory::update(cluster::NodeId node, NodeReport report) {
    const int64_t now_ms = clock_.monotonic_ms();
    const std::lock_guard lock(mutex_);
    // A node that is cut off keeps its shards open after they have moved.
    for (const ShardReport& shard : report.shards)
        if (shard.is_open && report.kafka != KafkaReach::cut_off && shard.shard < saved_until_ms_.size())
            saved_until_ms_[shard.shard] = shard.saved_until_ms;
    nodes_[node] = {std::move(report), now_ms};
    std::erase_if(nodes_, [&](const auto& entry) { return now_ms - entry.second.at_ms > EXPIRY_MS; });
}

std::optional<ShardDirectory::Entry> ShardDirectory::find(uint32_t shard) const {
    const auto rank = [](const ShardReport& report) { return std::pair(report.is_open, report.epoch); };
    const int64_t now_ms = clock_.monotonic_ms();
    std::optional<Entry> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_) {
        if (now_ms - received.at_ms > EXPIRY_MS) continue;
        for (const ShardReport& report : received.report.shards)
            if (report.shard == shard && (!out || rank(report) > rank(out->report)))
                out = {node, received.report.name, report};
    }
    return out;
}

forward::SlowestProgress ShardDirectory::slowest_progress(std::string_view consumer) const {
    forward::SlowestProgress out;
    for (uint32_t shard = 0; shard < saved_until_ms_.size(); ++shard) {
        const std::optional<Entry> owner = find(shard);
        int64_t progress_ms = forward::PROGRESS_UNKNOWN;
        if (owner && owner->report.is_open) {
            const auto found = std::ranges::find(owner->report.destinations, consumer, &DestinationReport::consumer);
            progress_ms = found != owner->report.destinations.end() ? found->progress_ms : forward::PROGRESS_IDLE;
        }
        if (progress_ms == forward::PROGRESS_UNKNOWN)
            out.is_complete = false;
        else
            out.time_ms = std::min(out.time_ms, progress_ms);
    }
    return out;
}

std::map<cluster::NodeId, std::string> ShardDirectory::nodes_with(KafkaReach reach) const {
    std::map<cluster::NodeId, std::string> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (received.report.kafka == reach) out[node] = received.report.name;
    return out;
}

bool ShardDirectory::is_blocked(cluster::NodeId node) const {
    const std::lock_guard lock(mutex_);
    const auto found = nodes_.find(node);
    return found != nodes_.end() && found->second.report.is_blocked;
}

bool ShardDirectory::has_report_of(cluster::NodeId node) const {
    const std::lock_guard lock(mutex_);
    const auto found = nodes_.find(node);
    return found != nodes_.end() && clock_.monotonic_ms() - found->second.at_ms <= EXPIRY_MS;
}

std::pair<uint32_t, int64_t> ShardDirectory::oldest_checkpoint() const {
    const std::lock_guard lock(mutex_);
    const auto oldest = std::ranges::min_element(saved_until_ms_);
    return {static_cast<uint32_t>(oldest - saved_until_ms_.begin()), *oldest};
}

}  // namespace belfry::shard
