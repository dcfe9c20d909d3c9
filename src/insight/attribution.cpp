#include "insight/attribution.h"

#include <algorithm>

namespace belfry::insight {
namespace {

constexpr double EXPLAINED_WEIGHT = 0.2;         // what remains of a finding that another one fully explains
constexpr double CLEAR_STRENGTH = 0.6;           // a finding that is certainly not noise
constexpr double NOISE_WEIGHT = 0.25;            // a lighter symptom is not a consequence of anything
constexpr double CALLEE_EFFECT_SHARE = 0.5;      // of its caller's added latency, from which a callee explains it
constexpr double TRACED_INCLUSIVE_WEIGHT = 0.4;  // self time and own errors are more precise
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

/// `share`, from 0 to 1, is how much of the finding something else explains.
void explain_away(WeightedFinding& item, double share) {
    item.weight *= 1 - (1 - EXPLAINED_WEIGHT) * std::clamp(share, 0.0, 1.0);
}

/// The symptoms that a state change can cause.
KindSet consequences_of(const Finding& state) {
    if (state.kind == FindingKind::change)
        return DEGRADATION_KINDS | RESOURCE_KINDS | KindSet{FindingKind::missing_calls, FindingKind::extra_calls};
    if (OUTAGE_KINDS.contains(state.kind)) return SYMPTOM_KINDS;
    if (state.resource == "disk") return FAILURE_KINDS;
    if (state.resource == "cpu" || state.resource == "io") return LATENCY_KINDS;
    return DEGRADATION_KINDS;
}

bool began_before(const Finding& symptom, const Finding& state) {
    return symptom.onset_ms != 0 && symptom.onset_ms + ONSET_TOLERANCE_MS < state.onset_ms;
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
    return FAILURE_KINDS.contains(below.kind) || ends_early ? certainty : 0;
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
             {&Attribution::locate_network_delay, &Attribution::discount_propagation, &Attribution::weigh_state_change,
              &Attribution::discount_residents, &Attribution::find_noisy_neighbor})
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

    /// High if many of the node's edges are slow, and few are not.
    [[nodiscard]] double network_suspicion(size_t node) const {
        double slow = 0;
        for (const WeightedFinding& item : candidates_[node].findings)
            if (item.finding->kind == FindingKind::network) slow += item.finding->strength;
        return slow * slow / static_cast<double>(std::max<size_t>(1, topology_[node].network_peers.size()));
    }

    /// A slow edge counts against the end that slow edges share, or else against the callee.
    void locate_network_delay(size_t node, WeightedFinding& item) {
        const Finding& finding = *item.finding;
        if (finding.kind != FindingKind::network || !finding.peer) return;
        const size_t callee = topology_.index_of(finding.entity);
        const size_t caller = topology_.index_of(*finding.peer);
        if (node != (network_suspicion(caller) > network_suspicion(callee) ? caller : callee)) explain_away(item, 1);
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
            for (const size_t callee : topology_[node].callees)
                for (const WeightedFinding& below : candidates_[callee].findings)
                    share = std::max(share, share_explained_by_callee(finding, *below.finding));
        }
        explain_away(item, share);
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
        const double certainty = std::min(1.0, (symptom.weight - NOISE_WEIGHT) / (CLEAR_STRENGTH - NOISE_WEIGHT));
        item.weight *= 1 + (weight.with_consequence / weight.alone - 1) * certainty;
        item.consequence = symptom.finding;
    }

    /// A dead or saturated host explains the symptoms of what it runs.
    void discount_residents(size_t node, WeightedFinding& item) {
        const FindingKind kind = item.finding->kind;
        double share = 0;
        for (const size_t place : topology_[node].places) {
            for (const WeightedFinding& state : candidates_[place].findings) {
                const bool is_outage = OUTAGE_KINDS.contains(state.finding->kind);
                if (!is_outage && state.finding->kind != FindingKind::saturation) continue;
                // A state change of the resident loses the weight that it took from the same symptom.
                const Finding& symptom = item.consequence != nullptr && kind != FindingKind::resource_usage
                                             ? *item.consequence
                                             : *item.finding;
                const bool follows =
                    (consequences_of(*state.finding) | BEHAVIOR_KINDS | KindSet{FindingKind::attribute})
                        .contains(symptom.kind) ||
                    (is_outage && OUTAGE_KINDS.contains(kind));
                if (follows && !began_before(symptom, *state.finding) &&
                    main_consumer(place, *state.finding).first != node)
                    share = std::max(share, (state.weight - NOISE_WEIGHT) / (CLEAR_STRENGTH - NOISE_WEIGHT));
            }
        }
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
