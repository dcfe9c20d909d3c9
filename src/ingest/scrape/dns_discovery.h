#pragma once

#include "base/clock.h"
#include "ingest/scrape/config.h"

#include <optional>
#include <string>
#include <vector>

namespace belfry::ingest::scrape {

/// Reads one entry of dns_sd_configs.
[[nodiscard]] Result<DnsSource> read_dns_source(const YamlNode& node, std::vector<std::string>& warnings);

/// Targets from DNS records. A name whose lookup fails keeps its targets. One thread at a time.
class DnsDiscovery {
  public:
    explicit DnsDiscovery(DnsSource source) : source_(std::move(source)), names_(source_.names.size()) {}

    /// Starts the lookups that are due and collects their answers. True if the targets or the error changed.
    [[nodiscard]] bool refresh(const Clock& clock);
    void visit_groups(const GroupVisitor& visit) const;
    [[nodiscard]] std::string error() const;

  private:
    struct Name {
        std::vector<http::DnsRecord> records;
        std::string error;

        bool operator==(const Name&) const = default;
    };

    DnsSource source_;
    std::vector<Name> names_;
    std::optional<http::DnsLookup> lookup_;
    int64_t next_ms_ = 0;  // monotonic
};

}  // namespace belfry::ingest::scrape
