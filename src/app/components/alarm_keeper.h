#pragma once

#include "alarm/desk/causes.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/notifications.h"
#include "app/components/queries.h"
#include "app/periodic.h"
#include "cluster/membership/node_file.h"
#include "fleet/registry.h"

#include <optional>
#include <set>

namespace belfry::app {

/// Makes the alarms that come with Belfry, and removes those whose definition is gone.
class AlarmKeeperComponent final : public Component {
  public:
    AlarmKeeperComponent(Shared& shared,
                         CatalogComponent& catalog,
                         AlarmComponent& alarms,
                         QueryComponent& queries,
                         NotifyComponent* notifications = nullptr);

    [[nodiscard]] alarm::Causes& causes() { return causes_; }

    void ready() override;
    void every_minute() override;
    void stop() override { ticks_.reset(); }

  private:
    void tick(int64_t turn);
    void follow_retirements();
    void retire_removed_members();
    void retire_deleted_nodes();
    [[nodiscard]] Status install_defaults();
    [[nodiscard]] Status follow_resources();
    [[nodiscard]] Status follow_metrics();
    [[nodiscard]] Status install(const std::string& tenant, alarm::Watches what);
    [[nodiscard]] alarm::TenantEvidence evidence_of(const std::string& tenant) const;

    Shared& shared_;
    CatalogComponent& catalog_;
    AlarmComponent& alarms_;
    QueryComponent& queries_;
    NotifyComponent* const notifications_;
    const fleet::ParsedDocuments<fleet::RegisteredAgent> agents_;
    std::shared_ptr<const std::vector<fleet::RegisteredAgent>> known_agents_;
    std::vector<cluster::Member> known_members_;
    alarm::Causes causes_;
    bool has_defaults_ = false;
    std::set<std::pair<std::string, alarm::Watches>> installed_;  // by tenant
    std::optional<Periodic> ticks_;
};

}  // namespace belfry::app
