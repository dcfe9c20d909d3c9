#include "shard/series_admission.h"

#include "base/log.h"

namespace belfry::shard {

void fields(auto& wire, ingest::SeriesCensus::Question& v) {
    wire(v.hash, v.labels);
}

void fields(auto& wire, ingest::SeriesCensus::Answer& v) {
    wire(v.is_known, v.metric_series, v.full_label);
}

void fields(auto& wire, ingest::SeriesCensus& v) {
    wire(v.tenant_series, v.answers);
}

namespace {

constexpr int64_t CENSUS_VALID_MS = 10'000;
constexpr int64_t CENSUS_TIMEOUT_MS = 3'000;
constexpr int64_t ADMITTED_LIFETIME_MS = 3'600'000;  // the shards forget series that have ended
constexpr size_t CACHED_REJECTIONS_MAX = 1'000'000;

LogLimiter census_error_log;

}  // namespace

Status serve_series_census(const ReadCall& call) {
    std::vector<ingest::SeriesCensus::Question> questions;
    uint32_t shard_count = 0;
    TRY(call.arguments.read(questions, shard_count));
    if (predates_sharding(call.shard) || shard_count == 0) return {};
    ingest::SeriesCensus census = call.path.metrics().dictionary().census(call.context.tenant(), questions);
    for (size_t i = 0; i < questions.size(); ++i)
        if (questions[i].hash % shard_count != call.shard) census.answers[i].full_label.clear();
    return call.out.add(census);
}

Result<ingest::SeriesCensus> SeriesAdmission::take_census(std::string_view tenant,
                                                          const std::vector<const Series*>& unknown) const {
    std::vector<ingest::SeriesCensus::Question> questions;
    for (const Series* series : unknown) {
        questions.push_back({.hash = series->hash});
        if (limits_.max_values_per_label != 0)
            questions.back().labels = model::Labels(series->labels);
        else if (limits_.max_series_per_metric != 0)
            questions.back().labels = model::Labels::from({{model::METRIC_NAME, series->labels.metric_name()}});
    }
    query::Context context(tenant, {.wall_ms_max = CENSUS_TIMEOUT_MS, .is_background = true}, reader_.clock);
    context.accept_ingestion_gap();
    ingest::SeriesCensus out{.answers = std::vector<ingest::SeriesCensus::Answer>(unknown.size())};
    for (const auto& stream :
         TRY(reader_.open(context, ReadKind::series_census, to_wire(questions, reader_.shard_count)))) {
        for (ingest::SeriesCensus one; TRY(stream->next(one));) {
            if (one.answers.size() != unknown.size()) return WireReader::malformed();
            out.tenant_series += one.tenant_series;
            for (size_t i = 0; i < unknown.size(); ++i) {
                out.answers[i].is_known = out.answers[i].is_known || one.answers[i].is_known;
                out.answers[i].metric_series += one.answers[i].metric_series;
                out.answers[i].full_label += one.answers[i].full_label;
            }
        }
    }
    return out;
}

void SeriesAdmission::decide(const std::vector<const Series*>& unknown,
                             const ingest::SeriesCensus& census,
                             uint64_t concurrent,
                             Tenant& tenant,
                             Rejections& out) const {
    const int64_t now_ms = reader_.clock.monotonic_ms();
    if (now_ms >= tenant.valid_until_ms || tenant.rejected.size() > CACHED_REJECTIONS_MAX) {
        tenant.rejected.clear();
        tenant.valid_until_ms = now_ms + CENSUS_VALID_MS;
    }
    const ingest::SeriesLimits limits{.max_series_per_tenant = limits_.max_series_per_tenant,
                                      .max_series_per_metric = limits_.max_series_per_metric,
                                      .max_values_per_label = limits_.max_values_per_label};
    uint64_t total = census.tenant_series + concurrent;
    std::map<std::string_view, uint64_t> added;  // by metric
    std::shared_ptr<const std::string> reason;
    for (size_t i = 0; i < unknown.size(); ++i) {
        const ingest::SeriesCensus::Answer& answer = census.answers[i];
        const std::string_view metric = unknown[i]->labels.metric_name();
        if (!answer.is_known && !tenant.admitted.contains(unknown[i]->hash)) {
            if (auto over = ingest::over_tenant_limit(limits, total, metric, answer.metric_series + added[metric],
                                                      answer.full_label)) {
                if (!reason || *reason != over->message)
                    reason = std::make_shared<const std::string>(std::move(over->message));
                out[unknown[i]->hash] = tenant.rejected[unknown[i]->hash] = reason;
                continue;
            }
            ++total;
            ++added[metric];
            ++tenant.created;
        }
        tenant.admitted.insert(unknown[i]->hash);
    }
    const bool has_other_limits = limits_.max_series_per_metric != 0 || limits_.max_values_per_label != 0;
    const uint64_t room = limits_.max_series_per_tenant - std::min(total, limits_.max_series_per_tenant);
    tenant.allowance = has_other_limits ? 0 : room / (2 * std::max<size_t>(reader_.directory.live_nodes(), 1));
}

void SeriesAdmission::apply(const ingest::WireBatch& batch, ingest::ValidRows& valid) {
    if (limits_.max_series_per_tenant == 0 && limits_.max_series_per_metric == 0 && limits_.max_values_per_label == 0)
        return;
    std::unique_lock lock(mutex_);
    const int64_t now_ms = reader_.clock.monotonic_ms();
    if (now_ms >= forget_ms_) {
        tenants_.clear();
        forget_ms_ = now_ms + ADMITTED_LIFETIME_MS;
    }
    std::shared_ptr<Tenant>& place = tenants_[std::string(batch.tenant)];
    const std::shared_ptr<Tenant> tenant = place ? place : (place = std::make_shared<Tenant>());
    const bool is_recent = now_ms < tenant->valid_until_ms;
    Rejections rejections;
    std::vector<const Series*> unknown;
    for (const Series& series : valid.series) {
        if (tenant->admitted.contains(series.hash)) continue;
        if (const auto known = tenant->rejected.find(series.hash); is_recent && known != tenant->rejected.end())
            rejections.insert(*known);
        else
            unknown.push_back(&series);
    }
    if (is_recent && unknown.size() <= tenant->allowance) {
        tenant->allowance -= unknown.size();
        tenant->created += unknown.size();
        for (const Series* series : unknown)
            tenant->admitted.insert(series->hash);
    } else if (!unknown.empty() && now_ms >= paused_until_ms_) {
        const uint64_t created_before = tenant->created;
        lock.unlock();
        const Result<ingest::SeriesCensus> census = take_census(batch.tenant, unknown);
        if (uint64_t more = 0; !census.ok() && census_error_log.allow(&more))
            log_warn("shard", "cannot count series across the shards; their limits apply per shard for now",
                     {{"error", census.error().message}, {"more", more}});
        lock.lock();
        if (census.ok())
            decide(unknown, *census, tenant->created - created_before, *tenant, rejections);
        else
            paused_until_ms_ = reader_.clock.monotonic_ms() + CENSUS_VALID_MS;
    }
    lock.unlock();
    if (rejections.empty()) return;
    ingest::reject_series(batch, valid, [&](const Series& series) {
        const auto found = rejections.find(series.hash);
        return found == rejections.end() ? std::string_view() : *found->second;
    });
}

}  // namespace belfry::shard
