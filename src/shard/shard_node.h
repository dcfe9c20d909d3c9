#pragma once

#include "api/belfry/status_sources.h"
#include "cluster/links/links.h"
#include "shard/group.h"
#include "shard/leader_tasks.h"
#include "shard/log_source.h"
#include "shard/metric_source.h"
#include "shard/owner.h"
#include "shard/series_admission.h"
#include "shard/span_metric_feed.h"
#include "shard/tail_feed.h"
#include "shard/trace_source.h"
#include "shard/writer.h"

#include <map>
#include <memory>

namespace belfry::shard {

/// A node in sharded mode. It redirects the writes and reads of the server's data path, and runs the shards that are assigned to
/// it. Its owner calls each `tick_*` from a thread of its own, because they may block. Any thread.
class ShardNode {
  public:
    /// The references outlive the node.
    struct Parts {
        FileSystem& files;
        Clock& clock;
        const config::Config& config;
        store::MetricStoreConfig metric_store;  // with parsed rules
        std::string directory;
        std::string name;
        std::string installation;  // the cluster's ID, or `single_node`
        std::string single_node;   // identifies the data directory
        datapath::DataPath& local;
        const catalog::Catalog& catalog;
        catalog::Changes& changes;
        const cluster::Leadership& leadership;
        cluster::Links* links = nullptr;  // null on a single node
        /// The cluster's leader as this node knows it, or 0. Used only with `links`.
        std::function<cluster::NodeId()> leader;
        std::function<Status(cluster::NodeId to)> move_leadership;
        events::Collector* event_collector = nullptr;  // may be null
        std::function<bool()> is_being_removed = {};   // from the cluster; may be null
    };
    /// Checks the configuration. Kafka and the bucket may be down; the status then says so.
    [[nodiscard]] static Result<std::unique_ptr<ShardNode>> open(Parts parts);
    ~ShardNode();
    ShardNode(const ShardNode&) = delete;
    ShardNode& operator=(const ShardNode&) = delete;

    /// Verifies the topic, and joins the consumer group once it exists.
    void tick_topic();
    /// Tells the other nodes which shards this one has.
    void tick_report();
    /// Opens and closes the readers that cover for other nodes. Hands over all shards once the node is being removed.
    void tick_readers();
    /// Flushes, compacts and applies retention in one shard after the other.
    void tick_maintenance();
    /// Sends the derived samples, and commits their offset with the forwarding progress.
    void tick_progress();
    void tick_span_metrics(bool is_leader) { span_metric_feed_.tick(is_leader); }
    /// Keeps the adopted shard on the node that has its partition.
    void tick_adoption();
    void tick_tails() { tail_feed_.poll(); }
    /// Writes a last checkpoint of each shard, and closes it once another node serves it. `tick_topic` must not be running.
    void stop();

    [[nodiscard]] const ShardedMetrics& metrics() const { return metrics_; }
    [[nodiscard]] const s3::Options& bucket() const { return bucket_; }
    /// A range of an object below `shards/` in the bucket, for a backup.
    /// Has the owners upload all that was acknowledged. `timeout` if that takes long; they go on with it.
    [[nodiscard]] Status checkpoint_all();
    [[nodiscard]] Result<std::string> read_object(const std::string& key, const s3::ByteRange& range) const;
    [[nodiscard]] LeaderTasks& tasks() { return tasks_; }
    [[nodiscard]] std::set<cluster::NodeId> holders() const { return directory_.holders(); }
    /// The node has verified that the topic and the bucket are its cluster's.
    [[nodiscard]] bool has_joined() const {
        const std::lock_guard lock(mutex_);
        return group_ != nullptr;
    }

    /// Starts the adoption, or completes it if its upload has ended. On the leader only.
    [[nodiscard]] Status adopt(bool deletes_local_copies);

    struct ShardFacts {
        std::optional<ShardDirectory::Entry> owner;
        std::optional<int64_t> end_offset;
        std::optional<ShardDirectory::Entry> reader = {};
    };
    struct Facts {
        std::vector<std::string> node_faults;  // those of `problems` with a subject, for any user
        std::vector<ShardFacts> shards;
        std::optional<Adoption> adoption;
        ShardFacts adopted;
        std::vector<api::ProblemFacts> problems;  // may name brokers and buckets
        bool has_single_replica = false;
        bool has_ingestion_gap = false;
        bool are_writes_failing = false;
    };
    /// `with_lag` asks Kafka for the end offsets.
    [[nodiscard]] Facts facts(bool with_lag) const;
    /// Stays true in an outage of Kafka or the bucket, which affects all nodes alike.
    [[nodiscard]] bool is_writable() const {
        return topic_->check_writable().ok() && kafka_reach_ != KafkaReach::cut_off;
    }

    /// During an ingestion gap, and until the recording rules have run again.
    [[nodiscard]] bool is_data_missing() const { return ingestion_gap_.is_open(2 * parts_.config.rules.interval_ms); }
    /// Whether the shards derive the metric from spans or lines and one is unavailable or behind.
    [[nodiscard]] bool is_incomplete(std::string_view metric) const;
    [[nodiscard]] const SpanMetricFeed& span_metric_feed() const { return span_metric_feed_; }
    [[nodiscard]] SpanMetricFeed& span_metric_feed() { return span_metric_feed_; }

    /// The longest wait for last checkpoints, at a shutdown or a rebalance.
    static constexpr int64_t HANDOVER_MS = 10'000;
    /// Then for other nodes to serve the shards of one that leaves.
    static constexpr int64_t COVERAGE_WAIT_MS = 30'000;
    static constexpr uint64_t OBJECT_READ_BYTES_MAX = 256 << 20;

  private:
    using Owners = std::map<uint32_t, std::unique_ptr<ShardOwner>>;

    ShardNode(Parts parts, s3::Options bucket, std::unique_ptr<ShardTopic> topic);
    void redirect_data_path();
    [[nodiscard]] Result<forward::Destinations> destinations();
    [[nodiscard]] s3::Client connect_to_bucket() const;
    /// Before the node joins the group.
    [[nodiscard]] Status check_bucket() const;
    [[nodiscard]] std::string instance_prefix() const;
    void suspend_while_partitioned(ShardGroup& group, bool is_topic_usable);
    void check_kafka_reach(bool is_topic_usable);
    /// If this node is the leader, to one that can write to the shards.
    void step_down(std::string_view reason);
    /// Sets `unfit_reason_` while other nodes would do better with this one's shards.
    void check_fitness();
    void on_assignment(ShardGroup::Change change, const std::vector<uint32_t>& shards);
    void release(const std::vector<uint32_t>& shards, bool writes_checkpoints);
    /// With `mutex_` held.
    [[nodiscard]] ShardOwner& owner_of(uint32_t shard);
    [[nodiscard]] bool owns_shards() const;
    /// `own` is this node's reader.
    [[nodiscard]] bool needs_reader(uint32_t shard, const std::optional<ShardReport>& own) const;
    /// Releases all shards permanently. This node serves them until others do.
    void leave();
    [[nodiscard]] ShardFacts facts_of(uint32_t shard) const;
    [[nodiscard]] static std::vector<uint32_t> with_adopted(std::vector<uint32_t> shards);
    void remove_unassigned_files();
    [[nodiscard]] std::vector<uint32_t> all_shards() const;
    [[nodiscard]] std::vector<uint32_t> unassigned_shards() const;
    void remove_checkpoint_copy(uint32_t shard) const;
    [[nodiscard]] std::vector<std::shared_ptr<ShardConsumer>> consumers() const;
    [[nodiscard]] Result<std::shared_ptr<datapath::DataPath>> find_data_path(uint32_t shard, int64_t offset) const;

    const Parts parts_;
    const cluster::NodeId self_;
    const config::Config shard_config_;
    const config::Config reader_config_ = config_of_reader(shard_config_);
    const config::Config adopted_config_ = config_of_adopted_shard(parts_.config);
    const store::MetricStoreConfig shard_metric_store_;
    const s3::Options bucket_;
    const std::unique_ptr<ShardTopic> topic_;
    FetchClients fetchers_{parts_.config.shards};
    ShardDirectory directory_;
    ThresholdMetrics thresholds_;
    LeaderTerm leader_term_;
    ShardWriter writer_;
    const ShardOwner::Parts owner_parts_;
    std::optional<forward::Destinations> own_destinations_;  // of forward.file at startup
    int64_t next_topic_check_ms_ = 0;                        // of `tick_topic`; monotonic
    int64_t join_deadline_ms_ = 0;                           // likewise
    std::optional<int64_t> partitioned_since_ms_;            // likewise
    cluster::NodeId last_successor_ = 0;                     // likewise
    std::optional<int64_t> cut_off_since_ms_;                // likewise
    int failed_checks_ = 0;                                  // likewise; of its fitness, in a row
    int64_t unfit_until_ms_ = 0;                             // likewise
    int64_t unfit_backoff_ms_ = 0;                           // likewise

    std::atomic<int64_t> complete_from_ms_{INT64_MAX};  // monotonic; see `is_incomplete`
    std::atomic<bool> lacks_broker_{false};
    std::atomic<KafkaReach> kafka_reach_{KafkaReach::uncertain};
    std::atomic<NodeFitness> fitness_{NodeFitness::untested};
    std::once_flag leave_once_;
    // Monotonic. A peer's verification admits writes in an outage of the bucket, but not if the bucket rejects this node.
    std::atomic<int64_t> trusts_peers_from_ms_{INT64_MAX};
    std::atomic<bool> is_leaving_{false};
    std::atomic<bool> is_stopping_{false};
    std::atomic<int64_t> leave_until_ms_{0};  // monotonic
    IngestionGap ingestion_gap_{parts_.files, parts_.clock, parts_.directory + "/ingestion-gap"};

    std::mutex adopt_mutex_;       // keeps the stages in order
    std::mutex assignment_mutex_;  // held while an assignment is applied; guards the next
    bool is_release_deferred_ = false;
    bool was_idle_ = false;     // no shard had an owner at the last check of the topic
    std::mutex release_mutex_;  // held while owners are given up; only its holder removes them
    std::mutex report_mutex_;   // keeps reports in order
    mutable std::mutex mutex_;  // guards the next five; taken last
    std::optional<forward::Destinations> replicated_destinations_;  // the last valid ones
    Owners owners_;
    std::shared_ptr<ShardGroup> group_;
    std::string join_error_;
    std::string unfit_reason_;
    bool is_rejected_ = false;                 // `join_error_` is the bucket's, and no outage
    std::vector<int64_t> checkpoint_offsets_;  // while `checkpoint_all` waits

    ReadServer read_server_{parts_.clock, parts_.config.query,
                            [this](uint32_t shard, int64_t offset) { return find_data_path(shard, offset); }};
    ReadExchange exchange_;
    LeaderTasks tasks_;
    const ShardReader reader_;
    SeriesAdmission admission_{parts_.config.metric, reader_};
    const ShardedMetrics metrics_{reader_, parts_.local.metrics().store()};
    const ShardedLogs logs_{reader_};
    const ShardedTraces traces_{reader_};
    TailFeed tail_feed_{reader_, parts_.local.logs().tails()};
    SpanMetricFeed span_metric_feed_{{parts_.clock, query::background_limits(parts_.config.query),
                                      parts_.config.threshold.delay_ms, thresholds_, metrics_, parts_.local.metrics(),
                                      writer_, parts_.catalog, parts_.changes}};
};

}  // namespace belfry::shard
