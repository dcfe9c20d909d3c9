#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "audit/log.h"
#include "catalog/audit_table.h"

#include <future>
#include <string>

namespace belfry::app {

/// The audit log. Every node stores all entries; a follower writes its own through the leader.
class AuditComponent final : public Component {
  public:
    AuditComponent(Shared& shared, queue::Queue& wal, CatalogComponent& catalog);

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void every_second() override;
    void every_minute() override;
    void stop() override;

  private:
    [[nodiscard]] Status write(std::string entries);
    [[nodiscard]] Result<uint64_t> append(std::string record);

    Shared& shared_;
    queue::Queue& wal_;
    CatalogComponent& catalog_;
    catalog::AuditTable table_;
    audit::Log log_;
    bool is_failing_ = false;
    std::future<Status> flush_;  // in the background, because it can wait for a leader
};

}  // namespace belfry::app
