#include "datapath/data_path.h"

#include "datapath/agent_directory.h"
#include "datapath/wal_status.h"
#include "trend/runner.h"

namespace belfry::datapath {
namespace {

ingest::MetricSink derived_sink(const Environment& with, const ingest::MetricSink& sink) {
    return with.wrap_derived_sink ? with.wrap_derived_sink(sink) : sink;
}

/// Span names beyond the limit are counted in overflow rows, so service totals stay correct, unlike with rejected series.
trend::TrendConfig within_budget(trend::TrendConfig config, const Environment& with) {
    constexpr uint64_t BUDGET_BYTES_PER_ROW = 48 << 10;  // twice the cost of a row's series
    constexpr uint64_t BUDGET_BYTES_PER_WAITING_SPAN = 512;
    constexpr uint64_t BUDGET_BYTES_MIN = 16 << 20;
    const auto& budget = with.config.server.cardinality_budget;
    // All nodes of a cluster must derive the same rows from the WAL, whatever their memory.
    if (!budget || !with.config.metric.is_budget_enforced || !with.leadership.alone()) return config;
    const uint64_t bytes = std::max(budget->bytes_max(), BUDGET_BYTES_MIN);
    config.rows_max = std::min(config.rows_max, bytes / BUDGET_BYTES_PER_ROW);
    config.waiting_spans_max = std::min(config.waiting_spans_max, bytes / BUDGET_BYTES_PER_WAITING_SPAN);
    return config;
}

}  // namespace

DataPath::DataPath(const Environment& with, std::unique_ptr<queue::Queue> wal, store::MetricStoreConfig metric_store)
    : wal_(std::move(wal)),
      metrics_(with, *wal_, std::move(metric_store)),
      traces_(with, *wal_),
      logs_(with, *wal_, derived_sink(with, metrics_.sink("logs"))),
      blobs_(with, *wal_) {}

DataPath::~DataPath() {
    stop();
}

Result<std::unique_ptr<DataPath>> DataPath::open(const Environment& with,
                                                 std::unique_ptr<queue::Queue> wal,
                                                 store::MetricStoreConfig metric_store) {
    if (with.config.forward.only) TRY(prepare_agent_directory(with, *wal, metric_store));
    std::unique_ptr<DataPath> path(new DataPath(with, std::move(wal), std::move(metric_store)));
    path->has_stores_ = !with.config.forward.only;
    for (StoreComponent* store : path->stores_)
        TRY(path->has_stores_ ? store->open() : store->open_writer());
    if (!path->has_stores_) return path;
    TRY(path->open_span_metrics(with));
    constexpr int64_t DELETION_DELAY_MS_MAX = 2'000;  // short, because a deletion may have to free a full disk
    path->metrics_.before_erase([&self = *path] { self.settle_derived_metrics(DELETION_DELAY_MS_MAX); });
    return path;
}

Status DataPath::open_span_metrics(const Environment& with) {
    constexpr uint64_t SPAN_METRIC_WRITERS = 32;
    // Every node counts, and the leader writes.
    const auto sink = [&leadership = with.leadership,
                       write = derived_sink(with, metrics_.sink("trend"))](const ingest::WireBatch& batch) {
        return leadership.leads_now() ? write(batch) : Result<ingest::WriteOutcome>(ingest::WriteOutcome());
    };
    span_metrics_ =
        TRY(trend::TrendRunner::open(
                {.queue = *wal_,
                 .files = with.files,
                 .clock = with.clock,
                 .path = with.data.span_metrics(),
                 .config = within_budget(
                     {.writers_max = SPAN_METRIC_WRITERS, .fills_gaps = with.watermark_ms != nullptr}, with),
                 .sink = sink,
                 .replicated = !with.leadership.alone(),
                 .watermark_ms = with.watermark_ms})
                .context("open the span metrics"));
    return {};
}

int64_t DataPath::span_metrics_written_ms() const {
    return span_metrics_->written_ms();
}

void DataPath::start() {
    if (!has_stores_) return;
    metrics_.seed_dictionary();
    span_metrics_->start();
    is_started_ = true;
}

void DataPath::settle_derived_metrics(int64_t timeout_ms) {
    logs_.topic_consumer().settle(timeout_ms);
    logs_.write_counts();
    span_metrics_->settle(timeout_ms);
}

void DataPath::add_status(api::StatusFacts& out) const {
    const auto wal_row = static_cast<ptrdiff_t>(out.stores.size());
    add_wal_status(*wal_, out);                      // first, because the stores add their errors to its consumers
    if (!has_stores_) return logs_.add_status(out);  // the stream limits also apply to an agent
    for (const StoreComponent* store : stores_)
        store->add_status(out);
    std::rotate(out.stores.begin() + wal_row, out.stores.begin() + wal_row + 1, out.stores.end());
}

// The metric store comes last, so that it has the samples that the others have produced.
Status DataPath::snapshot(const Layout& target, bool with_head) {
    TRY(span_metrics_->copy_to(target.span_metrics()).context("snapshot of the span metrics"));
    for (auto store = stores_.rbegin(); store != stores_.rend(); ++store)
        TRY((*store)->snapshot(target, with_head));
    return {};
}

void DataPath::stop() {
    if (std::exchange(is_stopped_, true)) return;
    if (span_metrics_) span_metrics_->stop();
    if (is_started_) logs_.write_counts();
    for (auto store = stores_.rbegin(); store != stores_.rend(); ++store)
        (*store)->stop();
    logs_.close_tails();
    wal_->housekeep_now();
    wal_->close();
}

}  // namespace belfry::datapath
