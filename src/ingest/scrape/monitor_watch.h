#pragma once

#include "ingest/kubernetes/informer.h"
#include "ingest/scrape/config.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// Watches ServiceMonitors, PodMonitors, and the Secrets and ConfigMaps that they name, and keeps their jobs current.
/// Never waits for the API server. One thread at a time.
class MonitorWatch {
  public:
    MonitorWatch(Clock& clock, const ScraperConfig& config, kubernetes::Informers& shared);

    /// True if `jobs` may have changed.
    [[nodiscard]] bool refresh();
    [[nodiscard]] const std::vector<std::shared_ptr<const JobConfig>>& jobs() const { return jobs_; }

  private:
    using References = std::map<std::string, std::shared_ptr<const kubernetes::Informer>>;

    void add_jobs(const kubernetes::Informer& informer, References& references);
    [[nodiscard]] Result<kubernetes::Pairs> read_data(const kubernetes::Query& query, References& references);
    [[nodiscard]] std::string signature() const;

    const ScraperConfig& config_;
    kubernetes::Informers& shared_;
    kubernetes::Cluster cluster_;
    kubernetes::InformerList monitors_;
    References references_;  // one informer per Secret or ConfigMap, so that RBAC can allow it by name
    std::string signature_;
    std::vector<std::shared_ptr<const JobConfig>> jobs_;
};

}  // namespace belfry::ingest::scrape
