#include "app/cli/history/handover.h"

#include "base/plural.h"
#include "http/url.h"
#include "query/promql/print.h"

#include <fmt/ranges.h>

#include <cmath>
#include <set>

namespace belfry::app {
namespace {

constexpr int64_t COMPARED_MS = 30 * 86'400'000LL;
/// A few series of each target. Belfry's host collector and object state are no scrape targets, and so need more than `up`.
constexpr const char* TARGET_SERIES = R"({__name__=~"up|node_load1|kube_node_info"})";

model::Labels labels_of_json(const JsonView& object) {
    model::LabelsBuilder out;
    for (const std::string& name : object.keys())
        out.set(name, object.string_or(name, ""));
    return out.build();
}

Result<JsonView> instant_vector(const TimeWindows::GetJson& get, const std::string& query) {
    return TRY(get("/api/v1/query?query=" + http::percent_encode(query))).get("data").get("result");
}

/// Equal for two series that measure the same thing.
std::string measured_by(model::LabelsView series) {
    const std::string_view name = series.get(model::METRIC_NAME);
    return fmt::format("{} {:?} {}", name, series.get("job"),
                       series.get(name == "kube_node_info" ? "node" : "instance"));
}

model::Labels with_external_labels(model::LabelsView series, const ingest::scrape::TextPairs& labels) {
    model::LabelsBuilder out(series);
    for (const auto& [name, value] : labels)
        if (series.get(name).empty()) out.set(name, value);
    return out.build();
}

/// Other sites may have the same jobs and instances. They differ in a label that both series have, or in `cluster`.
bool is_of_other_site(model::LabelsView own, model::LabelsView source) {
    for (const model::Label& label : own) {
        const std::string_view value = source.get(label.name);
        if (value != label.value && label.name != "instance" && (!value.empty() || label.name == "cluster"))
            return true;
    }
    return false;
}

/// The time of the first sample of `own`. `imported` may have more labels, and must not match.
Result<std::optional<int64_t>> first_sample_ms(const TimeWindows::GetJson& get,
                                               model::LabelsView own,
                                               model::LabelsView imported) {
    std::set<std::string> matchers;
    for (const model::LabelsView labels : {own, imported})
        for (const model::Label& label : labels)
            matchers.insert(fmt::format("{:?}={:?}", label.name, own.get(label.name)));
    const std::string query = fmt::format("min(ts_of_first_over_time({{{}}}[10y]))", fmt::join(matchers, ","));
    const JsonView result = TRY(instant_vector(get, query));
    if (result.size() == 0) return std::optional<int64_t>();
    const std::string seconds = result.at(0).get("value").at(1).as_string().value_or("0");
    return std::optional<int64_t>(std::llround(1000 * std::strtod(seconds.c_str(), nullptr)));
}

Result<std::set<std::string>> reporting_hosts(const TimeWindows::GetJson& get, std::string_view window) {
    const JsonView result = TRY(instant_vector(get, fmt::format("count_over_time(node_load1[{}])", window)));
    std::set<std::string> out;
    for (size_t i = 0; i < result.size(); ++i)
        out.insert(result.at(i).get("metric").string_or("instance", ""));
    return out;
}

}  // namespace

Result<bool> Handover::receives_label(const Servers& servers, model::Label label) {
    const std::string selector = fmt::format("up{{{}={:?}}}", promql::print_label_name(label.name), label.value);
    const std::string path = "/api/v1/labels?" + selection_params({0, OPEN_END_MS}, {selector});
    if (TRY(servers.belfry(path)).get("data").size() == 0) return false;
    return TRY(servers.source(path)).get("data").size() == 0;
}

Result<Handover> Handover::find(const Servers& servers, const ExternalLabels& labels, int64_t now_ms) {
    Handover out;
    const std::set<std::string> monitored = TRY(reporting_hosts(servers.belfry, "2m"));
    out.has_unmonitored_hosts_ = !std::ranges::includes(monitored, TRY(reporting_hosts(servers.source, "5m")));
    // Only current series, because those that have ended may come from an earlier import.
    const JsonView own_series = TRY(instant_vector(servers.belfry, TARGET_SERIES));
    if (own_series.size() == 0) return out;
    const std::string params = selection_params({now_ms - COMPARED_MS, now_ms + 1}, {TARGET_SERIES});
    const JsonView source_series = TRY(servers.source("/api/v1/series?" + params)).get("data");
    std::multimap<std::string, model::Labels> imported;
    std::set<std::string> imported_bytes;
    for (size_t i = 0; i < source_series.size(); ++i) {
        const model::Labels written = with_external_labels(labels_of_json(source_series.at(i)).view(), labels.kept);
        imported_bytes.insert(written.bytes());
        imported.emplace(measured_by(written.view()), written);
    }
    for (size_t i = 0; i < own_series.size(); ++i) {
        const model::Labels own = labels_of_json(own_series.at(i).get("metric"));
        if (imported_bytes.contains(own.bytes())) continue;
        const auto [begin, end] = imported.equal_range(measured_by(own.view()));
        for (auto entry = begin; entry != end; ++entry) {
            const model::LabelsView source = entry->second.view();
            if (is_of_other_site(own.view(), with_external_labels(source, labels.all).view())) continue;
            const std::optional<int64_t> first_ms = TRY(first_sample_ms(servers.belfry, own.view(), source));
            if (!first_ms) continue;
            const std::pair<std::string, std::string> target(source.get("job"), source.get("instance"));
            int64_t& time_ms = out.times_ms_.try_emplace(target, *first_ms).first->second;
            time_ms = std::min(time_ms, *first_ms);
        }
    }
    return out;
}

std::optional<int64_t> Handover::time_of(model::LabelsView series) const {
    if (times_ms_.empty()) return std::nullopt;
    const auto found = times_ms_.find({std::string(series.get("job")), std::string(series.get("instance"))});
    return found == times_ms_.end() ? std::nullopt : std::optional(found->second);
}

std::string Handover::describe_targets() const {
    std::set<std::string_view> jobs;
    for (const auto& [target, time_ms] : times_ms_)
        jobs.insert(target.first);
    if (jobs.empty()) return "";
    return fmt::format("{} of the job{} {}", plural(times_ms_.size(), "target"), jobs.size() == 1 ? "" : "s",
                       fmt::join(jobs, ", "));
}

}  // namespace belfry::app
