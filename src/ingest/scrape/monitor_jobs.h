#pragma once

#include "ingest/kubernetes/objects.h"
#include "ingest/scrape/config.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// The entries of a Secret or ConfigMap in the monitor's namespace.
using DataLookup = std::function<Result<kubernetes::Pairs>(kubernetes::Kind kind, const std::string& name)>;

/// Translates a ServiceMonitor or PodMonitor into one job per endpoint, with the Prometheus Operator's job names and
/// target labels. An invalid endpoint becomes a job with an error and no targets.
[[nodiscard]] std::vector<std::shared_ptr<const JobConfig>> monitor_jobs(kubernetes::Kind kind,
                                                                         const kubernetes::Object& monitor,
                                                                         const ScraperConfig& config,
                                                                         const DataLookup& lookup);

/// A job without targets that shows an error on the Targets page.
[[nodiscard]] std::shared_ptr<const JobConfig> failed_job(std::string name, std::string error);

/// "serviceMonitor" or "podMonitor": the first part of the job names.
[[nodiscard]] std::string_view monitor_prefix(kubernetes::Kind kind);

}  // namespace belfry::ingest::scrape
