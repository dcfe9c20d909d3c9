#include "app/components/shards.h"

#include "alarm/rules/data_gaps.h"
#include "app/components/cluster.h"
#include "app/keep_rules.h"
#include "base/hash.h"
#include "base/log.h"
#include "cluster/health/node_report.h"
#include "cluster/membership/member_documents.h"
#include "shard/routes.h"
#include "shard/shard_node.h"
#include "shard/stats.h"
#include "shard/status.h"

#include <filesystem>

namespace belfry::app {

ShardComponent::ShardComponent(Shared& shared, datapath::DataPath& local, CatalogComponent& catalog)
    : shared_(shared), local_(local), catalog_(catalog) {}

ShardComponent::~ShardComponent() = default;

Status ShardComponent::open() {
    if (!shared_.config.shards.is_enabled()) {
        const std::optional<shard::Adoption> adoption = shard::Adoption::find(catalog_.catalog());
        if (!adoption || adoption->stage != shard::Adoption::Stage::local_deleted) return {};
        return make_error(Code::invalid,
                          "`belfry shards adopt --delete-local` has moved this server's data to a bucket; add the "
                          "[shards] section again, or restore an earlier backup");
    }
    store::MetricStoreConfig metric_store = TRY(with_keep_rules(shared_.config.metric_store));
    const bool is_clustered = shared_.cluster != nullptr;
    // A restored backup has the same instance ID, but runs elsewhere.
    std::error_code ignored;
    const std::string location = std::filesystem::weakly_canonical(shared_.data.path(), ignored).string();
    const std::string single_node = fmt::format("{}{:x}", catalog_.catalog().instance_id(), hash64(location));
    node_ = TRY(shard::ShardNode::open(
        {.files = shared_.files,
         .clock = shared_.clock,
         .config = shared_.config,
         .metric_store = std::move(metric_store),
         .directory = shared_.data.shards(),
         .name = is_clustered ? shared_.cluster->file.name : shared_.server.node,
         .installation = is_clustered ? shared_.cluster->file.cluster : single_node,
         .single_node = single_node,
         .local = local_,
         .catalog = catalog_.catalog(),
         .changes = catalog_.changes(),
         .leadership = shared_.leadership,
         .links = is_clustered ? &node_context(shared_).links() : nullptr,
         .leader = [this] { return node_context(shared_).wal().leadership().leader; },
         .move_leadership = [this](cluster::NodeId to) { return node_context(shared_).wal().move_leadership(to); },
         .event_collector = shared_.event_collector.get(),
         .is_being_removed =
             [this] {
                 const cluster::ClusterNode* node = shared_.cluster;
                 return node != nullptr &&
                        std::ranges::count(cluster::leaving_in(catalog_.catalog(), node->file.cluster),
                                           node->file.node) > 0;
             }}));
    if (is_clustered) shared_.leader_tasks = &node_->tasks();
    shared_.sharded_metrics = &node_->metrics();
    shared_.is_metric_incomplete = [this](std::string_view metric, bool is_merged) {
        return (!is_merged && node_->is_incomplete(metric)) || shared_.data_gaps->affects_metric(metric);
    };
    shared_.is_merge_behind = std::bind_front(&shard::SpanMetricFeed::is_behind, &node_->span_metric_feed());
    shared_.data_gaps = std::make_shared<alarm::DataGaps>(shared_.clock, [this] { return node_->is_data_missing(); });
    shared_.shard_health = [this] {
        return cluster::ShardHealth{node_->is_writable(), static_cast<uint64_t>(shard::shards_unavailable.value()),
                                    node_->holders(), shared_.config.shards.standby};
    };
    return {};
}

void ShardComponent::add_routes(http::Router& router) {
    shard::add_shard_routes(router, node_.get(), shared_.clock);
}

void ShardComponent::start() {
    if (!node_) return;
    constexpr int64_t TICK_MS = shard::ShardDirectory::REPORT_MS;
    node_->tick_topic();  // so that a node that is ready accepts writes
    topic_check_.emplace("shard-topic", TICK_MS, [this] { node_->tick_topic(); });
    threads_.emplace_back("shard-report", TICK_MS, [this] { node_->tick_report(); });
    threads_.emplace_back("shard-readers", TICK_MS / 2, [this] { node_->tick_readers(); });
    threads_.emplace_back("shard-maintain", TICK_MS, [this] { node_->tick_maintenance(); });
    threads_.emplace_back("shard-counts", 2 * TICK_MS, [this] { node_->tick_progress(); });
    threads_.emplace_back("shard-merge", 2 * TICK_MS,
                          [this] { node_->tick_span_metrics(shared_.leadership.leads_now()); });
    threads_.emplace_back("shard-tails", TICK_MS, [this] { node_->tick_tails(); });
    threads_.emplace_back("shard-adoption", TICK_MS, [this] { node_->tick_adoption(); });
}

// Without shards, new data goes to the local stores, so the adopted shard can no longer stand in for them.
void ShardComponent::every_second() {
    if (node_ || !shared_.leadership.leads_now()) return;
    const std::optional<shard::Adoption> adoption = shard::Adoption::find(catalog_.catalog());
    if (!adoption || adoption->stage == shard::Adoption::Stage::local_deleted) return;
    if (const Status canceled = adoption->cancel(catalog_.changes()); !canceled.ok())
        log_warn("shard", "cannot cancel the adoption; retrying", {{"error", canceled.error().message}});
}

void ShardComponent::add_status(api::StatusFacts& out) const {
    if (node_) shard::add_shard_status(*node_, out);
}

void ShardComponent::stop() {
    topic_check_.reset();
    if (node_) node_->stop();  // first, because it cancels compactions
    threads_.clear();
}

}  // namespace belfry::app
