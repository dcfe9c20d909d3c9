#pragma once

#include "incident/timeline.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::incident {

/// What an incident's page and its export show.
struct IncidentDetail {
    Incident incident;
    std::vector<TimelineEntry> timeline;
    std::optional<insight::Report> report;
    std::optional<insight::Cause> cause;  // with its evidence
};

/// A draft of a postmortem, in GitHub Flavored Markdown. Names and summaries are escaped.
[[nodiscard]] std::string to_markdown(const IncidentDetail& detail, std::string_view public_url);

}  // namespace belfry::incident
