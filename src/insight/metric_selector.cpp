#include "insight/metric_selector.h"

#include "insight/metric_timeline.h"
#include "query/promql/literal.h"
#include "query/promql/parser.h"
#include "query/promql/print.h"

#include <algorithm>

namespace belfry::insight {

bool is_listed(std::string_view word, std::string_view list) {
    if (word.empty()) return false;
    for (size_t at = list.find(word); at != list.npos; at = list.find(word, at + 1)) {
        const size_t end = at + word.size();
        if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' ')) return true;
    }
    return false;
}

MetricWords::MetricWords(std::string_view name) : words(1) {
    bool follows_lower = false;
    for (const char c : name) {
        const bool is_upper = c >= 'A' && c <= 'Z';
        const bool is_separator = c == '_' || c == '.' || c == '-' || c == ' ';
        if (is_separator || (is_upper && follows_lower)) words.emplace_back();
        if (!is_separator) words.back() += is_upper ? static_cast<char>(c - 'A' + 'a') : c;
        follows_lower = c >= 'a' && c <= 'z';
    }
}

bool MetricWords::has_any(std::string_view list) const {
    return std::any_of(words.begin(), words.end(), [&](const std::string& word) { return is_listed(word, list); });
}

bool is_derived_metric(std::string_view name) {
    for (const std::string_view prefix : {"belfry_", "traces_", "log.", "ALERTS", "scrape_"})
        if (name.starts_with(prefix)) return true;
    return name.find(':') != name.npos;
}

MetricSelector MetricSelector::with(std::string_view more_matchers) const {
    return {name,
            fmt::format("{}{}{}", matchers, matchers.empty() || more_matchers.empty() ? "" : ", ", more_matchers)};
}

MetricSelector MetricSelector::with(model::LabelsView labels) const {
    MetricSelector out = *this;
    for (const model::Label& label : labels)
        if (label.name != model::METRIC_NAME) out = out.with(promql_matcher(label.name, "=", label.value));
    return out;
}

std::string MetricSelector::text() const {
    if (promql::print_label_name(name) == name) return matchers.empty() ? name : name + "{" + matchers + "}";
    return "{" + with(promql_matcher(model::METRIC_NAME, "=", name)).matchers + "}";
}

std::string MetricSelector::rate(int64_t interval_ms) const {
    return fmt::format("rate({}[{}m])", text(), 2 * interval_ms / 60'000 + 1);
}

std::string promql_matcher(std::string_view name, std::string_view op, std::string_view value) {
    return promql::print_label_name(name).append(op) + promql::quote(value);
}

std::vector<Evidence> promql_evidence(std::string query) {
    return {{.language = "promql", .query = std::move(query)}};
}

Result<std::vector<std::string>> list_metric_names(const CollectorInput& input, query::Context& context) {
    std::vector<std::string> names =
        TRY(input.sources.metrics.label_values(context, model::METRIC_NAME, {.range = sample_range(input.windows)}));
    std::sort(names.begin(), names.end());
    return names;
}

Status read_metric(const CollectorInput& input,
                   query::Context& context,
                   const MetricSelector& selector,
                   const VisitSeries& visit) {
    const model::TimeRange range = sample_range(input.windows);
    const model::Matchers matchers = TRY(promql::parse_selector(selector.text()));
    const auto selected = TRY(input.sources.metrics.select(context, matchers, range));
    const std::span<const query::SelectedSeries> series = selected->series();
    model::SampleColumns samples;
    for (size_t i = 0; i < series.size(); ++i) {
        TRY(selected->read(i, range, samples, context));
        if (!samples.empty()) visit(series[i].labels, samples);
    }
    return {};
}

std::optional<model::EntityRef> reporting_service(const entity::Graph& graph, model::LabelsView labels) {
    model::EntityIdentity identity = model::identify(labels);
    for (model::EntityRef& ref : graph.resolve(identity))
        if (ref.type == model::EntityType::service || ref.type == model::EntityType::dependency) return std::move(ref);
    const std::string_view job = identity.get(model::EntityField::job);  // OTLP: "namespace/name"
    const size_t slash = job.find('/');
    identity.add(model::ENTITY_SERVICE_LABEL, job.substr(slash + 1));
    if (slash != job.npos) identity.add(model::ENTITY_NAMESPACE_LABEL, job.substr(0, slash));
    return identity.entity(model::EntityType::service);
}

}  // namespace belfry::insight
