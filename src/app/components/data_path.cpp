#include "app/components/data_path.h"

#include "app/components/cluster.h"
#include "app/keep_rules.h"
#include "base/corruption.h"
#include "base/log.h"
#include "cluster/forwarding/retry_dedup.h"
#include "cluster/replicated_log.h"
#include "datapath/agent_directory.h"
#include "datapath/disk_budget.h"
#include "datapath/missing_data.h"
#include "datapath/spare_files.h"
#include "ingest/logs/recent_requests.h"
#include "journal/inventory.h"
#include "journal/segment_log.h"

namespace belfry::app {
namespace {

// After a failover, the new leader looks for retried requests in the WAL, and consumers of the built-in topics reconnect.
constexpr int64_t FAILOVER_RETENTION_MS = 2 * cluster::RetryDedup::LOOK_BACK_MS;
constexpr int64_t MAINTAIN_MS = 1'000;
constexpr int64_t LOG_COUNTS_MS = 1'000;

}  // namespace

Result<std::unique_ptr<queue::Queue>> DataPathComponent::open_wal() const {
    queue::QueueConfig config = shared_.config.queue;
    std::unique_ptr<journal::Log> log;
    if (shared_.cluster != nullptr) {
        log = TRY(cluster::open_replicated_wal(node_context(shared_)));
        config.retention_ms = std::max(config.retention_ms, FAILOVER_RETENTION_MS);
    } else {
        journal::JournalConfig journal = shared_.config.journal;
        journal.directory = shared_.data.wal();
        journal.reserve_bytes = config.disk_preallocate_bytes;
        // Only a directory that a server has used has the topics' marker; a restored backup does not.
        if (!datapath::has_essential_file(shared_.files, shared_.data, datapath::entry::WAL) &&
            (shared_.files.exists(shared_.data.created_marker(datapath::entry::TOPICS)) ||
             datapath::is_agent_directory(shared_.files, shared_.data)))
            report_corruption(journal.directory, journal::MISSING_FILE);
        log = TRY(journal::SegmentLog::open(shared_.files, shared_.clock, std::move(journal)));
    }
    std::unique_ptr<queue::Queue> wal = TRY(queue::Queue::open(std::move(log), shared_.clock, config));
    wal->hold_for_failover(static_cast<uint32_t>(queue::Topic::logs), "retry deduplication",
                           {.from = 0, .keep_bytes = ingest::RecentRequests::CATCH_UP_BYTES_MAX});
    return wal;
}

Status DataPathComponent::open() {
    store::MetricStoreConfig metric_store = TRY(with_keep_rules(shared_.config.metric_store));
    std::unique_ptr<queue::Queue> wal = TRY(open_wal().context("open the write-ahead log"));
    datapath::Environment environment{shared_.files, shared_.clock, shared_.config, shared_.data, shared_.leadership};
    environment.event_collector = shared_.event_collector.get();
    path_ = TRY(datapath::DataPath::open(environment, std::move(wal), std::move(metric_store)));
    return {};
}

void DataPathComponent::every_minute() {
    const Status allocated = datapath::allocate_spare_files(shared_.data, shared_.config.queue.disk_preallocate_bytes);
    if (!allocated.ok()) log_warn("app", "cannot allocate the disk reserve", {{"error", allocated.error().message}});
}

Status DataPathComponent::listen() {
    every_minute();
    path_->wal().start_retention();
    if (!path_->has_stores()) return {};
    const int64_t scrub_poll_ms = datapath::ScrubSchedule::poll_ms(shared_.config.server.scrub_interval_ms);
    for (datapath::StoreComponent* store : path_->stores()) {
        threads_.emplace_back(std::string(store->entry().name), MAINTAIN_MS,
                              [store, budget = datapath::DiskBudget(*path_, shared_.clock,
                                                                    shared_.config.server.live_retention)]() mutable {
                                  store->maintain();
                                  budget.enforce(*store);
                              });
        threads_.emplace_back("scrubber", scrub_poll_ms, [store] { store->scrub_if_due(); });
    }
    return {};
}

void DataPathComponent::start() {
    if (!path_->has_stores()) return;
    path_->start();
    log_counts_.emplace("log_counts", LOG_COUNTS_MS, [this] { path_->logs().write_counts(); });
}

std::vector<TopicReader> DataPathComponent::readers() {
    std::vector<TopicReader> out;
    if (!path_->has_stores()) return out;
    for (const datapath::StoreComponent* store : path_->stores())
        out.push_back({store->topic_consumer()});
    return out;
}

Status DataPathComponent::copy_to(const SnapshotRequest& request) {
    return path_->snapshot(datapath::Layout(request.directory), request.with_head);
}

void DataPathComponent::stop() {
    for (datapath::StoreComponent* store : path_->stores())
        store->cancel();
    threads_.clear();
    log_counts_.reset();
    if (shared_.cluster != nullptr) cluster::stop_following_elections(*shared_.cluster);
    path_->stop();
}

}  // namespace belfry::app
