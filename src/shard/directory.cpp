#include "shard/directory.h"

#include "base/hash.h"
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

namespace {

const ShardReport* report_of(const std::vector<ShardReport>& reports, uint32_t shard) {
    const auto found = std::ranges::find(reports, shard, &ShardReport::shard);
    return found == reports.end() ? nullptr : &*found;
}

/// The node with the highest score for a key.
class Rendezvous {
  public:
    explicit Rendezvous(uint64_t key) : key_(key) {}
    void offer(cluster::NodeId node) { best_ = std::max(best_, std::pair(hash64(to_wire(key_, node)), node)); }
    [[nodiscard]] cluster::NodeId winner() const { return best_.second; }

  private:
    const uint64_t key_;
    std::pair<uint64_t, cluster::NodeId> best_;
};

}  // namespace

// Earlier releases ignore what follows `kafka`.
std::string NodeReport::encode() const {
    std::vector<ShardStage> stages;
    std::ranges::transform(shards, std::back_inserter(stages), &ShardReport::stage);
    return to_wire(name, shards, is_blocked, kafka, stages, readers, duty, fitness, unfit_reason, checkpoint_offsets);
}

Result<NodeReport> NodeReport::decode(std::string_view bytes) {
    NodeReport out;
    WireReader in(bytes);
    TRY(in.read(out.name, out.shards, out.is_blocked, out.kafka));
    std::vector<ShardStage> stages;
    if (!in.done()) TRY(in.read(stages, out.readers, out.duty, out.fitness, out.unfit_reason, out.checkpoint_offsets));
    for (size_t i = 0; i < std::min(stages.size(), out.shards.size()); ++i)
        out.shards[i].stage = stages[i];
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
    for (const auto* reports : {&report.shards, &report.readers})
        for (const ShardReport& shard : *reports)
            if (shard.is_open) opened_.insert(shard.shard);
    Received& received = nodes_[node];
    received = {std::move(report), now_ms, received.is_connected};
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

void ShardDirectory::set_connected(cluster::NodeId node, bool is_connected) {
    const std::lock_guard lock(mutex_);
    if (const auto found = nodes_.find(node); found != nodes_.end()) found->second.is_connected = is_connected;
}

std::optional<ShardDirectory::Entry> ShardDirectory::route(uint32_t shard) const {
    std::optional<Entry> out = find(shard);
    // A reader that began before the lost records would serve results without them.
    if (out && out->report.stage == ShardStage::stopped) return out;
    std::optional<std::tuple<bool, bool, bool, bool, uint64_t>> best;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_) {
        if (!is_heard_within(received, EXPIRY_MS)) continue;
        for (const bool is_owner : {true, false}) {
            const ShardReport* report = report_of(is_owner ? received.report.shards : received.report.readers, shard);
            if (report == nullptr || !report->is_open) continue;
            const std::tuple rank(is_heard_within(received, OVERDUE_MS), report->stage == ShardStage::current,
                                  received.report.duty != NodeDuty::leaving, is_owner, report->epoch);
            if (best && rank <= *best) continue;
            best = rank;
            out = {node, received.report.name, *report};
        }
    }
    return out;
}

std::vector<ShardDirectory::Entry> ShardDirectory::readers_of(uint32_t shard) const {
    std::vector<Entry> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (const ShardReport* report = report_of(received.report.readers, shard);
            report && is_heard_within(received, EXPIRY_MS))
            out.push_back({node, received.report.name, *report});
    std::stable_partition(out.begin(), out.end(), [](const Entry& entry) { return entry.report.is_open; });
    return out;
}

ShardDirectory::Coverage ShardDirectory::coverage(uint32_t shard, cluster::NodeId except) const {
    const std::lock_guard lock(mutex_);
    Coverage out{.was_open = opened_.contains(shard)};
    Rendezvous standby(shard);
    for (const auto& [node, received] : nodes_) {
        if (!is_heard_within(received, EXPIRY_MS)) continue;
        const NodeReport& report = received.report;
        const ShardReport* owner = node == except ? nullptr : report_of(report.shards, shard);
        const ShardReport* reader = report_of(report.readers, shard);
        if (owner && (owner->stage == ShardStage::stopped || (owner->is_open && owner->stage == ShardStage::current)))
            out.has_owner = true;
        if (reader && reader->is_open && node != except && report.duty != NodeDuty::leaving) out.readers.insert(node);
        const bool cannot_read = reader && !reader->is_open && !reader->error.empty();
        if (!owner && !cannot_read && report.duty == NodeDuty::ready) standby.offer(node);
    }
    out.standby = standby.winner();
    return out;
}

cluster::NodeId ShardDirectory::choose_worker(uint64_t key, cluster::NodeId except) const {
    Rendezvous worker(key);
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (node != except && is_heard_within(received, OVERDUE_MS) && received.report.duty == NodeDuty::ready &&
            !received.report.is_blocked)
            worker.offer(node);
    return worker.winner();
}

bool ShardDirectory::is_responsive(cluster::NodeId node) const {
    const std::lock_guard lock(mutex_);
    const auto found = nodes_.find(node);
    return found != nodes_.end() && is_heard_within(found->second, OVERDUE_MS);
}

size_t ShardDirectory::live_nodes() const {
    const std::lock_guard lock(mutex_);
    return static_cast<size_t>(
        std::ranges::count_if(nodes_, [this](const auto& entry) { return is_heard_within(entry.second, EXPIRY_MS); }));
}

bool ShardDirectory::has_peer_with(NodeFitness fitness, cluster::NodeId except) const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(nodes_, [&](const auto& entry) {
        return entry.first != except && entry.second.report.fitness == fitness &&
               is_heard_within(entry.second, EXPIRY_MS);
    });
}

std::set<cluster::NodeId> ShardDirectory::holders() const {
    std::set<cluster::NodeId> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (const NodeReport& report = received.report; is_heard_within(received, EXPIRY_MS) &&
                                                        report.duty != NodeDuty::unknown &&
                                                        !(report.shards.empty() && report.readers.empty()))
            out.insert(node);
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

std::map<cluster::NodeId, NodeReport> ShardDirectory::unfit_nodes() const {
    std::map<cluster::NodeId, NodeReport> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (!received.report.unfit_reason.empty()) out[node] = received.report;
    return out;
}

int64_t ShardDirectory::wanted_checkpoint_offset(uint32_t shard) const {
    int64_t out = 0;
    const std::lock_guard lock(mutex_);
    for (const auto& [node, received] : nodes_)
        if (const std::vector<int64_t>& offsets = received.report.checkpoint_offsets; shard < offsets.size())
            out = std::max(out, offsets[shard]);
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
