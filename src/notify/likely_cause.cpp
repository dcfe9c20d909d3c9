#include "notify/likely_cause.h"

#include "base/ascii.h"
#include "notify/incident_source.h"

#include <algorithm>
#include <set>

namespace belfry::notify {
namespace {

constexpr std::string_view CAUSE_ANNOTATION = "__likely_cause";
constexpr std::string_view OWN_CAUSE_ANNOTATION = "__own_cause";
constexpr std::string_view AFFECTED_ANNOTATION = "__affected";
constexpr std::string_view INCIDENT_ANNOTATION = "__incident";

constexpr size_t WORD_STEM_LETTERS = 4;
constexpr std::string_view FILLER_WORDS =
    "a after an and are at before began down for from has have in is it its itself no none now of on own since the to "
    "up was were with ms s min h";

/// Ignores numbers, because an alarm and an analysis measure over different windows.
std::set<std::string> word_stems(std::string_view sentence) {
    constexpr std::string_view letters = "abcdefghijklmnopqrstuvwxyz";
    const std::string text = lower(sentence);
    std::set<std::string> out;
    for (size_t at = text.find_first_of(letters); at != std::string::npos;) {
        const size_t end = text.find_first_not_of(letters, at);
        out.insert(text.substr(at, std::min(end - at, WORD_STEM_LETTERS)));
        at = text.find_first_of(letters, end);
    }
    return out;
}

}  // namespace

EventPtr with_cause(const EventPtr& event, const IncidentSource* source, bool names_incident) {
    const bool has_fired = event->alarm.state == model::AlarmState::alarm || event->alarm.started_ms != 0;
    if (source == nullptr || !has_fired) return event;
    const IncidentSource::Context context = source->context_of(event->alarm);
    if (context.cause.empty() && !names_incident) return event;
    auto out = std::make_shared<model::AlarmEvent>(*event);
    model::Dimensions& annotations = out->alarm.annotations;
    const auto set = [&annotations](std::string_view name, std::string_view value) {
        std::erase_if(annotations, [name](const auto& pair) { return pair.first == name; });
        if (!value.empty()) annotations.emplace_back(name, value);
    };
    set(CAUSE_ANNOTATION, context.cause);
    set(OWN_CAUSE_ANNOTATION, context.is_own_cause ? "true" : "");
    set(AFFECTED_ANNOTATION, context.affected);
    set(INCIDENT_ANNOTATION, context.incident_id);
    std::ranges::sort(annotations);
    return out;
}

std::string_view likely_cause(const model::Alarm& alarm) {
    return value_of(alarm.annotations, CAUSE_ANNOTATION);
}

std::string_view also_affected(const model::Alarm& alarm) {
    return value_of(alarm.annotations, AFFECTED_ANNOTATION);
}

bool is_own_cause(const model::Alarm& alarm) {
    return !value_of(alarm.annotations, OWN_CAUSE_ANNOTATION).empty();
}

std::string_view unstated_cause(const model::Alarm& alarm) {
    const std::string_view cause = likely_cause(alarm);
    if (!is_own_cause(alarm)) return cause;
    std::string stated = fmt::format("{} {} ", FILLER_WORDS, alarm.name);
    if (alarm.state == model::AlarmState::alarm) stated += value_of(alarm.annotations, "summary");
    for (const auto& [name, value] : alarm.labels)
        stated += " " + value;
    return std::ranges::includes(word_stems(stated), word_stems(cause)) ? std::string_view() : cause;
}

model::Dimensions public_annotations(const model::Alarm& alarm) {
    model::Dimensions out = alarm.annotations;
    std::erase_if(out, [](const auto& pair) { return pair.first.starts_with("__"); });
    const bool has_own = std::ranges::any_of(out, [](const auto& pair) { return pair.first == LIKELY_CAUSE_FIELD; });
    if (!has_own && !likely_cause(alarm).empty()) out.emplace_back(LIKELY_CAUSE_FIELD, likely_cause(alarm));
    if (!also_affected(alarm).empty() && value_of(out, "also_affected").empty())
        out.emplace_back("also_affected", also_affected(alarm));
    return out;
}

bool is_incident_group(const model::Dimensions& group_labels, const model::Alarm& member) {
    return !value_of(group_labels, INCIDENT_LABEL).empty() && AlarmNames(member).value(INCIDENT_LABEL).empty();
}

std::string_view incident_of(const Notice& notice) {
    if (!notice.group) return {};
    const model::Alarm& alarm = leading_event(notice).alarm;
    if (!is_incident_group(notice.group->labels, alarm)) return {};
    const std::string_view current = value_of(alarm.annotations, INCIDENT_ANNOTATION);
    return current.empty() ? value_of(notice.group->labels, INCIDENT_LABEL) : current;
}

}  // namespace belfry::notify
