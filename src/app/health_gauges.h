#pragma once

#include "api/belfry/health.h"
#include "base/counter.h"

#include <map>
#include <string>

namespace belfry::app {

/// The metric `belfry_health_level`. One thread.
class HealthGauges {
  public:
    void update(const std::string& host,
                const api::StatusFacts& facts,
                const std::vector<api::ProblemFacts>& findings) {
        for (const alarm::HealthCheckSpec& spec : alarm::health_checks()) {
            if (!api::check_applies(spec, facts)) continue;
            const CounterLabels labels = {{"check", std::string(spec.id)}, {"host", host}};
            Gauge& gauge =
                gauges_
                    .try_emplace(spec.check, "belfry_health_level",
                                 "Result of a health check: 0 OK, 1 notice, 2 warning (raises its alarm), 3 error.",
                                 labels)
                    .first->second;
            gauge.set(static_cast<double>(api::level_of(spec.check, findings)));
        }
    }

  private:
    std::map<model::HealthCheck, Gauge> gauges_;
};

}  // namespace belfry::app
