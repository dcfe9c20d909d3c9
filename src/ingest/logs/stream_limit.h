#pragma once

#include "base/cardinality_budget.h"
#include "model/log_lines.h"

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_set>

namespace belfry::ingest {

/// Bounds how many sources of lines a day has: whoever puts an id into a label makes one with each line. One tenant can use
/// the whole limit, but the others still get an equal share of it then. Any thread.
class StreamLimit {
  public:
    explicit StreamLimit(uint64_t streams_max,
                         std::shared_ptr<CardinalityBudget> budget = nullptr,
                         bool is_budget_enforced = true)
        : streams_max_(streams_max), account_(std::move(budget), is_budget_enforced) {}

    /// Lines of sources that are new and one too many keep the service as the label of their source; the other labels become
    /// those of each line. Returns how many lines that are.
    [[nodiscard]] uint64_t apply(model::LogLines& lines, int64_t now_ns, int64_t retention_ms = 0);
    /// Sources of today.
    [[nodiscard]] uint64_t used() const;
    /// None unless the budget has rejected a stream recently.
    [[nodiscard]] std::optional<CardinalityOffender> offender(int64_t now_ms) const;

  private:
    enum Kind : uint8_t { as_sent, service_only, KINDS };
    using Counts = std::array<uint64_t, KINDS>;
    [[nodiscard]] bool takes(std::string_view tenant, std::string_view labels, Kind kind, int64_t now_ms);
    /// Under the lock. False if the budget rejects the stream.
    [[nodiscard]] bool charge(std::string_view tenant, std::string_view labels, bool may_reject, int64_t now_ms);

    const uint64_t streams_max_;
    mutable std::mutex mutex_;  // guards what follows
    int64_t day_ = 0;
    uint64_t retained_files_ = 0;            // per stream, over the retention period
    std::unordered_set<uint64_t> streams_;   // hashes
    std::unordered_set<uint64_t> previous_;  // those of the previous day, which the budget still admits
    Counts total_{};
    std::map<std::string, Counts, std::less<>> tenants_;
    struct Usage {
        uint64_t streams = 0;
        uint64_t bytes = 0;
    };
    std::map<std::pair<std::string, std::string>, Usage> services_;  // by tenant and service
    CardinalityAccount account_;
};

}  // namespace belfry::ingest
