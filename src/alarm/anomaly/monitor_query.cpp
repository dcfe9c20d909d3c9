#include "alarm/anomaly/monitor_query.h"

#include "query/promql/print.h"

#include <algorithm>

namespace belfry::alarm {
namespace {

constexpr int64_t CADENCE_MINUTES[] = {2, 5, 10, 15, 30, 60};
constexpr std::string_view CADENCE_WINDOWS[] = {"15m", "6h", "7d"};  // tried until one has enough samples
constexpr size_t CADENCE_SAMPLES_ENOUGH = 12;
constexpr size_t CADENCE_SAMPLES_MIN = 4;
constexpr uint64_t CADENCE_SAMPLES_READ_MAX = 2'000'000;  // only frequent samples are that many

int64_t median_gap(std::vector<int64_t>& gaps) {
    const auto middle = gaps.begin() + std::ssize(gaps) / 2;
    std::nth_element(gaps.begin(), middle, gaps.end());
    return *middle;
}

}  // namespace

std::optional<int64_t> MonitorQuery::sample_interval(const promql::VectorSelector& selector, int64_t at_ms) const {
    promql::VectorSelector plain;
    plain.name = selector.name;
    plain.matchers = selector.matchers;
    query::BudgetLimits limits = sources_.limits;
    if (limits.samples_max == 0 || limits.samples_max > CADENCE_SAMPLES_READ_MAX)
        limits.samples_max = CADENCE_SAMPLES_READ_MAX;
    std::optional<int64_t> out;
    for (const std::string_view window : CADENCE_WINDOWS) {
        query::Context context(monitor_.tenant, limits, sources_.clock, sources_.client);
        const auto raw =
            sources_.stores.engine.run_instant(fmt::format("{}[{}]", promql::print(plain), window), at_ms, {}, context);
        if (!raw.ok()) return !out && raw.error().code == Code::exhausted ? MONITOR_STEP_MS_DEFAULT : out;
        std::vector<int64_t> gaps;
        size_t most_samples = 0;
        for (const query::ResultSeries& series : raw->series) {
            const auto& times = series.samples.times_ms;
            if (times.empty()) return MONITOR_STEP_MS_DEFAULT;  // native histograms
            most_samples = std::max(most_samples, times.size());
            for (size_t i = 1; i < times.size(); ++i)
                gaps.push_back(times[i] - times[i - 1]);
        }
        if (most_samples >= CADENCE_SAMPLES_MIN) out = median_gap(gaps);
        if (most_samples >= CADENCE_SAMPLES_ENOUGH) break;
    }
    return out;
}

std::optional<int64_t> MonitorQuery::interval_of(const promql::Expr& expr, int64_t at_ms) const {
    if (const auto* selector = promql::try_as<promql::VectorSelector>(expr)) return sample_interval(*selector, at_ms);
    std::optional<int64_t> out;
    if (const auto* range = promql::try_as<promql::MatrixSelector>(expr)) {
        out = sample_interval(*range->selector, at_ms);
        return out ? std::min(*out, range->range_ms) : out;  // a longer step would skip samples
    }
    for (const promql::Expr* child : promql::children(expr)) {
        if (out && *out <= MONITOR_STEP_MS_DEFAULT) break;
        if (const auto interval = interval_of(*child, at_ms)) out = std::min(out.value_or(*interval), *interval);
    }
    return out;
}

Cadence MonitorQuery::cadence(int64_t at_ms) const {
    if (monitor_.step_ms) return {.step_ms = *monitor_.step_ms};
    if (!monitor_.parsed.whole) return {};
    const std::optional<int64_t> interval_ms = interval_of(*monitor_.parsed.whole, at_ms);
    if (!interval_ms) return {.is_guess = true};
    Cadence out;
    const int64_t with_jitter_ms = *interval_ms + *interval_ms / 10;
    for (const int64_t minutes : CADENCE_MINUTES)
        if (minutes * 60'000 <= with_jitter_ms) out.step_ms = minutes * 60'000;
    out.lookback_ms = std::max(out.lookback_ms, *interval_ms + *interval_ms / 2);
    return out;
}

Result<std::vector<query::ResultSeries>> MonitorQuery::read(int64_t first_ms,
                                                            int64_t last_ms,
                                                            const Cadence& cadence) const {
    query::Context context(monitor_.tenant, sources_.limits, sources_.clock, sources_.client);
    TRY(context.check());
    promql::QueryResult result =
        TRY(ask(sources_.stores, monitor_.parsed, {.start_ms = first_ms, .end_ms = last_ms, .step_ms = cadence.step_ms},
                {.lookback_ms = cadence.lookback_ms, .default_step_ms = cadence.step_ms}, context));
    if (result.kind == promql::QueryResult::Kind::scalar) {
        query::ResultSeries& only = result.series.emplace_back();
        only.samples.times_ms.push_back(last_ms);
        only.samples.values.push_back(result.scalar);
    }
    for (query::ResultSeries& series : result.series) {
        model::LabelsBuilder labels(series.labels.view());
        labels.erase(model::METRIC_NAME);
        series.labels = labels.build();
    }
    return std::move(result.series);
}

}  // namespace belfry::alarm
