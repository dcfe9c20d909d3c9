#pragma once

#include "ingest/kubernetes/state_table.h"
#include "model/labels.h"

#include <functional>
#include <memory>
#include <string_view>

namespace belfry::ingest::kubernetes {

/// The `job` label that kube-prometheus's rules select. There is no `instance`, so series continue after a failover.
inline constexpr std::string_view STATE_JOB = "kube-state-metrics";

/// A Query::read that keeps a ClusterEvent of an event, and an ObjectState of any other kind.
[[nodiscard]] Object read_state(Kind kind, const JsonView& json);

/// Cuts a longer text at a character boundary and appends an ellipsis.
[[nodiscard]] std::string abbreviate(std::string_view text, size_t bytes_max);

/// The labels are valid during the call.
void visit_series(const StateKind& kind,
                  const Object& object,
                  const std::function<void(model::LabelsView, double value)>& visit);

/// A copy with the series that kube-state-metrics lacks; nullptr if there are none.
[[nodiscard]] std::shared_ptr<const Object> only_messages(const StateKind& kind, const Object& object);

/// False if the series has a label that the table does not produce, such as the `cluster` of another sender.
[[nodiscard]] bool has_only_state_labels(const StateKind& kind, const StateMetric& metric, model::LabelsView labels);

}  // namespace belfry::ingest::kubernetes
