#pragma once

#include "app/component.h"
#include "base/settled_clock.h"

#include <string>

namespace belfry::app {

/// What the last run knew of the time; "" in the first one.
[[nodiscard]] std::string read_known_time(FileSystem& files, const DataDir& data);

/// Keeps what is known of the time for the next run.
class KnownTimeComponent final : public Component {
  public:
    KnownTimeComponent(Shared& shared, const SettledClock& clock) : shared_(shared), clock_(clock) {}

    void start() override { save(); }
    void every_minute() override;
    void stop() override { save(); }
    void add_status(api::StatusFacts& out) const override;

  private:
    void save();

    Shared& shared_;
    const SettledClock& clock_;
    int minutes_ = 0;  // since it was saved
};

}  // namespace belfry::app
