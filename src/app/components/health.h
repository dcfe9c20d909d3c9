#pragma once

#include "alarm/rules/live_metrics.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/queries.h"
#include "app/configuration/prometheus_file.h"
#include "app/direct_alarms.h"
#include "app/health_gauges.h"
#include "app/outgoing_heartbeat.h"
#include "app/periodic.h"
#include "app/status_facts.h"
#include "base/event_flag.h"

#include <map>
#include <mutex>
#include <optional>

namespace belfry::app {

/// Runs the health checks on every node, and turns their findings into a metric, alarms and the outgoing heartbeat. Its
/// thread never writes to the disk.
class HealthComponent final : public Component {
  public:
    struct Uses {
        CatalogComponent& catalog;
        AlarmComponent& alarms;
        QueryComponent& queries;
    };
    HealthComponent(Shared& shared, const ComponentList& all, const Uses& uses);

    [[nodiscard]] Status listen() override;
    void add_status(api::StatusFacts& out) const override;
    void every_second() override;
    void stop() override;

  private:
    using Findings = std::vector<api::ProblemFacts>;

    void run_checks();
    void publish(const Findings& findings);
    void read_other_hosts();
    [[nodiscard]] alarm::LiveSample sample_of(const api::ProblemFacts& finding) const;
    [[nodiscard]] std::vector<DirectAlarms::Failure> direct_failures(const Findings& findings) const;
    [[nodiscard]] bool send(const model::AlarmEvent& event) const;

    Shared& shared_;
    const Uses uses_;
    const AppStatus status_;
    const std::string host_;
    mutable PrometheusFile prometheus_{shared_.config.scrape.config_file};
    HealthGauges gauges_;
    std::vector<alarm::LiveSample> other_hosts_;                     // the failing checks of followers and agents
    int64_t other_hosts_due_ms_ = 0;                                 // monotonic
    std::map<std::string, std::vector<alarm::LiveSample>> samples_;  // by tenant
    mutable std::mutex mutex_;                                       // guards other_notices_
    Findings other_notices_;  // other_hosts_, for the status page that their alarms link to
    const EventFlag stopping_;
    DirectAlarms direct_;
    OutgoingHeartbeat heartbeat_;
    std::optional<Periodic> ticks_;
};

}  // namespace belfry::app
