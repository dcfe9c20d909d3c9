#pragma once

#include "base/result.h"
#include "insight/report.h"
#include "model/alarm.h"
#include "model/entity.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::incident {

/// Onsets that are this close cannot be ordered.
inline constexpr int64_t ONSET_ERROR_MS = 60'000;

/// One analysis of an alarm. Its report is in the archive, where alarms share it.
struct Analysis {
    int64_t at_ms = 0;
    int64_t start_ms = 0;
    int64_t end_ms = 0;
    std::string report_id;
    std::optional<insight::Cause> cause;  // confident and related to the alarm; without its evidence
};

/// What an alarm is about.
struct AlarmDescription {
    std::string summary;
    std::vector<model::EntityRef> entities;  // its subject, then where that runs
    std::string environment;
};

/// An alarm that stays pending, because another one reports its cause.
struct CoveredAlarm {
    std::string alarm_id;
    std::string title;
    int64_t onset_ms = 0;
};

/// One period in which an alarm fires, or is about to. It is the unit of storage; an incident is a set of them.
struct Firing {
    std::string id;           // the same on every node; empty while the alarm is pending
    std::string incident_id;  // the ID of the incident's first firing
    std::string tenant;
    std::string alarm_id;
    std::string name;
    model::Severity severity = model::Severity::low;
    AlarmDescription about;
    std::string relation;  // why it is in its incident
    int64_t onset_ms = 0;  // when its condition began to hold
    int64_t fired_ms = 0;
    int64_t resolved_ms = 0;
    bool is_deleted = false;  // it ended without a recovery
    int64_t acknowledged_ms = 0;
    std::string acknowledged_by;
    std::vector<Analysis> analyses;  // oldest first
    std::vector<CoveredAlarm> covered;

    /// The alarm's name and subject.
    [[nodiscard]] std::string title() const;
    [[nodiscard]] bool is_firing() const { return resolved_ms == 0; }
    [[nodiscard]] std::optional<model::EntityRef> subject() const;
    /// Of the newest analysis; may be null.
    [[nodiscard]] const insight::Cause* cause() const;
    [[nodiscard]] bool is_own_cause() const { return cause() != nullptr && cause()->entity == subject(); }
};
using FiringPtr = std::shared_ptr<const Firing>;

[[nodiscard]] std::string encode_firing(const Firing& firing);
[[nodiscard]] Result<Firing> decode_firing(std::string_view text);

}  // namespace belfry::incident
