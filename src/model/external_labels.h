#pragma once

#include "model/alarm.h"
#include "model/labels.h"

#include <string_view>

namespace belfry::model {

/// `labels` with those of `external` that it does not have itself: what tells this server's series from others' once
/// they have left it. The tenant label stays behind.
[[nodiscard]] Labels with_external(LabelsView labels, LabelsView external);

/// Built-in alarms carry external labels as hidden annotations with this prefix. As labels, `env` or `monitor` would
/// change the alarm's entity, its fingerprint and webhook payloads.
inline constexpr std::string_view EXTERNAL_LABEL_PREFIX = "__external_";
/// Only the default tenant's alarms get them, because they are the operator's configuration.
void attach_external_labels(const Dimensions& external, Alarm& alarm);

}  // namespace belfry::model
