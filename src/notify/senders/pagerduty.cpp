// PAGERDUTY: Events API v2. An alarm is one incident: it is known again by dedup_key, and OK resolves it.
#include "base/json.h"
#include "model/entity.h"
#include "notify/alarm_labels.h"
#include "notify/clip.h"
#include "notify/likely_cause.h"
#include "notify/sender.h"

namespace belfry::notify {
namespace {

constexpr size_t SUMMARY_CHARACTERS_MAX = 1'024;
constexpr size_t MESSAGE_CHARACTERS_MAX = 50'000;  // an event is at most 512 KB, in bytes and with its escapes
constexpr size_t LABEL_CHARACTERS_MAX = 1'000;
constexpr size_t LABELS_MAX = 100;

std::string_view severity_of(model::Severity severity) {
    switch (severity) {
        case model::Severity::low: return "info";
        case model::Severity::medium: return "warning";
        case model::Severity::high: return "error";
        case model::Severity::critical: return "critical";
    }
    return "error";
}

std::string source_of(const model::Alarm& alarm) {
    if (std::string host = host_of(alarm); !host.empty()) return host;
    const std::string_view service = model::identify_pairs(alarm.labels).service();
    return std::string(service.empty() ? "belfry" : service);
}

std::string event_json(const Telling& telling) {
    const Notice& notice = telling.notice;
    const model::Alarm& alarm = leading_event(notice).alarm;
    const bool firing = is_firing(notice);
    const std::string summary = clip(own_text(telling, "summary").value_or(title_of(telling)), SUMMARY_CHARACTERS_MAX);
    model::Severity worst = model::Severity::low;
    for (const EventPtr& event : notice.events)
        worst = std::max(worst, event->alarm.severity);
    JsonWriter json;
    json.begin_object().field("routing_key", telling.method.method.address);
    json.field("event_action", firing ? "trigger" : "resolve");
    json.field("dedup_key", notice.group ? fingerprint({{"group", notice.group->key}}) : alarm.id);
    json.field("client", "Belfry").field("client_url", telling.external_url);
    json.key("payload")
        .begin_object()
        .field("summary", summary)
        .field("source", clip(source_of(alarm), LABEL_CHARACTERS_MAX));
    json.field("severity", severity_of(worst)).field("timestamp", rfc3339(notice.events.front()->at_ms));
    json.field("component", clip(alarm.name, LABEL_CHARACTERS_MAX)).key("custom_details").begin_object();
    json.field("alarm_id", alarm.id).field("alarm_name", alarm.name).field("current", model::to_string(alarm.state));
    json.field("message", notice.group || uses_message(telling)
                              ? plain_text(telling, {.characters_max = MESSAGE_CHARACTERS_MAX})
                              : clip_lines(alarm.reason, MESSAGE_CHARACTERS_MAX));
    if (!likely_cause(alarm).empty()) json.field(LIKELY_CAUSE_FIELD, likely_cause(alarm));
    if (!also_affected(alarm).empty()) json.field("also_affected", also_affected(alarm));
    json.key("labels").begin_object();
    for (size_t i = 0; i < std::min(alarm.labels.size(), LABELS_MAX); ++i)
        json.field(clip(alarm.labels[i].first, LABEL_CHARACTERS_MAX),
                   clip(alarm.labels[i].second, LABEL_CHARACTERS_MAX));
    if (alarm.labels.size() > LABELS_MAX)
        json.field("...", fmt::format("and {} more", alarm.labels.size() - LABELS_MAX));
    json.end_object().end_object().end_object();
    json.key("links").begin_array().begin_object().field("href", link_of(telling));
    json.field("text", "Belfry").end_object().end_array().end_object();
    return json.take();
}

}  // namespace

Outcome tell_pagerduty(const Telling& telling) {
    const std::string body = event_json(telling);
    return judge(telling, post(telling, {.url = telling.method.destination.url,
                                         .target = telling.method.destination.target,
                                         .body = body}));
}

}  // namespace belfry::notify
