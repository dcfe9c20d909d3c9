#include "app/components/metrics.h"

#include "app/keep_rules.h"
#include "consumer/decode_or_wait.h"

namespace belfry::app {
namespace {

constexpr int64_t MAINTAIN_MS = 500;       // the store looks what is due; mostly nothing
constexpr int64_t ERASE_WAIT_MS = 60'000;  // a seal and a fold

}  // namespace

Status MetricComponent::open() {
    const config::Config& config = shared_.config;
    TRY(log_.check_not_lost(queue::Topic::metrics, shared_.data.metrics() + "/manifest", "all samples"));
    store::MetricStoreConfig keeping = TRY(with_keep_rules(config.metric_store));
    store_ =
        TRY(store::MetricStore::open(shared_.files, shared_.clock,
                                     {.dir = shared_.data.metrics(), .config = std::move(keeping), .crash_point = {}})
                .context("open the metric store"));
    consumer::MetricStage::Listener learns;
    if (!shared_.leadership.alone()) learns = [this](const model::MetricBatch& batch) { learn(batch); };
    stage_ = std::make_unique<consumer::MetricStage>(*store_, std::move(learns));
    consumer_ = std::make_unique<consumer::TopicConsumer>(
        log_.queue(), static_cast<uint32_t>(queue::Topic::metrics),
        consumer::decoder_for<consumer::MetricStage::decode>(shared_.leadership.alone()));
    consumer_->add_stage(*stage_);
    dictionary_ = std::make_unique<ingest::Dictionary>(
        ingest::SeriesLimits{.max_series = config.metric.max_series,
                             .max_series_per_tenant = config.metric.max_series_per_tenant,
                             .max_series_per_metric = config.metric.max_series_per_metric,
                             .max_values_per_label = config.metric.max_values_per_label,
                             .pairs_max = config.metric.cardinality_pairs_max});
    writer_ = std::make_unique<ingest::MetricWriter>(shared_.clock, log_.queue(), *dictionary_, config.metric);
    runner_.emplace(*store_, *consumer_, shared_.clock, "metric store");
    return consumer_->start().context("start the metric consumer");
}

ingest::MetricSink MetricComponent::sink(std::string_view receiver) {
    return [this, receiver](const ingest::WireBatch& batch) {
        return pass_on_ && !shared_.leadership.leads() ? pass_on_(batch, receiver) : writer_->write(batch, receiver);
    };
}

// So this node can give ids as soon as it is elected.
void MetricComponent::learn(const model::MetricBatch& batch) {
    if (shared_.leadership.leads_now()) return;  // the writer knows more than the store
    if (std::any_of(batch.deletions.begin(), batch.deletions.end(),
                    [](const auto& deletion) { return deletion.range == model::ALL_TIMES; }))
        dictionary_->log_all_again();
    model::HeadId next = 0;
    for (const auto& series : batch.series) {
        dictionary_->seed(series.id, batch.labels(series), batch.series_day);
        next = std::max(next, series.id + 1);
    }
    dictionary_->reserve_ids(next);
}

Status MetricComponent::listen() {
    runner_->start("maintenance", MAINTAIN_MS);
    return {};
}

// The dictionary learns every series of the store before anything is written.
void MetricComponent::start() {
    store_->for_each_head_series([&](model::HeadId id, model::LabelsView labels, int32_t logged_day) {
        dictionary_->seed(id, labels, logged_day);
    });
    dictionary_->reserve_ids(store_->next_head_id());
}

Status MetricComponent::erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) {
    const uint64_t offset = TRY(writer_->erase(tenant, matchers, range));
    const bool waited = consumer_->wait_applied(offset + 1, ERASE_WAIT_MS);
    for (const consumer::StageStatus& stage : consumer_->status()) {
        if (stage.state == consumer::StageState::retrying) {
            return make_error(Code::try_again, "the deletion is recorded, but {} is blocked: {}", stage.name,
                              stage.error);
        }
    }
    if (waited) return {};
    return make_error(Code::timeout, "the deletion is recorded and will be applied, but did not finish within {} ms",
                      ERASE_WAIT_MS);
}

Status MetricComponent::copy_to(const SnapshotRequest& request) {
    return store_->snapshot(request.directory + "/metrics", request.with_head).context("snapshot of the metric store");
}

void MetricComponent::stop() {
    runner_->stop();
}

}  // namespace belfry::app
