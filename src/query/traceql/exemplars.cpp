#include "query/traceql/exemplars.h"

#include "query/traceql/series_label.h"

namespace belfry::traceql {
namespace {

constexpr uint8_t A_PART_MAX = 2;  // exemplars that stand close together

model::Labels without_quantile(model::LabelsView labels) {
    return model::LabelsBuilder(labels).erase(QUANTILE_LABEL).erase(model::METRIC_NAME).build();
}

/// The sample whose window holds a time; nothing when there is none.
std::optional<double> value_at(const query::ResultSeries& series, int64_t time_ms, int64_t range_ms) {
    const auto& times = series.samples.times_ms;
    const auto at = std::lower_bound(times.begin(), times.end(), time_ms);
    if (at == times.end() || *at - range_ms >= time_ms) return std::nullopt;
    return series.samples.values[static_cast<size_t>(at - times.begin())];
}

}  // namespace

Exemplars::Exemplars(size_t count_max, const query::Windows& windows)
    : count_max_(count_max), windows_(windows), taken_((count_max + A_PART_MAX - 1) / A_PART_MAX) {}

Exemplars Exemplars::remainder() const {
    Exemplars out(count_max_ - picked_.size(), windows_);
    out.taken_ = taken_;
    return out;
}

size_t Exemplars::place_of(int64_t time_ms) const {
    const int64_t from_ms = windows_.start_ms(0);
    const auto length = static_cast<double>(windows_.grid.end_ms() - from_ms);
    const double share = static_cast<double>(time_ms - from_ms) / length;
    const auto parts = static_cast<double>(taken_.size());
    return static_cast<size_t>(std::clamp(share * parts, 0.0, parts - 1));
}

bool Exemplars::wants(int64_t time_ms, const model::TraceId& trace_id) const {
    if (picked_.size() >= count_max_ || taken_[place_of(time_ms)] >= A_PART_MAX) return false;
    return picked_.empty() || picked_.back().exemplar.trace_id != trace_id;
}

void Exemplars::add(model::LabelsView labels, Exemplar exemplar) {
    ++taken_[place_of(exemplar.time_ms)];
    picked_.push_back({model::Labels(labels), std::move(exemplar)});
}

std::vector<std::vector<Exemplar>> Exemplars::by_series(const std::vector<query::ResultSeries>& series,
                                                        bool own_values) const {
    std::vector<std::vector<Exemplar>> out(series.size());
    std::map<std::string, std::vector<size_t>> places;
    for (size_t i = 0; i < series.size(); ++i)
        places[without_quantile(series[i].labels).bytes()].push_back(i);
    for (const Picked& one : picked_) {
        const auto same = places.find(one.labels.bytes());
        if (same == places.end()) continue;
        Exemplar exemplar = one.exemplar;
        if (!own_values) exemplar.value = std::numeric_limits<double>::quiet_NaN();
        std::optional<size_t> best;  // of several quantiles the one that is closest
        double best_value = 0;
        for (const size_t i : same->second) {
            const auto value = value_at(series[i], exemplar.time_ms, windows_.range_ms);
            const double distance = value ? std::fabs(*value - exemplar.value) : 0;
            if (!value || (best && !(distance < std::fabs(best_value - exemplar.value)))) continue;
            best = i;
            best_value = *value;
        }
        if (!best) continue;
        if (std::isnan(exemplar.value)) exemplar.value = best_value;
        out[*best].push_back(std::move(exemplar));
    }
    for (auto& list : out)
        std::sort(list.begin(), list.end(), [](const Exemplar& a, const Exemplar& b) { return a.time_ms < b.time_ms; });
    return out;
}

}  // namespace belfry::traceql
