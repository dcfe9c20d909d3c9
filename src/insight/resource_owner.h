#pragma once

#include "entity/graph.h"
#include "insight/findings.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::insight {

/// The entity that a series describes, which is often not the exporter that reports it.
struct ResourceOwner {
    model::EntityRef entity;
    std::optional<model::EntityRef> place;  // where it runs
    std::string name;                       // for a sentence: "web-1", "container app in pod api-0"
};

[[nodiscard]] std::optional<ResourceOwner> host_owner(const entity::Graph& graph, model::LabelsView labels);
[[nodiscard]] std::optional<ResourceOwner> resource_owner(const entity::Graph& graph,
                                                          std::string_view metric,
                                                          model::LabelsView labels);
/// The service or dependency of the process's name on that host, or else the host.
[[nodiscard]] std::optional<ResourceOwner> process_owner(const entity::Graph& graph, model::LabelsView labels);
[[nodiscard]] std::string_view process_name_of(model::LabelsView labels);

/// Sets the entity of the finding, and records where that runs.
void add_owned_finding(const ResourceOwner& owner, Finding finding, Findings& out);

}  // namespace belfry::insight
