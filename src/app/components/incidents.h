#pragma once

#include "app/component.h"
#include "app/components/alarm_pages.h"
#include "app/components/events.h"
#include "incident/archive.h"
#include "incident/scheduler.h"
#include "incident/tracker.h"

#include <atomic>
#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::insight {
class Analyzer;
}

namespace belfry::app {

/// Incidents and the analyses of alarms, on the leader. It has threads only while there is work.
class IncidentComponent final : public Component {
  public:
    using Uses = AlarmPagesComponent::Uses;
    IncidentComponent(Shared& shared, const Uses& uses, EventComponent& event_log, const insight::Analyzer& analyzer);

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void every_second() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    [[nodiscard]] incident::Tracker::Parts tracker_parts();
    [[nodiscard]] incident::AnalysisScheduler::Parts scheduler_parts(const insight::Analyzer& analyzer);
    [[nodiscard]] incident::AlarmDescription describe(const model::Alarm& alarm) const;
    [[nodiscard]] std::vector<incident::PendingAlarm> alarms_about_to_fire() const;
    void archive();

    Shared& shared_;
    const Uses uses_;
    const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
    incident::Tracker tracker_;
    incident::Archive archive_;

    // Each group belongs to its task while that runs. They are separate so that neither a slow disk nor a long analysis
    // holds up the correlation.
    uint64_t correlated_version_ = 0;
    int64_t next_pending_check_ms_ = 0;  // monotonic
    std::future<void> correlating_;

    incident::AnalysisScheduler scheduler_;
    std::future<void> analyzing_;

    uint64_t archived_version_ = 0;
    int64_t next_closing_ms_ = INT64_MAX;
    int64_t retry_archive_ms_ = 0;  // monotonic
    std::future<void> archiving_;

    mutable std::mutex mutex_;  // guards what follows
    std::string archive_error_;
    int archive_failures_ = 0;  // in a row
};

}  // namespace belfry::app
