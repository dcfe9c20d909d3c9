#pragma once

#include "alarm/rules/rules_config.h"
#include "app/kubernetes/object_watch.h"

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::app {

/// Presents PrometheusRule objects as rule files named `kubernetes:NAMESPACE/NAME`. An invalid object keeps its last
/// valid version, so it never blocks the others. One thread calls `update`; any thread reads.
class PrometheusRules {
  public:
    void update(ObjectWatch::Snapshot snapshot, const alarm::RulesConfig& config);

    [[nodiscard]] std::vector<std::string> paths() const;
    [[nodiscard]] Result<std::string> read(const std::string& path) const;
    [[nodiscard]] std::vector<FileFinding> findings() const;

  private:
    struct ValidFile {
        std::string text;
        size_t rule_count = 0;
    };

    mutable std::mutex mutex_;                // guards both below; `update` reads them without it
    std::map<std::string, ValidFile> files_;  // by path
    std::vector<FileFinding> findings_;
};

}  // namespace belfry::app
