#pragma once

#include "model/alarm.h"
#include "model/dimensions.h"
#include "notify/alarm_labels.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

using EventPtr = std::shared_ptr<const model::AlarmEvent>;

/// Alarms that a route sends together.
struct GroupFacts {
    std::string key;  // stable: the route and the labels
    model::Dimensions labels;
    model::Dimensions route_labels = {};  // of the route; values may be templates
    /// What Alertmanager calls this group. Empty if an earlier version created it: its open incidents keep their keys.
    std::string alertmanager_key = {};
};

/// One message to one method.
struct Notice {
    std::string key;                          // what a receiver knows it again by
    std::vector<EventPtr> events;             // never empty; one, unless it is a group's
    std::shared_ptr<const GroupFacts> group;  // null: sent by an alarm's list of actions
    bool repeat = false;
    int64_t at_ms = 0;
    /// The alarms that the readers of a chat or mailbox already know to be firing. Not stored, so a retry lists them all.
    std::set<std::string> announced = {};
};

using FindAlarm = std::function<std::shared_ptr<const model::Alarm>(std::string_view tenant, std::string_view id)>;
/// Gives a firing alarm the texts (annotations, reason, value) that it has now; may be empty.
using RefreshTexts = std::function<void(model::Alarm& alarm)>;
/// The event with its alarm's newest texts: for messages that are sent long after the event.
[[nodiscard]] EventPtr with_newest_texts(const EventPtr& event, const RefreshTexts& refresh);

using model::value_of;

/// Without those that are meant for programs (__name).
[[nodiscard]] model::Dimensions shown_annotations(const model::Alarm& alarm);
/// What a group has in common.
[[nodiscard]] model::Dimensions common_labels(const Notice& notice);
[[nodiscard]] model::Dimensions common_annotations(const Notice& notice);
/// Over only when it is OK: no data is no good news.
[[nodiscard]] inline bool is_firing(const model::Alarm& alarm) {
    return alarm.state != model::AlarmState::ok;
}
[[nodiscard]] bool is_firing(const Notice& notice);
/// The alarm that stands for the notice: its first firing one, or else its first.
[[nodiscard]] const model::AlarmEvent& leading_event(const Notice& notice);
/// 2026-11-22T21:20:33.125Z
[[nodiscard]] std::string rfc3339(int64_t ms);
/// When it began to fire, also after it is resolved.
[[nodiscard]] int64_t started_ms(const model::Alarm& alarm);
/// Sixteen hex digits of some texts: what a receiver knows a group again by. Of an alarm's labels: fingerprint_of.
[[nodiscard]] std::string fingerprint(const model::Dimensions& texts);
/// The `check` label of a built-in alarm about Belfry's own health; empty for other alarms.
[[nodiscard]] std::string_view health_check_of(const model::Alarm& alarm);
/// The URL of a path in the web UI that opens in the given tenant.
[[nodiscard]] std::string page_url(std::string_view public_url, std::string_view path, std::string_view tenant);
/// Where a person looks at it.
[[nodiscard]] std::string link_of(const model::Alarm& alarm, std::string_view external_url);

}  // namespace belfry::notify
