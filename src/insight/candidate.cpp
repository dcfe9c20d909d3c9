#include "insight/candidate.h"

#include <algorithm>

namespace belfry::insight {
namespace {

constexpr KindSet INDEPENDENT_KINDS[] = {LATENCY_KINDS,         FAILURE_KINDS,
                                         BEHAVIOR_KINDS,        RESOURCE_KINDS,
                                         OUTAGE_KINDS,          {FindingKind::attribute},
                                         {FindingKind::change}, {FindingKind::traffic_rise}};
constexpr double CORROBORATION = 0.6;        // how much the findings besides the heaviest count
constexpr double LEADING_STATE_SHARE = 0.5;  // of the largest weight: a state change then leads the sentence
constexpr double EVIDENCE_SHARE_MIN = 0.4;   // of the leading finding's strength
constexpr size_t EVIDENCE_PER_CAUSE = 6;

/// Removes the capital of a sentence, unless it starts with a name or an acronym.
std::string as_clause(const Finding& finding) {
    std::string text = finding.summary;
    const std::string word = text.substr(0, text.find(' '));
    const auto is_lower = [](char c) { return c >= 'a' && c <= 'z'; };
    const bool is_name =
        text.starts_with(finding.entity.name) || (finding.peer && text.starts_with(finding.peer->name));
    if (!is_name && word[0] >= 'A' && word[0] <= 'Z' && std::all_of(word.begin() + 1, word.end(), is_lower))
        text[0] = static_cast<char>(text[0] - 'A' + 'a');
    return text;
}

/// Request metrics repeat what spans show, with slightly different numbers.
bool repeats_spans(const Finding& finding, const Candidate& candidate) {
    const auto is_from = [](const Finding& one, std::string_view language) {
        return !one.evidence.empty() && one.evidence.front().language == language;
    };
    if (!KindSet{FindingKind::latency, FindingKind::errors}.contains(finding.kind) || !is_from(finding, "promql"))
        return false;
    const KindSet same = finding.kind == FindingKind::latency ? LATENCY_KINDS : FAILURE_KINDS;
    return std::ranges::any_of(candidate.findings, [&](const WeightedFinding& item) {
        return same.contains(item.finding->kind) && is_from(*item.finding, "traceql");
    });
}

const Finding& as_seen_by(const Finding& finding, const std::set<model::EntityRef>& callers) {
    const auto is_wanted = [&](const Finding& one) { return one.caller && callers.contains(*one.caller); };
    const auto other = std::ranges::find_if(finding.other_callers, is_wanted);
    return is_wanted(finding) || other == finding.other_callers.end() ? finding : *other;
}

void cite_finding(const Finding& finding, Cause& cause) {
    for (const Evidence& evidence : finding.evidence)
        if (cause.evidence.size() < EVIDENCE_PER_CAUSE &&
            std::ranges::count(cause.evidence, evidence.path, &Evidence::path) == 0)
            cause.evidence.push_back(evidence);
}

}  // namespace

WeightedFinding Candidate::heaviest(KindSet kinds) const {
    WeightedFinding out;
    for (const WeightedFinding& item : findings)
        if (kinds.contains(item.finding->kind) && item.weight > out.weight) out = item;
    return out;
}

double Candidate::strength(KindSet kinds) const {
    double out = 0;
    for (const WeightedFinding& item : findings)
        if (kinds.contains(item.finding->kind)) out = std::max(out, item.finding->strength);
    return out;
}

double Candidate::score() const {
    const WeightedFinding first = heaviest(SYMPTOM_KINDS | STATE_KINDS);
    if (first.finding == nullptr) return 0;
    double doubt = 1 - first.weight;
    for (const KindSet kinds : INDEPENDENT_KINDS)
        if (!kinds.contains(first.finding->kind)) doubt *= 1 - CORROBORATION * heaviest(kinds).weight;
    return 1 - doubt;
}

Cause Candidate::describe(const model::EntityRef& entity, const std::set<model::EntityRef>& callers) const {
    std::vector<WeightedFinding> sorted = findings;
    std::ranges::stable_sort(sorted, std::greater<>(), &WeightedFinding::weight);
    WeightedFinding lead = sorted.front();
    // A deployment precedes the restarts and the resource usage that it causes.
    for (const WeightedFinding& state : {heaviest(STATE_KINDS), heaviest({FindingKind::change})})
        if (state.weight > LEADING_STATE_SHARE * sorted.front().weight) lead = state;

    // A symptom that is confined to a host, pod or version names it.
    const Finding* detail = lead.consequence;
    if (const Finding* attribute = heaviest({FindingKind::attribute}).finding;
        attribute != nullptr && DEGRADATION_KINDS.contains(lead.finding->kind) &&
        (attribute->peer || !attribute->version.empty()) &&
        attribute->strength >= EVIDENCE_SHARE_MIN * lead.finding->strength)
        detail = attribute;

    Cause cause{.entity = entity};
    for (const Finding* part : {lead.finding, detail}) {
        if (part == nullptr) continue;
        const Finding& seen = as_seen_by(*part, callers);
        cause.summary += part == lead.finding ? seen.summary : "; " + as_clause(seen);
        cite_finding(seen, cause);
    }
    for (const WeightedFinding& item : sorted) {
        if (item.finding->strength < EVIDENCE_SHARE_MIN * lead.finding->strength || repeats_spans(*item.finding, *this))
            continue;
        cite_finding(*item.finding, cause);
        if (item.consequence != nullptr) cite_finding(*item.consequence, cause);
    }
    return cause;
}

}  // namespace belfry::insight
