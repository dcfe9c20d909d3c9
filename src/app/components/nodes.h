#pragma once

#include "app/cluster/cluster_monitor.h"
#include "app/cluster/fresh_authenticator.h"
#include "app/cluster/fresh_reads.h"
#include "app/cluster/node_report.h"
#include "app/cluster/passed_records.h"
#include "app/cluster/passing_on.h"
#include "app/cluster/steward.h"
#include "app/cluster/store_copy.h"
#include "app/cluster/store_repair.h"
#include "app/component.h"
#include "app/component_list.h"
#include "app/components/backups.h"
#include "app/components/blobs.h"
#include "app/components/catalog.h"
#include "app/components/log.h"
#include "app/components/log_sources.h"
#include "app/components/logs.h"
#include "app/components/metrics.h"
#include "app/components/threshold.h"
#include "app/components/traces.h"
#include "app/periodic.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>

namespace belfry::app {

/// What the nodes of a cluster do for each other: one joins by another, gets a copy of its stores, and answers for it.
/// When this server is alone, only the page that says so.
class NodesComponent final : public Component {
  public:
    struct Uses {
        LogComponent& log;
        CatalogComponent& catalog;
        BackupComponent& backups;
        MetricComponent& metrics;
        TraceComponent& traces;
        LinesComponent& lines;
        BlobComponent& blobs;
        ThresholdComponent& threshold;
        LogSourceComponent& sources;
    };
    NodesComponent(Shared& shared, const ComponentList& all, const Uses& uses)
        : shared_(shared), all_(all), uses_(uses) {}

    [[nodiscard]] Status open() override;
    [[nodiscard]] Status listen() override;
    /// Nobody is answered before this node has what the leader has, or for some seconds finds none.
    void start() override;
    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;
    /// What stands before `inner` in a cluster, and `inner` itself on a single node. Once; it outlives this.
    [[nodiscard]] http::Authenticator& authenticator(http::Authenticator& inner);
    /// All routes are there: requests that only the leader can answer go to it.
    void pass_on(http::Router& router);
    /// Answers what others pass on; the handlers of all routes are as they will be.
    void answer_others(const http::Router& router);
    void stop() override;

  private:
    void answer_calls();
    void open_monitor();
    [[nodiscard]] Status update_node_file(const std::function<void(NodeFile&)>& change);
    [[nodiscard]] std::vector<std::string> find_damage() const;
    /// Waits briefly until this node has all acknowledged writes; false if it may not have them.
    [[nodiscard]] bool catch_up();
    /// Empty if this node is caught up and writes that are sent to it are accepted.
    [[nodiscard]] std::string why_not_writable() const;
    [[nodiscard]] Result<ingest::WriteOutcome> forward_samples(const ingest::WireBatch& batch,
                                                               std::string_view receiver) const;
    [[nodiscard]] Result<CopyOffer> make_repair_copy(const RepairRequest& request);
    /// A snapshot of all stores, unless `store` (if empty: any part) is damaged.
    [[nodiscard]] Result<std::string> make_intact_snapshot(const std::string& store);
    [[nodiscard]] Result<std::string> join(cluster::NodeId from, const std::string& greeting);
    void pass_requests_on();
    void pass_samples_on();
    void pass_records_on();
    void let_sources_read();
    /// `unavailable` when there is none, or it is this node.
    [[nodiscard]] Result<cluster::NodeId> other_leader() const;
    [[nodiscard]] Status add_windows(const std::string& snapshot);
    [[nodiscard]] Result<CopyOffer> make_copy(std::shared_ptr<const void>& hold);
    [[nodiscard]] std::vector<uint64_t> ends() const;
    [[nodiscard]] Result<std::vector<uint64_t>> ends_at_leader(const std::string& ask = "") const;
    bool wait_for(const std::vector<uint64_t>& ends);
    [[nodiscard]] NodeFacts facts() const;
    [[nodiscard]] bool is_disk_full() const;
    void leave_full_disk() const;
    void limit_kept_log() const;
    [[nodiscard]] std::optional<ClusterFacts> all_facts() const;
    [[nodiscard]] http::Response move_leadership(const http::Request& request);
    [[nodiscard]] http::Response remove(const http::Request& request);
    void wait_for_topics_without(cluster::NodeId node) const;

    Shared& shared_;
    const ComponentList& all_;
    const Uses uses_;
    std::optional<MemberChanges> changes_;
    std::unique_ptr<Steward> steward_;
    std::unique_ptr<CopySource> copies_;
    std::unique_ptr<RecordPath> records_;
    std::unique_ptr<FreshReads> fresh_;
    std::unique_ptr<FreshAuthenticator> authenticator_;
    std::unique_ptr<PassingOn> passing_;
    std::optional<uint64_t> lines_end_;  // of the leader, at its first answer
    std::mutex file_mutex_;              // guards file_, and is held while it is written
    NodeFile file_;
    mutable std::mutex snapshot_mutex_;       // guards corrupt_files_
    std::string corrupt_files_;               // that the last snapshot for another node has found
    std::atomic<bool> has_forwarded_{false};  // samples, since the start
    std::unique_ptr<ClusterMonitor> monitor_;
    std::unique_ptr<StoreRepair> repair_;
    std::optional<Periodic> work_;
    std::optional<Periodic> monitoring_;
    std::optional<Periodic> repairing_;
};

}  // namespace belfry::app
