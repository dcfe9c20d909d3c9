#pragma once

#include "alarm/rules/live_metrics.h"
#include "alarm/rules/query_run.h"

namespace belfry::alarm {

/// The selector of a condition such as `metric{label="x"} == 0`, which live metrics can answer; null for any other.
[[nodiscard]] const promql::VectorSelector* live_selector(const Condition& condition);
/// The selected series. Their annotations point into the snapshot.
[[nodiscard]] std::vector<QueryRow> live_rows(const LiveSnapshot& snapshot, const promql::VectorSelector& selector);
/// Adds a sample's annotations to a definition's, which win. Beside a summary of the user's, the sample's becomes the description.
void add_live_annotations(const model::Dimensions& of_sample, model::Dimensions& annotations);

}  // namespace belfry::alarm
