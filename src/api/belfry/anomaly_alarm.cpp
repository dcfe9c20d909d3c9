#include "api/belfry/anomaly_alarm.h"

#include "catalog/document_json.h"
#include "model/entity.h"
#include "notify/unit.h"

#include <cmath>

namespace belfry::api {
namespace {

constexpr const char* OWNING_MONITOR_ANNOTATION = "__anomaly_monitor";
constexpr int64_t ANOMALY_ALARM_INTERVAL_MS = 15'000;

/// False if the annotation exists.
bool add_missing_annotation(model::Dimensions& annotations, const std::string& name, std::string text) {
    if (std::ranges::any_of(annotations, [&](const auto& pair) { return pair.first == name; })) return false;
    annotations.emplace_back(name, std::move(text));
    std::ranges::sort(annotations);
    return true;
}

/// "2s (expected 85ms to 115ms)"
std::string value_with_range(const alarm::EvaluatedValue& point, std::string_view unit) {
    std::string value = notify::format_in_unit(point.value, unit);
    const alarm::Bands& bands = point.verdict.bands;
    const bool has_lower = std::isfinite(bands.lower_weak), has_upper = std::isfinite(bands.upper_weak);
    if (!has_lower && !has_upper) return value;
    const std::string lower = notify::format_in_unit(bands.lower_weak, unit);
    const std::string upper = notify::format_in_unit(bands.upper_weak, unit);
    if (!has_lower) return fmt::format("{} (expected at most {})", value, upper);
    if (!has_upper) return fmt::format("{} (expected at least {})", value, lower);
    return fmt::format("{} (expected {})", value, lower == upper ? lower : lower + " to " + upper);
}

/// What is unusual, as the end of a summary and as a sentence.
std::pair<std::string, std::string> describe_outlier(const alarm::EvaluatedValue& point, std::string_view unit) {
    const alarm::Verdict& verdict = point.verdict;
    const std::string expected = notify::format_in_unit(verdict.expected, unit);
    if (std::isnan(point.value))
        return {fmt::format("no data (expected about {})", expected),
                fmt::format("The series has stopped reporting (expected about {})", expected)};
    if (verdict.lacks_peak)
        return {fmt::format("no peak (expected about {})", expected),
                fmt::format("A peak of about {} that usually occurs two hours earlier is missing", expected)};
    const bool is_low = point.value < verdict.expected || point.value < verdict.bands.lower_weak;
    const std::string finding =
        fmt::format("unusually {} at {}", is_low ? "low" : "high", value_with_range(point, unit));
    return {finding, "The value is " + finding};
}

}  // namespace

std::string anomaly_condition(const alarm::Monitor& monitor) {
    return fmt::format("{}{{{}={}}} == 2", alarm::ANOMALY_LEVEL_METRIC, alarm::ANOMALY_MONITOR_LABEL,
                       resource::json_string(monitor.name));
}

std::string anomaly_unit(const alarm::Monitor& monitor) {
    if (monitor.unit == "none") return "";
    return monitor.unit.empty() ? notify::unit_of_query(monitor.query) : monitor.unit;
}

bool is_owned_by_monitor(const catalog::Document& definition) {
    const JsonView json = resource::json_view(definition.json);
    return json.get("annotations").string_or(OWNING_MONITOR_ANNOTATION, "") == definition.id;
}

Status check_anomaly_receivers(std::vector<std::string>& receivers, const resource::Draft& draft) {
    const auto is_missing = [&](const std::string& id) {
        return draft.catalog.document(catalog::NOTIFICATION_METHOD, id, draft.document.tenant) == nullptr;
    };
    if (draft.before != nullptr) {
        const JsonView before = resource::json_view(draft.before->json);
        for (const std::string& id : catalog::read_texts(before.get("receivers")))
            if (is_missing(id)) std::erase(receivers, id);
    }
    const auto unknown = std::ranges::find_if(receivers, is_missing);
    if (unknown == receivers.end()) return {};
    return make_error(Code::invalid, "receivers: notification receiver {:.100} not found", *unknown);
}

Status stage_anomaly_alarm(const alarm::Monitor& monitor, resource::Draft& draft) {
    const catalog::Document& owner = draft.document;
    if (!monitor.alarm_severity || !monitor.enabled) {
        draft.related.emplace_back(catalog::RemoveDocument{std::string(catalog::ALARM_DEFINITION), owner.id});
        return {};
    }
    catalog::AlarmDefinition definition;  // keeps the edits that the monitor has no field for
    if (const auto* before = draft.catalog.document(catalog::ALARM_DEFINITION, owner.id, owner.tenant))
        definition = TRY(catalog::read_alarm_definition(*before));
    definition.id = owner.id;
    definition.tenant = owner.tenant;
    definition.name = monitor.name;
    definition.description = monitor.description;
    definition.language = catalog::AlarmLanguage::promql;
    definition.expression = anomaly_condition(monitor);
    definition.interval_ms = std::min(monitor.step_ms.value_or(ANOMALY_ALARM_INTERVAL_MS), ANOMALY_ALARM_INTERVAL_MS);
    definition.severity = *monitor.alarm_severity;
    definition.alarm_actions = definition.ok_actions = monitor.receivers;
    add_missing_annotation(definition.annotations, OWNING_MONITOR_ANNOTATION, owner.id);
    add_missing_annotation(definition.annotations, "unit", "none");  // its value is the level
    draft.related.emplace_back(catalog::to_document(definition));
    return {};
}

void explain_anomaly(const alarm::MonitorBook& book, model::LabelsView series, model::Alarm& subject) {
    const auto view = book.view(subject.tenant, series.get(alarm::ANOMALY_MONITOR_LABEL));
    if (!view) return;
    const auto index = view->index_of.find(std::string(series.bytes()));
    if (index == view->index_of.end()) return;
    const alarm::MonitoredSeries& found = view->series[index->second];
    const std::string unit = anomaly_unit(*view->monitor);
    if (found.verdict.level == alarm::Level::warmup) {
        subject.reason = "A new series cannot fire until its expected range is learned";
        return;
    }
    if (subject.state != model::AlarmState::alarm || found.onset_ms == 0) {
        subject.reason =
            std::isnan(found.value) ? "The series has no data" : "The value is " + value_with_range(found, unit);
        return;
    }
    const auto [finding, reason] = describe_outlier(found.outlier, unit);
    subject.reason = reason;
    const auto entity = model::identify(found.labels.view()).subject();
    const std::string where = entity ? " on " + entity->display_name() : "";
    if (!add_missing_annotation(subject.annotations, "summary", fmt::format("{}{}: {}", subject.name, where, finding)))
        add_missing_annotation(subject.annotations, "description", subject.reason);
    add_missing_annotation(subject.annotations, "__onset_ms", std::to_string(found.onset_ms));
}

}  // namespace belfry::api
