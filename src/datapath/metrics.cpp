#include "datapath/metrics.h"

#include "base/plural.h"
#include "codec/metric_record.h"
#include "consumer/decode_or_wait.h"
#include "ingest/logs/scrub.h"
#include "ingest/metric/exemplar_secrets.h"

namespace belfry::datapath {
namespace {

Result<std::shared_ptr<const void>> decode_metrics(std::string_view payload) {
    auto batch = std::make_shared<model::MetricBatch>();
    TRY(codec::decode_metric_record(payload, *batch));
    return std::shared_ptr<const void>(std::move(batch));
}

std::string describe_rewrites(const store::MetricStoreConfig& config, const store::MetricStoreStatus& status) {
    uint64_t aggregates = 0;
    for (const store::FileEntry& file : status.files)
        if (file.resolution_ms != 0) aggregates += file.items;
    std::string out;
    if (!config.downsample_rules.empty())
        out = fmt::format(", {}, {}", plural(config.downsample_rules.size(), "metric.downsample rule"),
                          plural(aggregates, "aggregate"));
    if (status.tombstones > 0) out += fmt::format(", {} tombstones", status.tombstones);
    return out;
}

}  // namespace

Metrics::Metrics(const Environment& with, queue::Queue& queue, store::MetricStoreConfig config)
    : StoreComponent(with,
                     queue,
                     {.entry = entry::METRICS,
                      .consumer = "metric_store",
                      .store = "metric store",
                      .section = "metric",
                      .title = "Metrics",
                      .item = "sample",
                      .decoder = consumer::decoder_for<decode_metrics>(with.leadership.alone())}),
      config_(std::move(config)) {}

Status Metrics::open_writer() {
    const Environment& with = environment();
    const ingest::MetricConfig& limits = with.config.metric;
    dictionary_ =
        std::make_unique<ingest::Dictionary>(ingest::SeriesLimits{.max_series = limits.max_series,
                                                                  .max_series_per_tenant = limits.max_series_per_tenant,
                                                                  .max_series_per_metric = limits.max_series_per_metric,
                                                                  .max_values_per_label = limits.max_values_per_label,
                                                                  .pairs_max = limits.cardinality_pairs_max,
                                                                  .budget = with.config.server.cardinality_budget,
                                                                  .is_budget_enforced = limits.is_budget_enforced});
    writer_ = std::make_unique<ingest::MetricWriter>(with.clock, wal(), *dictionary_, limits);
    if (const ingest::SpanRulesConfig& rules = with.config.span_rules; rules.redacts())
        secrets_ = std::make_shared<const ingest::LineSecrets>(TRY(ingest::LineSecrets::make(rules)));
    return {};
}

Result<store::Store*> Metrics::open_store(const std::string& directory) {
    const Environment& with = environment();
    store_ = TRY(store::MetricStore::open(store_files(), with.clock,
                                          {.dir = directory, .config = config_, .origin = with.origin}));
    return store_.get();
}

std::optional<ingest::WireBatch> Metrics::redacted(const ingest::WireBatch& batch) const {
    return secrets_ ? ingest::redact_exemplars(batch, *secrets_) : std::nullopt;
}

Result<ingest::WriteOutcome> Metrics::write_locally(const ingest::WireBatch& batch, std::string_view receiver) {
    const auto append = store_ ? &ingest::MetricWriter::write : &ingest::MetricWriter::write_standalone;
    Result<ingest::WriteOutcome> outcome = std::invoke(append, *writer_, batch, receiver);
    if (outcome.ok() || !outcome.error().message.starts_with(queue::DISK_FULL_ERROR)) return outcome;
    const ingest::WireBatch hosts = host_sampler_.select(batch, environment().clock.now_ms());
    if (!hosts.series.empty())
        (void)std::invoke(append, *writer_, hosts, "host").ok();  // the caller reports the rejection
    return outcome;
}

Result<ingest::WriteOutcome> Metrics::write(const ingest::WireBatch& batch, std::string_view receiver) {
    const std::optional<ingest::WireBatch> clean = redacted(batch);
    if (redirect_.write) return redirect_.write(clean ? *clean : batch, receiver);
    return write_locally(clean ? *clean : batch, receiver);
}

Result<ingest::WriteOutcome> Metrics::write_replicated(const ingest::WireBatch& batch, std::string_view receiver) {
    return !forward_ || environment().leadership.leads() ? write_as_leader(batch, receiver) : forward_(batch, receiver);
}

Result<ingest::WriteOutcome> Metrics::write_as_leader(const ingest::WireBatch& batch, std::string_view receiver) {
    return redirect_.write_as_leader ? redirect_.write_as_leader(batch, receiver) : write_locally(batch, receiver);
}

ingest::MetricSink Metrics::sink(std::string_view receiver) {
    return [this, receiver](const ingest::WireBatch& batch) {
        if (redirect_.write) return write(batch, receiver);
        const std::optional<ingest::WireBatch> clean = redacted(batch);
        return write_replicated(clean ? *clean : batch, receiver);
    };
}

Status Metrics::apply(const queue::Record& record, const void* decoded) {
    INVARIANT(decoded != nullptr, "records of topic metrics come decoded");
    const auto& batch = *static_cast<const model::MetricBatch*>(decoded);
    TRY(store_->apply(batch, record.offset));
    // On the leader, the writer knows more than the store.
    if ((!batch.series.empty() || !batch.deletions.empty()) && !environment().leadership.leads_now()) learn(batch);
    return {};
}

void Metrics::learn(const model::MetricBatch& batch) {
    if (std::ranges::any_of(batch.deletions, [](const auto& deletion) { return deletion.range == model::ALL_TIMES; }))
        dictionary_->log_all_again();
    model::HeadId next = 0;
    for (const auto& series : batch.series) {
        dictionary_->seed(series.id, batch.labels(series), batch.series_day);
        next = std::max(next, series.id + 1);
    }
    dictionary_->reserve_ids(next);
}

void Metrics::seed_dictionary() {
    store_->for_each_head_series([&](model::HeadId id, model::LabelsView labels, int32_t logged_day) {
        dictionary_->seed(id, labels, logged_day);
    });
    dictionary_->reserve_ids(store_->next_head_id());
}

Status Metrics::erase(std::string_view tenant, const model::Matchers& matchers, model::TimeRange range) {
    if (before_erase_) before_erase_();
    TRY(prepare_deletion());
    const uint64_t offset = TRY(redirect_.erase ? redirect_.erase({std::string(tenant), matchers, range})
                                                : writer_->erase(tenant, matchers, range));
    return wait_for_deletion(offset);
}

void Metrics::after_maintenance() {
    if (dictionary_->has_retired_series()) dictionary_->set_indexed_series(store_->status().head_series);
}

void Metrics::add_status(api::StatusFacts& out) const {
    const store::MetricStoreStatus status = store_->status();
    add_limit(out, "metric.max_series", environment().config.metric.max_series, dictionary_->series_count(), "series");
    if (const model::CardinalityLimit label = dictionary_->largest_label(); label.value > 0)
        add_limit(out, label.key, label.value, label.used, "values");
    if (const auto& budget = environment().config.server.cardinality_budget;
        budget && dictionary_->limits().is_budget_enforced)
        add_limit(out, std::string(CardinalityBudget::KEY), budget->bytes_max(), budget->used_bytes(), "bytes");
    add_offender(out, "series", "New series are rejected", dictionary_->offender(environment().clock.now_ms()));
    add_limit(out, "metric.tombstones_max", config_.tombstones_max, status.tombstones, "deletions");
    add_store_status(status,
                     {.retention_ms = current_retention_ms(config_),
                      .retention_bytes = config_.retention_bytes,
                      .retention_rules = config_.retention_rules.size(),
                      .head_bytes_max = config_.head_bytes_max,
                      .head_bytes = status.head_bytes,
                      .head_items = status.head_samples,
                      .stored_items = status.stored_samples,
                      .series = status.head_series,
                      .detail = describe_rewrites(config_, status)},
                     out);
    if (const int64_t age_ms = environment().clock.now_ms() - status.oldest_ms; status.oldest_ms > 0 && age_ms > 0)
        out.stores.back().kept += fmt::format(", {:.1f} days stored", static_cast<double>(age_ms) / store::DAY_MS);
    out.memory.parts.push_back({.title = "metrics: names and labels", .bytes = status.index_bytes});
    out.memory.parts.push_back({.title = "series dictionary", .bytes = dictionary_->memory_bytes()});
}

}  // namespace belfry::datapath
