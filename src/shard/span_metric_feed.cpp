#include "shard/span_metric_feed.h"

#include "base/log.h"
#include "query/metric_store_source.h"
#include "shard/merge_starts.h"
#include "shard/span_metric_merge.h"

namespace belfry::shard {
namespace {

constexpr int64_t FEED_DELAY_MS = 1'500;  // an idle shard writes its samples that late
constexpr int64_t FEED_RANGE_MS_MAX = 120'000;
constexpr int64_t FEED_CATCH_UP_MS_MAX = 3'600'000;
constexpr int64_t FEED_LAG_MS_MAX = 60'000;
constexpr size_t FEED_BATCH_SERIES = 10'000;

LogLimiter feed_log;

bool is_shard_outage(const Error& error) {
    return may_pass(error.code) && error.code != Code::timeout && !query::is_pool_exhausted(error);
}

/// The time of the newest merged sample in `range`, or its start.
Result<int64_t> newest_merged_ms(const store::MetricStore& store,
                                 query::Context& context,
                                 const model::Matchers& matchers,
                                 model::TimeRange range) {
    const auto stored = TRY(query::MetricStoreSource(store).select(context, matchers, range));
    int64_t out = range.from_ms;
    model::SampleColumns newest;
    for (size_t i = 0; i < stored->series().size(); ++i) {
        TRY(stored->read_newest(i, range, false, newest, context));
        if (!newest.empty()) out = std::max(out, newest.times_ms.back());
    }
    return out;
}

/// The engine combines comparisons after each batch, so all series of a service are in one.
std::vector<std::vector<MergedSeries>> batches_of(std::vector<MergedSeries> all) {
    std::vector<std::vector<MergedSeries>> out(1 + all.size() / FEED_BATCH_SERIES);
    for (MergedSeries& series : all) {
        const uint64_t owner = hash64(series.labels.get("service")) + hash64(series.labels.get("client"));
        out[owner % out.size()].push_back(std::move(series));
    }
    return out;
}

ingest::WireBatch merged_samples_at(std::string_view tenant, std::span<const MergedSeries> all, int64_t time_ms) {
    ingest::WireBatch batch{.decoder = &ingest::canonical_label_decoder(), .tenant = tenant};
    const int64_t previous_ms = time_ms - SPAN_METRIC_INTERVAL_MS;
    for (const auto& [labels, samples, sharded_from_ms] : all) {
        const auto row =
            static_cast<size_t>(std::ranges::lower_bound(samples.times_ms, time_ms) - samples.times_ms.begin());
        if (time_ms < sharded_from_ms || row == samples.size() || samples.times_ms[row] != time_ms) continue;
        // A counter's leading zero is backdated, and is written with the next sample.
        const bool has_previous = row > 0 && samples.times_ms[row - 1] == previous_ms;
        const bool is_counter = model::shard_merge_of(labels.view().metric_name()) == model::ShardMerge::sum;
        if (is_counter && !has_previous && samples.values[row] == 0) continue;
        batch.add_series(labels.bytes());
        if (is_counter && has_previous && samples.values[row - 1] == 0) batch.add_sample(previous_ms, 0);
        batch.add_sample(time_ms, samples.values[row]);
    }
    return batch;
}

/// Writes the samples of one interval, so that the engine sees each value. Returns how many were rejected.
Result<uint64_t> write_merged(ShardWriter& writer,
                              std::string_view tenant,
                              std::span<const std::vector<MergedSeries>> groups,
                              int64_t time_ms) {
    std::vector<ingest::WireBatch> batches;
    for (const std::vector<MergedSeries>& group : groups)
        if (ingest::WireBatch batch = merged_samples_at(tenant, group, time_ms); !batch.series.empty())
            batches.push_back(std::move(batch));
    uint64_t rejected = 0;
    if (batches.empty()) return rejected;
    for (const ingest::WriteOutcome& outcome : TRY(writer.write_derived(batches)))
        rejected += outcome.rejected_samples;
    return rejected;
}

}  // namespace

Status SpanMetricFeed::advance(const std::string& tenant,
                               const ThresholdMetrics::Merged& wanted,
                               Progress& progress) const {
    using model::Matcher;
    int64_t& written_ms = progress.written_ms;
    const int64_t now_ms = parts_.clock.now_ms();
    const int64_t oldest_ms = now_ms - FEED_CATCH_UP_MS_MAX;
    const bool is_recovering = written_ms < oldest_ms || written_ms > now_ms;
    if (!is_recovering && now_ms < written_ms + SPAN_METRIC_INTERVAL_MS + FEED_DELAY_MS) return {};
    std::string names;
    int64_t earliest_ms = now_ms;
    for (const auto& [name, since_ms] : wanted) {
        earliest_ms = std::min(earliest_ms, since_ms);
        names += fmt::format(R"({}\Q{}\E)", names.empty() ? "" : "|", name);
    }
    const Matcher any_name = TRY(Matcher::make(Matcher::Op::regex, std::string(model::METRIC_NAME), names));
    const model::Matchers matchers = with_all_shards({any_name});
    query::Context context(tenant, parts_.limits, parts_.clock);
    context.accept_ingestion_gap();
    parts_.local_metrics.catch_up();
    if (is_recovering) {
        const int64_t newest_ms =
            TRY(newest_merged_ms(parts_.local_metrics.store(), context, matchers, {oldest_ms, now_ms + 1}));
        // The previous leader may have written only some series of its last interval.
        const int64_t complete_ms = newest_ms - SPAN_METRIC_INTERVAL_MS;
        progress.origin_ms = complete_ms;
        written_ms = std::max({earliest_ms, oldest_ms, complete_ms});
        written_ms -= written_ms % SPAN_METRIC_INTERVAL_MS;
    }
    const int64_t to_ms = std::min(written_ms + FEED_RANGE_MS_MAX, now_ms - now_ms % SPAN_METRIC_INTERVAL_MS);
    const int64_t from_ms = std::min(written_ms, progress.origin_ms.value_or(written_ms));
    MergedSpanMetric merged = TRY(parts_.source.merge(context, matchers, {from_ms, to_ms + 1}));
    uint64_t rejected = 0;
    for (MergedSeries& series : merged.series)
        if (const auto since = wanted.find(series.labels.view().metric_name()); since != wanted.end())
            series.sharded_from_ms = std::max(series.sharded_from_ms, since->second + 1);
    const auto batches = batches_of(std::move(merged.series));
    for (; written_ms + SPAN_METRIC_INTERVAL_MS <= merged.complete_ms; written_ms += SPAN_METRIC_INTERVAL_MS) {
        rejected += TRY(write_merged(parts_.writer, tenant, batches, written_ms + SPAN_METRIC_INTERVAL_MS));
        progress.origin_ms.reset();
    }
    if (rejected == 0) return {};
    return make_error(Code::exhausted, "the leader has rejected {} merged samples; check its series limits", rejected);
}

Status SpanMetricFeed::catch_up(const std::string& tenant,
                                const ThresholdMetrics::Merged& wanted,
                                Progress& progress) const {
    for (;;) {
        const int64_t before_ms = progress.written_ms;
        TRY(advance(tenant, wanted, progress));
        if (progress.written_ms - before_ms < FEED_RANGE_MS_MAX) return {};
    }
}

void SpanMetricFeed::set_transforms(std::function<TransformCounters()> counters) {
    const std::lock_guard lock(mutex_);
    transforms_ = std::move(counters);
}

// A tenant that is found late, as after a failure, keeps its counts of the last hour.
void SpanMetricFeed::refresh_stored_tenants() {
    if (parts_.clock.monotonic_ms() < next_listing_ms_) return;
    query::Context context(model::DEFAULT_TENANT, parts_.limits, parts_.clock);
    context.accept_ingestion_gap();
    const int64_t now_ms = parts_.clock.now_ms();
    if (auto found = parts_.source.tenants(context, {now_ms - FEED_CATCH_UP_MS_MAX, now_ms + 1}); found.ok())
        stored_tenants_ = *std::move(found);
    next_listing_ms_ = parts_.clock.monotonic_ms() + SPAN_METRIC_INTERVAL_MS;
}

ThresholdMetrics::MergedByTenant SpanMetricFeed::wanted_metrics(TransformCounters counters) {
    ThresholdMetrics::MergedByTenant out = *parts_.thresholds.merged();
    if (!counters.of_other_tenants.empty()) {
        refresh_stored_tenants();
        counters.by_tenant.try_emplace(std::string(model::DEFAULT_TENANT), counters.of_other_tenants);
        for (const std::string& tenant : stored_tenants_)
            counters.by_tenant.try_emplace(tenant, counters.of_other_tenants);
        for (const auto& [tenant, metrics] : out)
            counters.by_tenant.try_emplace(tenant, counters.of_other_tenants);
    }
    for (const auto& [tenant, names] : counters.by_tenant)
        for (const std::string& name : names)
            out[tenant].try_emplace(name, parts_.clock.now_ms());
    const Status saved = sync_merge_starts(out, parts_.catalog, parts_.changes, parts_.clock.now_ms());
    if (uint64_t more = 0; !saved.ok() && feed_log.allow(&more))
        log_warn("shard", "cannot save the start times of merged span metrics; retrying",
                 {{"error", saved.error().message}, {"more", more}});
    return out;
}

void SpanMetricFeed::tick(bool is_leader) {
    std::unique_lock lock(mutex_);
    if (!is_leader || !transforms_) return progress_.clear();
    TransformCounters counters = transforms_();
    lock.unlock();
    const ThresholdMetrics::MergedByTenant wanted = wanted_metrics(std::move(counters));
    lock.lock();
    std::erase_if(progress_, [&](const auto& entry) { return !wanted.contains(entry.first); });
    for (const auto& [tenant, metrics] : wanted) {
        Progress progress = progress_[tenant];
        if (parts_.clock.monotonic_ms() < progress.due_ms) continue;
        lock.unlock();
        const int64_t from_ms = progress.written_ms;
        const Status advanced = catch_up(tenant, metrics, progress);
        if (!advanced.ok() || progress.written_ms != from_ms)
            progress.is_failing = !advanced.ok() && !is_shard_outage(advanced.error());
        if (progress.is_failing) progress.origin_ms.reset();  // its range may exceed a query limit
        if (!advanced.ok()) progress.due_ms = parts_.clock.monotonic_ms() + SPAN_METRIC_INTERVAL_MS / 2;
        if (uint64_t more = 0; !advanced.ok() && feed_log.allow(&more))
            log_warn("shard", "cannot merge span metrics",
                     {{"tenant", tenant}, {"error", advanced.error().message}, {"more", more}});
        lock.lock();
        progress_[tenant] = progress;
        if (!advanced.ok() && !progress.is_failing) return;  // each tenant would wait for the same shard
    }
}

bool SpanMetricFeed::is_behind(std::string_view tenant) const {
    const std::lock_guard lock(mutex_);
    const auto found = progress_.find(tenant);
    // The last sample of a period is one interval before its end.
    const int64_t period_end_ms = parts_.clock.now_ms() - parts_.alarm_delay_ms;
    return found == progress_.end() || found->second.written_ms <= period_end_ms - 2 * SPAN_METRIC_INTERVAL_MS;
}

std::string SpanMetricFeed::problem() const {
    const std::lock_guard lock(mutex_);
    int64_t lag_ms = 0;
    for (const auto& [tenant, progress] : progress_) {
        if (progress.is_failing)
            return "Span metrics cannot be merged, so threshold alarms and transforms on them can be wrong; see the "
                   "server log.";
        if (progress.written_ms != 0) lag_ms = std::max(lag_ms, parts_.clock.now_ms() - progress.written_ms);
    }
    if (lag_ms <= FEED_LAG_MS_MAX) return {};
    return fmt::format(
        "Merged span metrics lag by {} s, so threshold alarms on them keep their state; check `belfry shards status` "
        "and the leader's CPU.",
        lag_ms / 1'000);
}

}  // namespace belfry::shard
