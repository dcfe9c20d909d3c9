// When a node joins, suspends and leaves the consumer group.
#include "base/hash.h"
#include "base/log.h"
#include "cluster/shared_settings.h"
#include "shard/bucket_markers.h"
#include "shard/shard_node.h"

namespace belfry::shard {
namespace {

constexpr int64_t TOPIC_CHECK_INTERVAL_MS = 5'000;
constexpr int64_t JOIN_GRACE_MS = 20'000;  // a rebalance can wait for a session timeout and for handovers

std::string retention_settings(const config::Config& config) {
    std::string out;
    for (const auto& [key, value] : cluster::shared_settings(config))
        if ((key.find(".retention") != key.npos && !key.starts_with("kafka.")) || key.starts_with("trace.keep") ||
            key == "metric.downsample")
            out += fmt::format("{} = {}\n", key, value);
    return out;
}

}  // namespace

// Startup and shutdown wait for its requests.
s3::Client ShardNode::connect_to_bucket() const {
    s3::Options options = bucket_;
    options.attempts_max = 1;
    options.timeout_ms = TOPIC_CHECK_INTERVAL_MS;
    return {options, parts_.clock, s3::connect_to(options, parts_.clock, -1)};
}

Status ShardNode::check_bucket() const {
    s3::Client bucket = connect_to_bucket();
    // The second look allows for a peer that has started meanwhile.
    if (!shard_config_.shards.accept_data_loss && TRY(is_unused(bucket)) &&
        TRY(topic_->has_committed_offsets().context("shards.brokers")) && TRY(is_unused(bucket)))
        return make_error(Code::conflict,
                          "it is empty, but shards.topic is in use with another bucket; choose another topic or, if "
                          "that bucket is lost, set shards.accept_data_loss");
    if (!shard_config_.shards.accept_data_loss &&
        TRY(Checkpoints({bucket, parts_.files, 0, ""}).has_other_topic(TRY(topic_->facts()).id)) &&
        TRY(topic_->has_committed_offsets().context("shards.brokers")))
        return make_error(
            Code::conflict,
            "its checkpoints belong to another Kafka topic, and shards.topic is in use with another "
            "bucket; correct one of the two settings or, if the topic was created again, set shards.accept_data_loss");
    TRY(claim_bucket(bucket, self_, parts_.installation, parts_.single_node, retention_settings(parts_.config)));
    const std::optional<int64_t> final_id = TRY(read_final_adoption(bucket));
    if (!final_id || Adoption::is_known(parts_.catalog, *final_id)) return {};
    return make_error(Code::conflict,
                      "it has adopted data that this server does not know; run `belfry shards adopt` to serve it "
                      "instead of the local data, or delete {} to give it up",
                      bucket_.url_of(FINAL_ADOPTION_KEY));
}

void ShardNode::tick_topic() {
    if (parts_.clock.monotonic_ms() < next_topic_check_ms_) return;
    const bool is_usable = topic_->refresh();
    check_kafka_reach(is_usable);
    if (!topic_->facts().ok()) return;
    if (const std::unique_lock assigning(assignment_mutex_, std::try_to_lock);
        assigning && is_usable && std::exchange(is_release_deferred_, false)) {
        release(unassigned_shards(), false);
        remove_unassigned_files();
    }
    next_topic_check_ms_ = parts_.clock.monotonic_ms() + TOPIC_CHECK_INTERVAL_MS;
    std::unique_lock lock(mutex_);
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (!group_ || !is_usable || !group_->is_joining())
        join_deadline_ms_ = now_ms + shard_config_.shards.session_timeout_ms + JOIN_GRACE_MS;
    if (group_ && (group_->has_failed() || now_ms > join_deadline_ms_)) {
        log_warn("shard", "cannot join the consumer group; replacing its client", {{"error", group_->problem()}});
        const std::shared_ptr<ShardGroup> failed = std::move(group_);
        join_error_ = failed->problem();
        lock.unlock();
        return on_assignment(ShardGroup::Change::lost, all_shards());
    }
    // Static members that return inherit their assignment, even the empty one from a time without the topic.
    const bool is_idle =
        group_ && is_usable &&
        std::ranges::none_of(owners_, [](const auto& entry) { return entry.second->is_owner(); }) &&
        std::ranges::none_of(all_shards(), [this](uint32_t shard) { return directory_.find(shard).has_value(); });
    if (std::exchange(was_idle_, is_idle) && is_idle) group_->request_rebalance();
    const std::shared_ptr<ShardGroup> group = group_;
    lock.unlock();
    if (group) {
        check_fitness();
        return suspend_while_partitioned(*group, is_usable);
    }
    if (is_leaving_) return;
    constexpr int64_t OWN_CHECK_MS = 3'000;
    trusts_peers_from_ms_ = std::min(trusts_peers_from_ms_.load(), now_ms + OWN_CHECK_MS);
    const auto members = topic_->group_members(instance_prefix());
    Status may_join = members.ok() ? Status() : members.error();
    if (may_join.ok()) {
        may_join = check_bucket();
        if (!may_join.ok() && !may_join.error().message.starts_with("shards.brokers"))
            may_join = std::move(may_join).context("shards.bucket");
    }
    if (may_join.ok() || may_join.error().code == Code::conflict) topic_->set_foreign(!may_join.ok());
    if (may_join.ok()) topic_->set_verified();
    const bool is_rejected = members.ok() && !may_join.ok() && may_join.error().code == Code::invalid;
    if (is_rejected) trusts_peers_from_ms_ = INT64_MAX;
    if (is_rejected && !topic_->check_writable().ok()) step_down(may_join.error().message);
    if (may_join.ok() && cut_off_since_ms_)
        may_join = make_error(Code::unavailable, "it cannot reach all Kafka brokers");
    lock.lock();
    is_rejected_ = is_rejected;
    if (!may_join.ok()) {
        const bool is_new = std::exchange(join_error_, may_join.error().message) != may_join.error().message;
        lock.unlock();
        if (is_new) log_warn("shard", "this node takes no shards; retrying", {{"error", may_join.error().message}});
        return;
    }
    auto joined = ShardGroup::join(shard_config_.shards, instance_prefix() + std::to_string(self_),
                                   std::bind_front(&ShardNode::on_assignment, this));
    join_error_ = joined.ok() ? "" : joined.error().message;
    if (joined.ok()) group_ = *std::move(joined);
}

// The host name tells a single node from its restored backup.
std::string ShardNode::instance_prefix() const {
    return fmt::format("belfry-{}-{:x}-", parts_.installation, parts_.links != nullptr ? 0 : hash64(parts_.name));
}

// Kafka's heartbeats alone would leave shards on a node that the leader's side cannot query. A node whose peers are down keeps serving.
void ShardNode::suspend_while_partitioned(ShardGroup& group, bool is_topic_usable) {
    if (parts_.links == nullptr) return;
    const std::vector<cluster::LinkState> peers = parts_.links->states();
    // Each direction has a connection of its own.
    const auto is_reachable = [&](uint64_t node) {
        const auto peer = std::ranges::find(peers, node, &cluster::LinkState::node);
        return node == self_ || (peer != peers.end() && peer->open && directory_.has_report_of(peer->node));
    };
    bool is_partitioned = false;
    if (is_topic_usable && !is_reachable(parts_.leader())) {
        const auto members = topic_->group_members(instance_prefix());
        is_partitioned = members.ok() && !std::ranges::all_of(*members, is_reachable);
    }
    const int64_t now_ms = parts_.clock.monotonic_ms();
    if (!is_partitioned)
        partitioned_since_ms_.reset();
    else if (!partitioned_since_ms_)
        partitioned_since_ms_ = now_ms;
    // A peer that is down remains a member for this long.
    const bool suspends =
        (is_partitioned && now_ms - *partitioned_since_ms_ > shard_config_.shards.session_timeout_ms) ||
        (kafka_reach_ == KafkaReach::cut_off && topic_->check_writable().ok());
    if (suspends && !group.is_suspended())
        log_warn("shard", "leaving the consumer group until the leader and all brokers are reachable",
                 {{"node", parts_.name}});
    const std::lock_guard lock(mutex_);
    group.set_suspended(suspends || !unfit_reason_.empty() || is_leaving_);
}

// Kafka cannot take back a single partition, so the node leaves the group. It does so only if another one is known to do better:
// in an outage of the bucket, or with a shard that no node can open, moving the shards would gain nothing.
void ShardNode::check_fitness() {
    constexpr int CHECKS_BEFORE_RETURN = 3;
    constexpr int64_t UNFIT_MS_MIN = 15'000;
    constexpr int64_t UNFIT_MS_MAX = 900'000;
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const Result<DiskSpace> disk = parts_.files.space(parts_.directory);
    const bool is_full = disk.ok() && disk->used_ratio() >= parts_.config.queue.disk_full_ratio;
    const auto prove = [&]() -> Status {
        if (is_full) return make_error(Code::exhausted, "its disk is full");
        s3::Client bucket = connect_to_bucket();
        return probe_bucket(bucket, self_).context("shards.bucket");
    };
    std::string readable_elsewhere;  // the error of such a shard
    bool is_suspect = false;
    std::unique_lock lock(mutex_);
    const bool is_unfit = !unfit_reason_.empty();
    for (const auto& [shard, owner] : owners_) {
        is_suspect = is_suspect || owner->is_failing() || (is_full && owner->is_owner());
        if (owner->is_failing() && !owner->consumer() && !directory_.coverage(shard, self_).readers.empty())
            readable_elsewhere = fmt::format("it cannot open shard {}: {}", shard_name(shard), owner->report().error);
    }
    lock.unlock();
    failed_checks_ = is_suspect ? failed_checks_ + 1 : 0;
    if (is_unfit) {
        fitness_ = NodeFitness::untested;
        if (now_ms < unfit_until_ms_ || !prove().ok()) return;
        lock.lock();
        return unfit_reason_.clear();
    }
    if (!is_suspect) {
        const bool is_asked = directory_.has_peer_with(NodeFitness::suspect, self_);
        fitness_ = is_asked && prove().ok() ? NodeFitness::proven : NodeFitness::untested;
        if (now_ms > unfit_until_ms_ + UNFIT_MS_MAX) unfit_backoff_ms_ = 0;
        return;
    }
    fitness_ = NodeFitness::suspect;
    if (failed_checks_ < CHECKS_BEFORE_RETURN || !directory_.has_peer_with(NodeFitness::proven, self_)) return;
    const Status proven = prove();
    const std::string reason = proven.ok() ? readable_elsewhere : proven.error().message;
    if (reason.empty()) return;
    log_error("shard", "returning this node's shards to the others", {{"error", reason}});
    unfit_backoff_ms_ = std::clamp(2 * unfit_backoff_ms_, UNFIT_MS_MIN, UNFIT_MS_MAX);
    unfit_until_ms_ = now_ms + unfit_backoff_ms_;
    lock.lock();
    unfit_reason_ = reason;
}

// The coordinator's heartbeats do not show that a node has lost another broker. As the leader, such a node would stop all
// scraping, rules and alarms.
void ShardNode::check_kafka_reach(bool is_topic_usable) {
    constexpr int64_t CUT_OFF_MS =
        IngestionGap::OUTAGE_MS_MIN + 3'000;  // until the peers know of the gap, and have probed
    const bool is_member = has_joined();
    const auto others = reader_.peers_with(KafkaReach::complete);
    const bool has_leaders = is_member || !others.empty();  // unlike a topic that was just created
    lacks_broker_ = !is_topic_usable || topic_->are_writes_timing_out() ||
                    (has_leaders && !topic_->end_offsets(parts_.clock.monotonic_ms()).ok());
    if (!lacks_broker_ || others.empty()) {
        kafka_reach_ = is_member && !lacks_broker_ ? KafkaReach::complete : KafkaReach::uncertain;
        return cut_off_since_ms_.reset();
    }
    const int64_t now_ms = parts_.clock.monotonic_ms();
    cut_off_since_ms_ = cut_off_since_ms_.value_or(now_ms);
    kafka_reach_ = now_ms - *cut_off_since_ms_ < CUT_OFF_MS ? KafkaReach::uncertain : KafkaReach::cut_off;
    if (kafka_reach_ == KafkaReach::cut_off) step_down("it cannot reach Kafka");
}

void ShardNode::step_down(std::string_view reason) {
    const auto others = reader_.peers_with(KafkaReach::complete);
    if (others.empty() || parts_.leader() != self_) return;
    // In turn, because a node with a full disk hands the leadership back.
    const auto next = others.upper_bound(last_successor_);
    last_successor_ = (next != others.end() ? next : others.begin())->first;
    if (parts_.move_leadership(last_successor_).ok())
        log_warn("shard", "transferred leadership, because this node cannot write to the shards",
                 {{"node", last_successor_}, {"error", reason}});
}

}  // namespace belfry::shard
