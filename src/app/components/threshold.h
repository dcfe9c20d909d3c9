#pragma once

#include "alarm/threshold/runner.h"
#include "app/component.h"
#include "app/components/alarms.h"
#include "datapath/metrics.h"

#include <memory>

namespace belfry::app {

/// Alarms in Monasca's language, decided on every sample that comes into topic `metrics`.
class ThresholdComponent final : public Component {
  public:
    ThresholdComponent(Shared& shared,
                       queue::Queue& wal,
                       datapath::Metrics& metrics,
                       CatalogComponent& catalog,
                       AlarmComponent& alarms)
        : shared_(shared), wal_(wal), metrics_(metrics), catalog_(catalog), alarms_(alarms) {}

    [[nodiscard]] const alarm::ThresholdRunner& engine() const { return *runner_; }
    /// For the copy that another node gets; the file's directory is there.
    [[nodiscard]] Status copy_windows(const std::string& path) { return runner_->copy_windows(path); }

    [[nodiscard]] Status open() override;
    void start() override { runner_->start(); }
    void lead() override { runner_->lead(); }
    void follow() override { runner_->follow(); }
    void stop() override { runner_->stop(); }

  private:
    Shared& shared_;
    queue::Queue& wal_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    AlarmComponent& alarms_;
    std::unique_ptr<alarm::ThresholdRunner> runner_;
};

}  // namespace belfry::app
