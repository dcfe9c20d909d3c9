#pragma once

#include "ingest/scrape/target.h"

#include <map>
#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// The URLs that monitors scrape. Fallback targets with one of these URLs are dropped, so that nothing counts twice. A
/// monitor that has failed from the start, for example without credentials, does not displace them.
class MonitorCoverage {
  public:
    /// Takes the current targets of all monitors. True if the covered URLs have changed.
    [[nodiscard]] bool update(const std::vector<const Target*>& targets);
    [[nodiscard]] bool covers(const std::string& url) const { return has_succeeded_.contains(url); }

  private:
    std::map<std::string, bool> has_succeeded_;  // by covered URL
};

}  // namespace belfry::ingest::scrape
