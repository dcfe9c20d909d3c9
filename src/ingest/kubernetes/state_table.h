#pragma once

#include "ingest/kubernetes/objects.h"

#include <span>
#include <string_view>

namespace belfry::ingest::kubernetes {

/// How the field of a StateMetric becomes samples.
enum class StateValue : uint8_t {
    info,        // 1, if the field exists
    number,      // a number, quantity or timestamp in seconds, if the field exists
    count,       // the same, a boolean, or the length of an array; 1 for an object; 0 if the field is missing
    states,      // a series for each state in `argument` ("label=A,B"); 1 for the current one
    owners,      // an info series for each owner, or one without labels
    resources,   // a series for each entry of a resource list, with `resource` and `unit`
    quotas,      // the same with the original resource name and no unit
    node_roles,  // an info series for each role among a node's labels
    message,     // Belfry's own: an info series that explains a failure, unless the field equals `argument`
};

/// One metric, as kube-state-metrics defines it. Paths are those of FieldReader.
struct StateMetric {
    std::string_view name;
    StateValue value = StateValue::info;
    std::string_view field = {};
    std::string_view labels = {};  // "label=path label=path"
    std::string_view each = {};    // an array: the row applies to each element
    std::string_view argument = {};
};

struct StateKind {
    Kind kind = Kind::pod;
    std::string_view label;                // has the object's name
    std::span<const StateMetric> metrics;  // every object has the first one
};

[[nodiscard]] std::span<const StateKind> state_kinds();
/// nullptr for a kind without metrics.
[[nodiscard]] const StateKind* find_state_kind(Kind kind);

}  // namespace belfry::ingest::kubernetes
