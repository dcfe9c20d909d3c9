#include "insight/attribution.h"

#include <algorithm>

namespace belfry::insight {
namespace {

constexpr double EXPLAINED_WEIGHT = 0.2;         // what remains of a finding that another one fully explains
constexpr double CLEAR_STRENGTH = 0.6;           // a finding that is certainly not noise
constexpr double NOISE_WEIGHT = 0.25;            // a lighter symptom is not a consequence of anything
constexpr double CALLEE_EFFECT_SHARE = 0.5;      // of its caller's added latency, from which a callee explains it
constexpr double TRACED_INCLUSIVE_WEIGHT = 0.4;  // self time and own errors are more precise
constexpr double MINOR_SIBLING_WEIGHT = 0.7;     // of a callee whose sibling affects far more requests
constexpr int64_t ONSET_TOLERANCE_MS = 120'000;

/// The weight of a finding of full strength: on its own, and when it has a clear consequence.
struct KindWeight {
    double alone = 0;
    double with_consequence = 0;
};

KindWeight weight_of_kind(FindingKind kind) {
    switch (kind) {
        case FindingKind::self_time:
        case FindingKind::own_errors:
        case FindingKind::network:
        case FindingKind::unreachable: return {0.9};
        case FindingKind::latency:
        case FindingKind::errors: return {0.8};
        case FindingKind::error_logs:
        case FindingKind::missing_calls:
        case FindingKind::extra_calls:
        case FindingKind::missing_logs: return {0.7};
        case FindingKind::attribute: return {0.5};
        case FindingKind::new_logs:
        case FindingKind::traffic_drop: return {0.3};
        case FindingKind::traffic_rise: return {0.1, 0.5};
        case FindingKind::change: return {0.15, 0.9};
        case FindingKind::resource_usage: return {0.45, 0.8};
        case FindingKind::crash: return {0.45, 0.9};
        case FindingKind::saturation:
        case FindingKind::down: return {0.7, 1};
    }
    return {};
}

/// From 0 for noise to 1 for a clear finding.
double certainty_of_weight(double weight) {
    return std::clamp((weight - NOISE_WEIGHT) / (CLEAR_STRENGTH - NOISE_WEIGHT), 0.0, 1.0);
}

/// `share`, from 0 to 1, is how much of the finding something else explains.
void explain_away(WeightedFinding& item, double share) {
    item.weight *= 1 - (1 - EXPLAINED_WEIGHT) * std::clamp(share, 0.0, 1.0);
}

/// Full `support` of 1 doubles the odds.
void confirm_finding(WeightedFinding& item, double support) {
    const double added = item.weight * std::clamp(support, 0.0, 1.0);
    item.weight = (item.weight + added) / (1 + added);
}

/// The symptoms that a state change can cause.
KindSet consequences_of(const Finding& state) {
    if (state.kind == FindingKind::change)
        return DEGRADATION_KINDS | KindSet{FindingKind::saturation, FindingKind::crash, FindingKind::missing_calls,
                                           FindingKind::extra_calls};
    if (OUTAGE_KINDS.contains(state.kind)) return SYMPTOM_KINDS;
    if (state.resource == "disk") return FAILURE_KINDS;
    if (state.resource == "cpu" || state.resource == "io") return LATENCY_KINDS;
    return DEGRADATION_KINDS;
}

bool began_before(const Finding& symptom, const Finding& state) {
    return symptom.onset_ms != 0 && symptom.onset_ms + ONSET_TOLERANCE_MS < state.onset_ms;
}

/// Whether the state of a host can have caused the finding of something that it runs.
bool follows_from_place(const WeightedFinding& item, const Finding& state) {
    using enum FindingKind;
    const Finding& finding = *item.finding;
    const bool is_outage = OUTAGE_KINDS.contains(state.kind);
    if ((!is_outage && state.kind != saturation) || finding.kind == resource_usage) return false;
    // A release can itself exhaust the host.
    if (finding.kind == change && (state.resource == "cpu" || state.resource == "memory") &&
        std::abs(state.onset_ms - finding.onset_ms) < ONSET_TOLERANCE_MS)
        return false;
    // A state change loses the weight that it took from the same symptom.
    const Finding& symptom = item.consequence != nullptr ? *item.consequence : finding;
    if (began_before(symptom, state)) return false;
    if (symptom.kind == attribute) return symptom.version.empty();
    if (is_outage && OUTAGE_KINDS.contains(finding.kind)) return true;
    return consequences_of(state).contains(BEHAVIOR_KINDS.contains(symptom.kind) ? errors : symptom.kind);
}

/// How much of a caller's symptom a finding of its callee accounts for.
double share_explained_by_callee(const Finding& symptom, const Finding& below) {
    const double certainty = std::min(1.0, below.strength / std::min(symptom.strength, CLEAR_STRENGTH));
    if (below.kind == FindingKind::down || below.kind == FindingKind::unreachable) return certainty;
    if (symptom.kind == FindingKind::latency) {
        if (!LATENCY_KINDS.contains(below.kind)) return 0;
        return certainty * std::min(1.0, below.effect / std::max(CALLEE_EFFECT_SHARE * symptom.effect, 1e-9));
    }
    const bool ends_early = below.kind == FindingKind::missing_calls || below.kind == FindingKind::missing_logs;
    return FAILURE_KINDS.contains(below.kind) || ends_early ? certainty * certainty : 0;
}

class Attribution {
  public:
    Attribution(const Findings& findings, const Topology& topology)
        : topology_(topology), candidates_(topology.size()) {
        for (const Finding& finding : findings.all)
            if (finding.strength > 0) assign(finding);
    }

    std::vector<Candidate> run() && {
        for (const auto rule :
             {&Attribution::locate_network_delay, &Attribution::discount_propagation, &Attribution::weigh_extra_calls,
              &Attribution::weigh_impact, &Attribution::weigh_state_change, &Attribution::discount_residents,
              &Attribution::find_noisy_neighbor})
            for (size_t node = 0; node < candidates_.size(); ++node)
                for (WeightedFinding& item : candidates_[node].findings)
                    (this->*rule)(node, item);
        return std::move(candidates_);
    }

  private:
    void assign(const Finding& finding) {
        const WeightedFinding item{&finding, std::min(finding.strength, 1.0) * weight_of_kind(finding.kind).alone};
        const size_t node = topology_.index_of(finding.entity);
        candidates_[node].findings.push_back(item);
        if (!finding.peer || BEHAVIOR_KINDS.contains(finding.kind)) return;
        if (const size_t peer = topology_.index_of(*finding.peer); peer != node)
            candidates_[peer].findings.push_back(item);
    }

    /// Each edge counts with its strength.
    [[nodiscard]] double slow_edges(size_t node) const {
        double sum = 0;
        for (const WeightedFinding& item : candidates_[node].findings)
            if (item.finding->kind == FindingKind::network) sum += item.finding->strength;
        return sum;
    }

    /// High if many of the node's edges are slow, and few are not.
    [[nodiscard]] double network_suspicion(size_t node) const {
        const double slow = slow_edges(node);
        return slow * slow / static_cast<double>(std::max<size_t>(1, topology_[node].network_peers.size()));
    }

    /// A slow edge counts against the end that slow edges share, or else against the callee.
    void locate_network_delay(size_t node, WeightedFinding& item) {
        const Finding& finding = *item.finding;
        if (finding.kind != FindingKind::network || !finding.peer) return;
        const size_t callee = topology_.index_of(finding.entity);
        const size_t caller = topology_.index_of(*finding.peer);
        const bool blames_caller =
            slow_edges(caller) > slow_edges(callee) && network_suspicion(caller) > network_suspicion(callee);
        if (node == (blames_caller ? caller : callee))
            confirm_finding(item, slow_edges(node) - finding.strength);
        else
            explain_away(item, 1);
    }

    [[nodiscard]] double share_explained_by_callees(size_t node, const Finding& symptom) const {
        double share = 0;
        for (const size_t callee : topology_[node].callees) {
            const bool calls_back = topology_[node].callers.contains(callee);
            for (const WeightedFinding& item : candidates_[callee].findings) {
                const Finding& below = *item.finding;
                if (calls_back && below.kind == symptom.kind && below.effect <= symptom.effect) continue;
                share = std::max(share, share_explained_by_callee(symptom, below));
            }
        }
        return share;
    }

    /// Latency and failures propagate to callers, and traffic to callees.
    void discount_propagation(size_t node, WeightedFinding& item) {
        using enum FindingKind;
        const Finding& finding = *item.finding;
        if (topology_[node].is_traced && KindSet{latency, errors}.contains(finding.kind))
            item.weight *= TRACED_INCLUSIVE_WEIGHT;
        double share = 0;
        if (KindSet{traffic_rise, traffic_drop}.contains(finding.kind)) {
            for (const size_t caller : topology_[node].callers)
                share = std::max(share, candidates_[caller].strength({finding.kind, missing_calls, extra_calls, down}) /
                                            finding.strength);
        } else if ((BEHAVIOR_KINDS | KindSet{latency, errors, error_logs}).contains(finding.kind)) {
            share = share_explained_by_callees(node, finding);
        } else if (finding.resource == "connections" || finding.resource == "queue") {
            // Pools and queues fill up behind a slow callee.
            for (const size_t callee : topology_[node].callees)
                share = std::max(share, candidates_[callee].strength(LATENCY_KINDS | OUTAGE_KINDS) / CLEAR_STRENGTH);
        }
        explain_away(item, share);
    }

    /// A caller that slows down from its extra calls also slows their target. Retries are already explained away.
    void weigh_extra_calls(size_t node, WeightedFinding& item) {
        if (item.finding->kind != FindingKind::extra_calls || !item.finding->peer) return;
        confirm_finding(item, candidates_[node].strength({FindingKind::latency}) / CLEAR_STRENGTH);
        for (WeightedFinding& below : candidates_[topology_.index_of(*item.finding->peer)].findings)
            if (LATENCY_KINDS.contains(below.finding->kind)) explain_away(below, certainty_of_weight(item.weight));
    }

    /// The added seconds or failures over all requests; 0 if unknown.
    [[nodiscard]] double total_effect(size_t node, FindingKind kind) const {
        const Finding* finding = candidates_[node].heaviest({kind}).finding;
        return finding == nullptr ? 0 : finding->strength * finding->effect * topology_[node].requests;
    }

    /// A symptom counts more if a caller shows it too. Without traces to tell which callee degrades a caller, the one
    /// that affects more requests is likelier.
    void weigh_impact(size_t node, WeightedFinding& item) {
        const Finding& finding = *item.finding;
        if (!DEGRADATION_KINDS.contains(finding.kind)) return;
        const KindSet same =
            LATENCY_KINDS.contains(finding.kind) ? KindSet{FindingKind::latency} : KindSet{FindingKind::errors};
        const double own =
            topology_[node].is_traced || !same.contains(finding.kind) ? 0 : total_effect(node, finding.kind);
        double largest = own;
        double support = 0;
        for (const size_t caller : topology_[node].callers) {
            if (const Finding* above = candidates_[caller].heaviest(same).finding)
                support = std::max(support, above->strength * share_explained_by_callee(*above, finding));
            if (own == 0) continue;
            for (const size_t sibling : topology_[caller].callees)
                if (!topology_[node].callers.contains(sibling))
                    largest = std::max(largest, total_effect(sibling, finding.kind));
        }
        if (item.weight > NOISE_WEIGHT) confirm_finding(item, support);
        if (own > 0) item.weight *= MINOR_SIBLING_WEIGHT + (1 - MINOR_SIBLING_WEIGHT) * own / largest;
    }

    /// The heaviest symptom that a state change can have caused, in the node or in what it runs.
    [[nodiscard]] WeightedFinding consequence_of(size_t node, const Finding& state) const {
        const KindSet kinds = consequences_of(state);
        WeightedFinding out{.weight = NOISE_WEIGHT};
        const auto consider = [&](const Finding& symptom, double weight) {
            if (weight > out.weight && !began_before(symptom, state)) out = {&symptom, weight};
        };
        for (const size_t affected : topology_.reachable({node}, &Topology::Node::residents)) {
            for (const WeightedFinding& item : candidates_[affected].findings) {
                const Finding& symptom = *item.finding;
                if (kinds.contains(symptom.kind)) consider(symptom, item.weight);
                if (symptom.kind == FindingKind::attribute && !state.version.empty() &&
                    symptom.version == state.version)
                    consider(symptom, symptom.strength);
            }
            if (state.kind != FindingKind::down) continue;
            // What is down reports no symptoms, but its callers do.
            for (const size_t caller : topology_[affected].callers)
                for (const WeightedFinding& item : candidates_[caller].findings)
                    if (FAILURE_KINDS.contains(item.finding->kind)) consider(*item.finding, item.finding->strength);
        }
        return out;
    }

    /// Most deployments, restarts and bursts of usage are harmless.
    void weigh_state_change(size_t node, WeightedFinding& item) {
        if (!STATE_KINDS.contains(item.finding->kind)) return;
        const WeightedFinding symptom = consequence_of(node, *item.finding);
        const KindWeight weight = weight_of_kind(item.finding->kind);
        item.weight *= 1 + (weight.with_consequence / weight.alone - 1) * certainty_of_weight(symptom.weight);
        item.consequence = symptom.finding;
    }

    /// A dead or saturated host explains the symptoms of what it runs.
    void discount_residents(size_t node, WeightedFinding& item) {
        double share = 0;
        for (const size_t place : topology_[node].places)
            for (const WeightedFinding& state : candidates_[place].findings)
                if (follows_from_place(item, *state.finding) && main_consumer(place, *state.finding).first != node)
                    share = std::max(share, certainty_of_weight(state.weight));
        explain_away(item, share);
    }

    /// The resident whose use of the resource grew most, with that finding; else the place itself and null.
    [[nodiscard]] std::pair<size_t, WeightedFinding*> main_consumer(size_t place, const Finding& state) {
        std::pair<size_t, WeightedFinding*> out(place, nullptr);
        for (const size_t resident : topology_[place].residents) {
            for (WeightedFinding& item : candidates_[resident].findings) {
                const Finding& usage = *item.finding;
                if (usage.kind != FindingKind::resource_usage || usage.resource != state.resource ||
                    usage.strength < CLEAR_STRENGTH * state.strength)
                    continue;
                if (out.second == nullptr || usage.effect > out.second->finding->effect) out = {resident, &item};
            }
        }
        return out;
    }

    /// The blame for a busy host passes to what keeps it busy.
    void find_noisy_neighbor(size_t node, WeightedFinding& item) {
        if (!RESOURCE_KINDS.contains(item.finding->kind)) return;
        const auto [consumer, usage] = main_consumer(node, *item.finding);
        if (usage == nullptr) return;
        if (item.finding->kind == FindingKind::saturation) {
            usage->weight = std::max(usage->weight, item.weight);
            usage->consequence = item.finding;
            candidates_[consumer].saturated_places.insert(node);
        }
        explain_away(item, 1);
    }

    const Topology& topology_;  // outlives this
    std::vector<Candidate> candidates_;
};

}  // namespace

std::vector<Candidate> attribute_findings(const Findings& findings, const Topology& topology) {
    return Attribution(findings, topology).run();
}

}  // namespace belfry::insight
