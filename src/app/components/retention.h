#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "base/json.h"
#include "datapath/disk_budget.h"

#include <mutex>

namespace belfry::app {

/// Connects all writers and stores to one `LiveRetention`.
void share_live_retention(config::Config& config);

/// The retention period and the disk budget: puts the catalog's setting into effect, and serves `/storage`. A key that the
/// configuration changes from its default takes precedence and cannot be edited.
class RetentionComponent final : public Component {
  public:
    RetentionComponent(Shared& shared, datapath::DataPath& path, CatalogComponent& catalog)
        : shared_(shared),
          path_(path),
          catalog_(catalog),
          budget_(path, shared.clock, shared.config.server.live_retention) {}

    /// Call before the stores open. Nothing expires until this component has read the catalog.
    static void suspend_expiry(const Shared& shared);

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override;
    void every_second() override;
    void add_status(api::StatusFacts& out) const override;

  private:
    struct Limits {
        int64_t keep_ms = 0;
        uint64_t bytes_max = 0;
    };

    [[nodiscard]] bool is_period_locked() const;
    [[nodiscard]] bool is_budget_locked() const;
    /// 0 where nothing is saved.
    [[nodiscard]] Limits saved() const;
    [[nodiscard]] Limits current() const;
    [[nodiscard]] Status save(Limits limits, std::string_view by);
    void apply();
    [[nodiscard]] Result<Limits> parse_limits(const JsonView& body) const;
    [[nodiscard]] bool is_reduction(Limits limits) const;
    /// The usage, and what `limits` would keep.
    [[nodiscard]] Result<http::Response> report(Limits limits) const;
    [[nodiscard]] Result<http::Response> get(const http::Request& request);
    [[nodiscard]] Result<http::Response> preview(const http::Request& request);
    [[nodiscard]] Result<http::Response> update(const http::Request& request);

    Shared& shared_;
    datapath::DataPath& path_;
    CatalogComponent& catalog_;
    const datapath::DiskBudget budget_;
    std::mutex mutex_;  // one update or `apply` at a time
    int64_t next_cleanup_ms_ = 0;
};

}  // namespace belfry::app
