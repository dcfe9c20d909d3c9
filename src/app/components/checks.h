#pragma once

#include "app/component.h"
#include "app/components/config_files.h"
#include "datapath/metrics.h"
#include "ingest/agent/runner.h"

#include <memory>
#include <string>

namespace belfry::app {

/// Checks of Monasca's agent, and its system metrics, run by the server itself. Each node looks at itself, one at others.
class CheckComponent final : public Component {
  public:
    enum class Looks { at_itself, at_others };
    /// `files`: for checks of others, which the next leader goes on with.
    CheckComponent(Shared& shared, datapath::Metrics& metrics, Looks looks, ConfigFileComponent* files)
        : shared_(shared), metrics_(metrics), looks_(looks), files_(files) {}

    [[nodiscard]] Status open() override;
    void start() override { runner_->start(); }
    void stop() override { runner_->stop(); }

  private:
    void write(const std::string& plugin, const ingest::agent::Measurements& measurements);

    Shared& shared_;
    datapath::Metrics& metrics_;
    const Looks looks_;
    ConfigFileComponent* const files_;
    ingest::ReceiverStats* stats_ = nullptr;
    std::unique_ptr<ingest::agent::CheckRunner> runner_;
};

}  // namespace belfry::app
