#pragma once

#include "base/clock.h"
#include "model/alarm.h"

#include <functional>
#include <map>
#include <string>
#include <vector>

namespace belfry::app {

/// Notifies of the failures that block alerting itself, from memory: no WAL, store or leader is involved. One thread.
class DirectAlarms {
  public:
    /// `clock` outlives this. `send` returns whether a receiver has accepted the event.
    DirectAlarms(const Clock& clock, std::function<bool(const model::AlarmEvent&)> send)
        : clock_(clock), send_(std::move(send)) {}

    struct Failure {
        model::Alarm alarm;
        int64_t for_ms = 0;
    };
    /// Takes the current failures, and sends what is due: new ones, repeats, retries and resolutions.
    void update(std::vector<Failure> failures);

  private:
    struct Incident {
        model::AlarmEvent event;  // the next one to send
        int64_t due_ms = 0;       // monotonic
        int64_t seen_ms = 0;      // monotonic
        bool has_fired = false;
        bool is_delivered = false;
    };
    /// False once the incident is closed.
    [[nodiscard]] bool advance(Incident& incident, int64_t now_ms);

    const Clock& clock_;
    const std::function<bool(const model::AlarmEvent&)> send_;
    std::map<std::string, Incident> incidents_;  // by alarm ID
};

}  // namespace belfry::app
