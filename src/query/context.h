#pragma once

#include "base/warnings.h"
#include "query/budget.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

namespace belfry::query {

/// The client that waits for a query. A background evaluation has none.
struct Client {
    std::shared_ptr<const std::atomic<bool>> disconnected;  // cancels the query; may be null
    std::shared_ptr<Warnings> warnings;                     // null: corrupt data fails the query
    bool accepts_cached = false;                            // range queries may use the result cache
};

/// What every data source needs to know about a query: its tenant, its budget, whether it is canceled, and where its warnings
/// go. Code that only charges takes the `Budget`. Routes create it with `api::query_context`. Shared by all threads of the query.
class Context : public Budget {
  public:
    Context(std::string_view tenant, const BudgetLimits& query_limits, const Clock& clock, Client client = {})
        : Budget(query_limits, clock, std::move(client.disconnected)),
          tenant_(tenant),
          warnings_(std::move(client.warnings)),
          accepts_cached_(client.accepts_cached) {}

    [[nodiscard]] const std::string& tenant() const { return tenant_; }
    /// Null when no response can carry them.
    [[nodiscard]] const std::shared_ptr<Warnings>& warnings() const { return warnings_; }
    /// Null if this query does not use one.
    [[nodiscard]] ResultCache* result_cache() const { return accepts_cached_ ? limits().cache.get() : nullptr; }
    /// Without this, a query that cannot carry a warning fails while senders catch up after an ingestion outage.
    void accept_ingestion_gap() { accepts_ingestion_gap_ = true; }
    [[nodiscard]] bool accepts_ingestion_gap() const { return accepts_ingestion_gap_; }
    /// Runs `work` the first time it is called for this query; other threads of the query wait for that.
    void once(const std::function<void()>& work) { std::call_once(once_, work); }

  private:
    const std::string tenant_;
    const std::shared_ptr<Warnings> warnings_;
    const bool accepts_cached_;
    std::once_flag once_;
    bool accepts_ingestion_gap_ = false;
};

}  // namespace belfry::query
