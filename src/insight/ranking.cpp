#include "insight/ranking.h"

#include "insight/attribution.h"
#include "model/demo_names.h"

#include <algorithm>
#include <cmath>

namespace belfry::insight {
namespace {

constexpr size_t CAUSES_PER_REPORT = 10;
constexpr double LISTED_SCORE_MIN = 0.05;
constexpr double UNRELATED_RELEVANCE = 0.4;  // the graph may lack an edge, but such a cause is never confident

bool is_demo_node(const Topology::Node& node) {
    if (node.environments.empty()) return model::is_demo_label("name", node.entity.name);
    return node.environments.size() == 1 && *node.environments.begin() == model::DEMO_ENVIRONMENT;
}

bool belongs_to(const Topology::Node& node, std::string_view environment) {
    return environment.empty() || node.environments.empty() || node.environments.contains(std::string(environment));
}

/// Candidates compete: one that is much weaker than the best is probably its side effect.
double confidence_of(double score, double best_score) {
    return std::clamp(std::round(100 * score * score / best_score), 1.0, 99.0) / 100;
}

}  // namespace

Ranking::Ranking(const Findings& findings)
    : findings_(findings), topology_(findings), candidates_(attribute_findings(findings, topology_)) {}

std::vector<double> Ranking::relevance_to(const std::set<size_t>& scope) const {
    using Node = Topology::Node;
    std::vector<double> out(topology_.size(), UNRELATED_RELEVANCE);
    const std::set<size_t> needed = topology_.reachable(topology_.reachable(scope, &Node::callees), &Node::places);
    for (const size_t node : needed) {
        out[node] = 1;
        for (const size_t resident : topology_[node].residents)
            if (candidates_[resident].saturated_places.contains(node)) out[resident] = 1;
    }
    // Callers affect the scope only through its traffic, and residents through their usage.
    for (const size_t node : scope) {
        const double traffic = candidates_[node].strength({FindingKind::traffic_drop, FindingKind::traffic_rise});
        for (const size_t caller : topology_.reachable(topology_.reachable({node}, &Node::callers), &Node::places))
            out[caller] = std::max(out[caller], traffic);
        for (const size_t resident : topology_[node].residents)
            out[resident] = std::max(out[resident], candidates_[resident].strength(RESOURCE_KINDS));
    }
    return out;
}

bool Ranking::has_only_demo_services() const {
    const auto is_demo = [](const model::EntityRef& entity) { return entity.environment == model::DEMO_ENVIRONMENT; };
    for (size_t node = 0; node < topology_.size(); ++node)
        if (!is_demo_node(topology_[node]) && candidates_[node].score() >= CONFIDENT_CAUSE) return false;
    return !findings_.traced.empty() && std::ranges::all_of(findings_.traced, is_demo);
}

Report Ranking::report(const std::optional<model::EntityRef>& scope, std::string_view environment) const {
    if (scope && !scope->environment.empty()) environment = scope->environment;
    const std::set<size_t> scope_nodes =
        scope ? topology_.find(as_called_from(*scope, environment)) : std::set<size_t>();
    const bool is_demo =
        environment == model::DEMO_ENVIRONMENT ||
        std::ranges::any_of(scope_nodes, [this](size_t node) { return is_demo_node(topology_[node]); }) ||
        (!scope && environment.empty() && has_only_demo_services());
    const std::vector<double> relevance = scope ? relevance_to(scope_nodes) : std::vector<double>(topology_.size(), 1);

    std::vector<std::pair<double, size_t>> scores;
    for (size_t node = 0; node < topology_.size(); ++node) {
        const double score = candidates_[node].score() * relevance[node];
        if (score < LISTED_SCORE_MIN || is_demo_node(topology_[node]) != is_demo) continue;
        // A noisy neighbor can belong to another environment.
        if (belongs_to(topology_[node], environment) || (scope && relevance[node] == 1))
            scores.emplace_back(score, node);
    }
    std::ranges::sort(scores, [this](const auto& a, const auto& b) {
        return a.first != b.first ? a.first > b.first : topology_[a.second].entity < topology_[b.second].entity;
    });
    scores.resize(std::min(scores.size(), CAUSES_PER_REPORT));

    std::set<model::EntityRef> callers;
    for (const size_t node : topology_.reachable(scope_nodes, &Topology::Node::callees))
        callers.insert(topology_[node].entity);
    Report out{.windows = findings_.windows, .scope = scope, .not_examined = findings_.not_examined};
    for (const auto& [score, node] : scores) {
        out.causes.push_back(candidates_[node].describe(topology_[node].entity, callers));
        out.causes.back().is_unconnected = relevance[node] <= UNRELATED_RELEVANCE;
        out.causes.back().confidence = confidence_of(score, scores.front().first);
    }
    return out;
}

Report rank(const Findings& findings, const std::optional<model::EntityRef>& scope) {
    return Ranking(findings).report(scope);
}

}  // namespace belfry::insight
