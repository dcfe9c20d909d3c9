#pragma once

#include "app/component.h"
#include "app/support/diagnostics.h"
#include "base/counter.h"

#include <atomic>
#include <optional>

namespace belfry::app {

/// Reports recent crashes as a health finding, saves the log tail, and serves the material of a support bundle.
class DiagnosticsComponent final : public Component {
  public:
    explicit DiagnosticsComponent(Shared& shared);

    void add_routes(http::Router& router) override;
    void ready() override;
    void add_status(api::StatusFacts& out) const override;
    void every_minute() override;

  private:
    [[nodiscard]] Result<http::Response> download() const;
    [[nodiscard]] bool is_reporting() const { return shared_.clock.monotonic_ms() < report_until_ms_; }

    Shared& shared_;
    const Diagnostics diagnostics_;
    const std::optional<RecentCrashes> crashes_;
    std::atomic<int64_t> report_until_ms_{INT64_MAX};  // monotonic; set once requests are answered
    bool is_marked_reported_ = false;
    Gauge build_info_;
};

}  // namespace belfry::app
