#include "incident/explainer.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::incident {
namespace {

// Words in an alarm's name, which is all that alarms of every source have.
constexpr std::pair<std::string_view, std::string_view> RESOURCE_BY_WORD[] = {
    {"cpu", "cpu"},    {"memory", "memory"},   {"swap", "memory"},      {"disk", "disk"},
    {"inode", "disk"}, {"filesystem", "disk"}, {"file system", "disk"}, {"network", "network"}};
/// No collector examines what causes these.
constexpr std::string_view UNEXPLAINED_WORDS[] = {"certificate",  "clock",       "secrets",    "raid ",
                                                  "zfs ",         "btrfs ",      "battery",    "collector is failing",
                                                  "share a name", "is rejected", "are refused"};

bool name_contains(const Firing& firing, std::string_view word) {
    return lower(firing.name).find(word) != std::string::npos;
}

std::string_view alarmed_resource(const Firing& firing) {
    if (const auto subject = firing.subject(); !subject || insight::serves_requests(*subject)) return {};
    for (const auto& [word, resource] : RESOURCE_BY_WORD)
        if (name_contains(firing, word)) return resource;
    return {};
}

bool is_host_outage(const insight::Finding& finding) {
    return finding.kind == insight::FindingKind::down && finding.entity.type == model::EntityType::host;
}

/// The first word that is an absolute path.
std::string_view mount_point_in(std::string_view sentence) {
    for (size_t at = sentence.find('/'); at != std::string_view::npos; at = sentence.find('/', at + 1))
        if (at == 0 || sentence[at - 1] == ' ' || sentence[at - 1] == '=')
            return sentence.substr(at, sentence.find_first_of(" ,:;)", at) - at);
    return {};
}

}  // namespace

insight::Report Explainer::report(const Firing& firing) {
    constexpr std::string_view BEFORE_OUTAGE = "before an outage";
    const std::string_view resource = alarmed_resource(firing);
    const bool precedes_outage = std::ranges::any_of(findings_.all, [&](const insight::Finding& finding) {
        return is_host_outage(finding) && finding.entity == firing.subject() &&
               finding.onset_ms > firing.onset_ms + ONSET_ERROR_MS;
    });
    const std::string_view key = resource.empty() && precedes_outage ? BEFORE_OUTAGE : resource;
    const auto [selection, is_new] = selections_.try_emplace(key, findings_);
    if (is_new && key == BEFORE_OUTAGE) std::erase_if(selection->second.all, is_host_outage);
    if (is_new && !resource.empty())
        std::erase_if(selection->second.all, [resource](const insight::Finding& finding) {
            return finding.kind != insight::FindingKind::change && finding.resource != resource &&
                   !(resource == "disk" && finding.resource == "io");
        });
    const insight::Ranking& ranking = rankings_.try_emplace(key, selection->second).first->second;
    return ranking.report(firing.subject(), firing.about.environment);
}

std::optional<insight::Cause> claimed_cause(const Firing& firing, const insight::Report& report) {
    // Without a scope, any trouble in the tenant can be confident, whether or not it concerns the alarm.
    if (!report.scope || report.causes.empty()) return std::nullopt;
    const insight::Cause& first = report.causes.front();
    if (first.confidence < insight::CONFIDENT_CAUSE) return std::nullopt;
    if (std::ranges::any_of(UNEXPLAINED_WORDS, [&](std::string_view word) { return name_contains(firing, word); }))
        return std::nullopt;
    const std::string_view alarmed = mount_point_in(firing.about.summary), blamed = mount_point_in(first.summary);
    if (alarmed_resource(firing) == "disk" && !alarmed.empty() && !blamed.empty() && alarmed != blamed)
        return std::nullopt;
    return insight::Cause{.entity = first.entity, .confidence = first.confidence, .summary = first.summary};
}

}  // namespace belfry::incident
