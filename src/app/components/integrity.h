#pragma once

#include "app/component.h"
#include "app/periodic.h"
#include "datapath/layout.h"
#include "datapath/scrub_schedule.h"

#include <atomic>
#include <optional>

namespace belfry::app {

/// Scrubs the files that the four stores do not scrub themselves, and shows in the status what it or any read found corrupt.
class IntegrityComponent final : public Component {
  public:
    explicit IntegrityComponent(Shared& shared)
        : shared_(shared), schedule_(shared.clock, shared.config.server.scrub_interval_ms) {}

    [[nodiscard]] Status listen() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    /// Writes to an open file still succeed after it has been deleted.
    void check_held_open() const;
    [[nodiscard]] Status scrub();
    [[nodiscard]] Status scrub_file(const std::string& name);

    Shared& shared_;
    datapath::ScrubSchedule schedule_;
    std::vector<datapath::Entry> held_open_;
    std::atomic<bool> stopping_{false};
    std::optional<Periodic> scrubber_;
};

}  // namespace belfry::app
