#include "alarm/transform/engine.h"

#include "alarm/transform/aggregate.h"
#include "alarm/transform/stats.h"
#include "base/checksummed_file.h"
#include "base/file.h"
#include "base/log.h"
#include "base/number.h"

namespace belfry::alarm {

Result<int64_t> TransformEngine::read_position() {
    const int64_t hour_ms = parts_.clock.now_ms() / HOUR_MS * HOUR_MS;
    const int64_t replicated_ms = std::min(parts_.replicated_position ? parts_.replicated_position() : 0, hour_ms);
    const int64_t fallback_ms = replicated_ms != 0 ? replicated_ms : hour_ms;  // the first start backfills nothing
    if (!real_file_system().exists(parts_.position_file)) return fallback_ms;
    const auto text = read_checksummed_file(real_file_system(), parts_.position_file, 64, TextFormat::text);
    if (!text.ok()) return text.error().code == Code::damaged ? Result<int64_t>(fallback_ms) : text.error();
    const auto at = parse_uint(*text);
    if (!at && replicated_ms != 0) return replicated_ms;
    if (!at)
        return make_error(Code::corrupt, "{} does not contain a timestamp; remove it to start from the current hour",
                          parts_.position_file);
    const auto position_ms = static_cast<int64_t>(*at) / HOUR_MS * HOUR_MS;
    // a clock that was set back must not end it for ever
    return std::clamp(position_ms, replicated_ms, hour_ms);
}

Status TransformEngine::save_position(int64_t position_ms) {
    if (parts_.replicate_position) TRY(parts_.replicate_position(position_ms));
    if (position_ms == next_hour_ms_) return {};
    TRY(write_checksummed_file(real_file_system(), parts_.position_file, std::to_string(position_ms),
                               TextFormat::text));
    next_hour_ms_ = position_ms;
    progress_.erase(progress_.begin(), progress_.lower_bound(position_ms));
    return {};
}

Status TransformEngine::run_due() {
    const int64_t now_ms = parts_.clock.now_ms();
    TRY(save_position(next_hour_ms_ < 0 ? TRY(read_position()) : next_hour_ms_));
    const int64_t oldest_ms = (now_ms - parts_.config.delay_ms - parts_.config.catch_up_ms) / HOUR_MS * HOUR_MS;
    if (next_hour_ms_ < oldest_ms) {
        const int64_t missed = (oldest_ms - next_hour_ms_) / HOUR_MS;
        TRY(save_position(oldest_ms));
        transform_hours_skipped_total.add(static_cast<uint64_t>(missed));
        skip_reported_until_ms_ = parts_.clock.monotonic_ms() + HOUR_MS;
        log_warn("transform", "skipped hours older than transform.catch_up", {{"hours", missed}});
    }
    Status out;
    for (int64_t hour_ms = next_hour_ms_; hour_ms + HOUR_MS + parts_.config.delay_ms <= now_ms; hour_ms += HOUR_MS) {
        const Status done = run_tenants(hour_ms);
        if (out.ok()) out = done;
        if (out.ok()) {
            TRY(save_position(hour_ms + HOUR_MS));
        } else if (is_canceled()) {
            break;
        }
    }
    return out;
}

// A repair or a warm cache can end a failure, but a lasting one must not cost the tenant's other aggregations.
bool TransformEngine::should_retry(const Error& error, int64_t hour_ms) {
    constexpr int64_t RETRY_MS = 600'000;
    if (is_canceled() || error.code == Code::unavailable || error.code == Code::try_again) return true;
    if (error.code == Code::exhausted) return false;
    const int64_t now_ms = parts_.clock.monotonic_ms();
    std::optional<int64_t>& failed_at_ms = progress_[hour_ms].failed_at_ms;
    if (!failed_at_ms) failed_at_ms = now_ms;
    return now_ms - *failed_at_ms < RETRY_MS;
}

Result<std::set<std::string>> TransformEngine::tenants_of(int64_t hour_ms) {
    const std::vector<std::string> listed = parts_.tenants();
    std::set<std::string> out(listed.begin(), listed.end());
    if (!parts_.includes_stored_tenants) return out;
    query::Context context(model::DEFAULT_TENANT, parts_.limits, parts_.clock, {.disconnected = is_canceled_});
    if (const auto stored = parts_.source.tenants(context, {hour_ms, hour_ms + HOUR_MS}); stored.ok()) {
        out.insert(stored->begin(), stored->end());
    } else if (should_retry(stored.error(), hour_ms)) {
        return stored.error();
    } else {
        count_failure();
        log_warn("transform", "cannot list the tenants of an hour; skipped those without a project or specs",
                 {{"hour_ms", hour_ms}, {"error", stored.error().message}});
    }
    return out;
}

void TransformEngine::count_failure() {
    transform_failures_total.add();
    skip_reported_until_ms_ = parts_.clock.monotonic_ms() + HOUR_MS;
}

Status TransformEngine::run_tenants(int64_t hour_ms) {
    Progress& progress = progress_[hour_ms];
    if (progress.is_complete) return {};
    Status out;
    for (const std::string& tenant : TRY(tenants_of(hour_ms))) {
        if (is_canceled()) return make_error(Code::unavailable, "the aggregation was canceled");
        const auto specs = parts_.specs(tenant);
        if (!specs || progress.finished.contains(tenant)) continue;
        if (Status done = run_hour(tenant, *specs, hour_ms); done.ok())
            progress.finished.insert(tenant);
        else
            out = std::move(done).context("tenant {}", tenant);
    }
    if (!out.ok()) return out;
    progress = {.is_complete = true};
    transform_hours_total.add();
    return {};
}

Status TransformEngine::run_hour(const std::string& tenant, const TransformSpecs& specs, int64_t hour_ms) {
    std::vector<RuleSample> samples;
    for (const TransformSpec& spec : specs.aggregations) {
        auto made = compute(tenant, specs, spec, hour_ms);
        if (!made.ok()) {
            if (should_retry(made.error(), hour_ms)) return made.error();
            count_failure();
            log_warn("transform", "skipped an aggregation",
                     {{"metric_id", spec.metric_id},
                      {"tenant", tenant},
                      {"hour_ms", hour_ms},
                      {"error", made.error().message}});
            continue;
        }
        std::move(made->begin(), made->end(), std::back_inserter(samples));
    }
    if (samples.empty()) return {};
    const SinkOutcome outcome = TRY(parts_.write(tenant, samples));
    transform_samples_total.add(samples.size() - outcome.refused);
    if (outcome.refused == 0) return {};
    count_failure();
    log_warn("transform", "the store rejected aggregation results",
             {{"samples", outcome.refused}, {"first", outcome.first_message}});
    return {};
}

Result<std::vector<RuleSample>> TransformEngine::compute(const std::string& tenant,
                                                         const TransformSpecs& specs,
                                                         const TransformSpec& spec,
                                                         int64_t hour_ms) const {
    query::Context context(tenant, parts_.limits, parts_.clock, {.disconnected = is_canceled_});
    const model::TimeRange hour{hour_ms, hour_ms + HOUR_MS};
    std::vector<TransformInput> inputs;
    for (const PreTransformSpec& input : specs.inputs) {
        if (std::find(input.metric_ids.begin(), input.metric_ids.end(), spec.metric_id) == input.metric_ids.end())
            continue;
        model::Matchers matchers;
        matchers.push_back(
            TRY(model::Matcher::make(model::Matcher::Op::equal, std::string(model::METRIC_NAME), input.event_type)));
        const auto set = TRY(parts_.source.select_merged(context, matchers, hour, spec.group_by));
        for (size_t i = 0; i < set->series().size(); ++i) {
            TransformInput one;
            one.spec = &input;
            TRY(set->read(i, hour, one.samples, context));
            if (one.samples.empty()) continue;
            one.labels = model::Labels(set->series()[i].labels);
            TRY(context.charge_memory(one.labels.bytes().size() + one.samples.size() * 16));
            inputs.push_back(std::move(one));
        }
    }
    std::vector<RuleSample> out;
    // at the hour's end: then it is known
    for (TransformOutput& result : aggregate(spec, inputs, tenant))
        out.push_back(
            {.labels = std::move(result.labels), .time_ms = hour.to_ms, .value = result.value, .histogram = nullptr});
    return out;
}

}  // namespace belfry::alarm
