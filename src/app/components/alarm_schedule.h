#pragma once

#include "alarm/rules/alarm_outbox.h"
#include "alarm/rules/schedule.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "app/periodic.h"
#include "model/public_url.h"

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::app {

/// The threads that evaluate PromQL periodically: rules, alarm definitions, anomaly monitors.
class AlarmScheduleComponent final : public Component {
  public:
    AlarmScheduleComponent(Shared& shared, AlarmComponent& alarms)
        : shared_(shared), alarms_(alarms), schedule_(shared.clock, shared.config.rules.workers) {}

    [[nodiscard]] alarm::Schedule& schedule() { return schedule_; }
    /// Called once a second from `start` on, with the number of the turn: for definitions that have changed, and for what
    /// the log has refused. By engines while they open.
    void each_second(std::function<void(int64_t turn)> work) { work_.push_back(std::move(work)); }
    /// How an engine's alarms get into the log; flushed here.
    [[nodiscard]] alarm::AlarmOutbox& add_outbox(std::string origin);
    /// Where links in alarms lead.
    [[nodiscard]] model::PublicUrl external_url() const;

    void start() override;
    void stop() override;

  private:
    Shared& shared_;
    AlarmComponent& alarms_;
    alarm::Schedule schedule_;
    std::vector<std::unique_ptr<alarm::AlarmOutbox>> outboxes_;
    std::vector<std::function<void(int64_t turn)>> work_;
    std::optional<Periodic> watch_;
};

}  // namespace belfry::app
