#pragma once

#include "base/result.h"
#include "catalog/alarm_definition.h"
#include "model/labels.h"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// File systems that live in memory, are full by nature or are never written.
#define BELFRY_ON_DISK "fstype!~\"tmpfs|ramfs|squashfs|iso9660|erofs|overlay|fuse.*|nsfs|autofs\""

namespace belfry::alarm {

/// The labels that identify a service in its metrics and alarms.
inline constexpr std::string_view SERVICE_IDENTITY[] = {"service", "service_namespace", "environment"};

/// Stores the baseline of a firing alarm, so that a restart does not take the failure for the usual level.
inline constexpr std::string_view BASELINE_ANNOTATION = "__baseline";

/// Something measurable about an entity. An alarm's query, unit, condition in words and summary derive from it.
/// In the queries, `$scope` stands for the matchers that select services.
struct Indicator {
    std::string_view key;
    std::string_view entity_type = "service";
    std::string_view title;
    std::string_view measure = title;  // the name of the value
    std::string_view unit;             // "ratio", "seconds" or "/s"; "none" if the threshold is fixed
    std::string value;
    std::string_view op = ">";
    double threshold = 0;
    int64_t for_ms = 0;
    catalog::NoData no_data = catalog::NoData::keep;
    std::string_view condition;  // with $entity and $threshold
    std::string_view summary;    // with $value and labels
    int64_t lag_ms = 0;          // from the failure until the value shows it
    /// A threshold from the service's history, which applies if it is above the definition's.
    std::string baseline = {};
    /// An alarm starts only for a service that all of these return. The cheapest is first.
    std::vector<std::string> guards = {};
    /// The value if all unknown outcomes were failures. A firing alarm does not resolve while this breaches.
    std::string worst_case = {};
};

[[nodiscard]] std::span<const Indicator> indicators();
/// Null if the key is empty or unknown.
[[nodiscard]] const Indicator* find_indicator(std::string_view key);

/// Validates the indicator, entity and threshold, and derives the language and the expression. Does nothing to a
/// definition without an indicator.
[[nodiscard]] Status apply_indicator(catalog::AlarmDefinition& definition);

/// The indicator's value for the definition's entities, in PromQL.
[[nodiscard]] std::string value_query(const Indicator& indicator, const catalog::AlarmScope& scope);
/// What this node evaluates: the expression, without the baseline and the guards of its indicator.
[[nodiscard]] std::string evaluated_expression(const catalog::AlarmDefinition& definition);
/// A baseline or a guard for the services with these names.
[[nodiscard]] std::string query_for_services(std::string_view query, std::span<const std::string> names);

/// "More than 5 % of requests to checkout (production) fail for 2m."; empty without an indicator.
[[nodiscard]] std::string condition_in_words(const catalog::AlarmDefinition& definition);
/// "checkout (production): 16 % of requests fail."
[[nodiscard]] std::string indicator_summary(const Indicator& indicator, model::LabelsView labels, double value);

}  // namespace belfry::alarm
