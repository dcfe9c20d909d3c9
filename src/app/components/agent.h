#pragma once

#include "app/component.h"
#include "app/components/forwarding.h"
#include "app/components/pxl.h"
#include "app/managed_agent.h"

#include <memory>
#include <mutex>

namespace belfry::app {

/// With `agent.managed`, registers this server as an agent of the one that it forwards to.
class AgentComponent final : public Component {
  public:
    struct Uses {
        queue::Queue& wal;
        ForwardComponent& forwarding;
        CaptureComponent& capture;
        PxlComponent& pxl;
    };
    AgentComponent(Shared& shared, Uses uses)
        : AgentComponent(shared, uses.wal, uses.forwarding, uses.capture, uses.pxl.parts()) {}
    AgentComponent(
        Shared& shared, queue::Queue& wal, ForwardComponent& forwarding, CaptureComponent& capture, pixie::PxlParts pxl)
        : shared_(shared), uses_{wal, forwarding, capture, std::move(pxl)} {}

    [[nodiscard]] Status open() override;
    void start() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override { agent_.reset(); }
    /// For the following heartbeats. Any thread.
    void set_findings(const std::vector<api::ProblemFacts>& findings);

  private:
    void describe(fleet::Heartbeat& out) const;

    Shared& shared_;
    const struct {
        queue::Queue& wal;
        ForwardComponent& forwarding;
        CaptureComponent& capture;
        pixie::PxlParts pxl;
    } uses_;
    mutable std::mutex mutex_;          // guards agent_ while the component is in use
    mutable std::mutex finding_mutex_;  // guards finding_
    std::string finding_;
    std::unique_ptr<ManagedAgent> agent_;  // last, because its thread reads the other members
};

}  // namespace belfry::app
