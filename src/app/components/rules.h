#pragma once

#include "alarm/rules/rule_alarms.h"
#include "alarm/rules/rule_book.h"
#include "api/loki/rules.h"
#include "app/component.h"
#include "app/components/alarm_keeper.h"
#include "app/components/alarm_schedule.h"
#include "app/components/catalog.h"
#include "app/components/config_files.h"
#include "app/components/notifications.h"
#include "app/components/queries.h"
#include "app/configuration/prometheus_file.h"
#include "app/kubernetes/prometheus_rules.h"
#include "app/periodic.h"
#include "app/shared_files.h"
#include "datapath/metrics.h"

#include <functional>
#include <memory>
#include <optional>

namespace belfry::app {

/// Prometheus' rule files: recorded series, and alerts as alarms.
class RuleComponent final : public Component {
  public:
    RuleComponent(Shared& shared,
                  datapath::Metrics& metrics,
                  CatalogComponent& catalog,
                  QueryComponent& queries,
                  NotifyComponent& notifications,
                  AlarmScheduleComponent& schedule,
                  AlarmKeeperComponent& keeper,
                  ConfigFileComponent* config_files = nullptr)
        : shared_(shared),
          metrics_(metrics),
          catalog_(catalog),
          queries_(queries),
          notifications_(notifications),
          schedule_(schedule),
          keeper_(keeper),
          config_files_(config_files) {}

    void load_if_changed() { book_->load_if_changed(); }
    /// Of prometheus.yml, as of the last check of the rule files. Any thread.
    [[nodiscard]] model::Dimensions external_labels() { return prometheus_->last_external_labels(); }
    /// The rule that decides an alarm, as a definition of its own would say it. Any thread.
    [[nodiscard]] std::optional<catalog::AlarmDefinition> definition_of(const model::Alarm& alarm) const;
    /// Visits each pending or covered alert as the alarm that it will become, with its rule's `for` period. An empty
    /// tenant means all. Any thread.
    using PendingVisitor = std::function<void(model::Alarm, int64_t for_ms, const std::string& covered_by)>;
    void visit_pending(std::string_view tenant, const PendingVisitor& visit) const;

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    [[nodiscard]] Status listen() override;
    void start() override;
    [[nodiscard]] Status reload() override { return book_->load(); }
    void add_status(api::StatusFacts& out) const override;
    void stop() override {
        kubernetes_poller_.reset();
        watch_.reset();
    }

  private:
    void share_files();
    void watch_kubernetes();

    Shared& shared_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    QueryComponent& queries_;
    NotifyComponent& notifications_;
    AlarmScheduleComponent& schedule_;
    AlarmKeeperComponent& keeper_;
    ConfigFileComponent* const config_files_;
    std::optional<PrometheusFile> prometheus_;
    std::unique_ptr<SharedFiles> files_;  // of a cluster
    std::unique_ptr<api::LokiRules> loki_;
    PrometheusRules kubernetes_rules_;
    std::unique_ptr<alarm::RuleAlarms> alarms_;
    std::unique_ptr<alarm::RuleBook> book_;
    std::optional<Periodic> watch_;
    std::optional<Periodic> kubernetes_poller_;
};

}  // namespace belfry::app
