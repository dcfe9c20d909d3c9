#pragma once

#include "notify/notice.h"
#include "notify/safe_values.h"
#include "templates/template.h"

#include <memory>
#include <string>
#include <string_view>

namespace belfry::notify {

/// A text of a method's options, in the language of Go's templates, with the data and functions that Alertmanager gives
/// (docs/reference/alarms.md): Receiver, Status, Alerts (of each Status, Labels, Annotations, StartsAt, EndsAt,
/// GeneratorURL, Fingerprint), GroupLabels, CommonLabels, CommonAnnotations, RouteLabels, NotificationReason,
/// ExternalURL. Beside them, of the (first) alarm State, OldState, Name, Description, Severity, Reason, Value, AlarmID,
/// DefinitionID, Tenant, Timestamp, Time, LifecycleState, Link, URL, Host, Metrics; Firing and Resolved (lists),
/// GroupKey, Repeat. `library`: what it may call; null: Alertmanager's own names (text_library).
[[nodiscard]] Result<templates::Template> parse_text(std::string_view source,
                                                     std::shared_ptr<const templates::Template> library = nullptr);
/// `parse_text`, and a try with made-up alarms: errors that would show only when an alarm fires.
[[nodiscard]] Result<templates::Template> try_text(std::string_view source,
                                                   std::shared_ptr<const templates::Template> library = nullptr);

struct TextContext {
    std::string_view receiver;
    std::string_view external_url;
    size_t alerts_max = 0;                  // 0: all
    bool is_alertmanager_receiver = false;  // GroupKey and GroupHash are then Alertmanager's
    ValueSafety safety = ValueSafety::one_line;
};
[[nodiscard]] Result<std::string> expand_text(const templates::Template& text,
                                              const Notice& notice,
                                              const TextContext& context);

}  // namespace belfry::notify
