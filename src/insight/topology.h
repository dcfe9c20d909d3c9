#pragma once

#include "insight/findings.h"

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::insight {

/// The graph of calls and placements. A pod, container or workload that runs one service is merged into that service,
/// so that it is one cause.
class Topology {
  public:
    struct Node {
        model::EntityRef entity;
        std::set<size_t> callees;
        std::set<size_t> callers;
        std::set<size_t> places;
        std::set<size_t> residents;
        std::set<size_t> network_peers;  // the callers and callees with a measured network time
        std::set<std::string> environments;
        double requests = 0;  // from its callers during the incident; 0 if unknown
        bool is_traced = false;
    };
    using Edges = std::set<size_t> Node::*;

    explicit Topology(const Findings& findings);

    [[nodiscard]] size_t size() const { return nodes_.size(); }
    [[nodiscard]] const Node& operator[](size_t index) const { return nodes_[index]; }
    /// `entity` occurs in the findings.
    [[nodiscard]] size_t index_of(const model::EntityRef& entity) const { return indexes_.at(entity); }
    /// All nodes that a reference can mean, if it lacks its namespace or environment.
    [[nodiscard]] std::set<size_t> find(const model::EntityRef& wanted) const;
    /// Includes `from`.
    [[nodiscard]] std::set<size_t> reachable(std::set<size_t> from, Edges edges) const;

  private:
    size_t add(const model::EntityRef& entity);
    void merge_dedicated_places(const std::vector<Placement>& placements);

    std::vector<Node> nodes_;
    std::map<model::EntityRef, size_t> indexes_;
};

/// A service or a dependency.
[[nodiscard]] bool serves_requests(const model::EntityRef& entity);
/// A dependency without an environment is measured separately for each environment that calls it.
[[nodiscard]] model::EntityRef as_called_from(model::EntityRef callee, std::string_view environment);

}  // namespace belfry::insight
