#include "entity/observations.h"

#include "model/entity.h"

#include <algorithm>
#include <utility>

namespace belfry::entity {
namespace {

Observation summary_of(Observation observation) {
    using Field = model::EntityField;
    if (observation.is_summary || observation.origin == Origin::call) return observation;
    const model::EntityIdentity identity = model::identify(observation.labels());
    model::LabelsBuilder kept(observation.labels());
    const auto erase = [&](Field field) { kept.erase(identity.source(field).name); };
    const bool is_contained = !identity.get(Field::pod).empty() || !identity.get(Field::container).empty();
    if (is_contained)
        for (const Field field : {Field::pod, Field::container, Field::host})
            erase(field);
    if (observation.labels().get("kind") == "Job") erase(Field::workload);  // as short-lived as its pods
    if (is_contained || observation.origin != Origin::infrastructure) erase(Field::instance);
    const model::Labels labels = kept.build();
    return {observation.origin, labels.bytes() != observation.encoded, labels.bytes()};
}

}  // namespace

void Observations::add(Observation observation, int64_t seen_ms) {
    const bool is_old = seen_ms <= now_ms_ - DETAIL_MS;
    if (is_old || (all_.size() >= count_max_ - count_max_ / 10 && !all_.contains(observation))) {
        observation = summary_of(std::move(observation));
        if (!is_old && observation.is_summary) is_truncated_ = true;
    }
    if (all_.size() >= count_max_ && !all_.contains(observation)) {
        is_truncated_ = true;
        return;
    }
    int64_t& last_ms = all_[std::move(observation)];
    last_ms = std::max(last_ms, seen_ms);
}

}  // namespace belfry::entity
