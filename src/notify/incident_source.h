#pragma once

#include "model/alarm.h"
#include "notify/store.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// Assigns alarms to incidents and knows their causes. The engine gives it every alarm event, and stores its state together
/// with the engine's WAL offset. No call waits for I/O or for an analysis. Any thread.
class IncidentSource {
  public:
    /// Of the keys of its rows, which share a table with `LastingMemory`.
    static constexpr std::string_view KEY_PREFIX = "incident|";

    struct Context {
        std::string incident_id;
        std::string cause;          // empty unless a confident one is ready
        bool is_own_cause = false;  // the cause is in the alarm's own entity
        std::string affected;       // other entities whose pending alarms have the same cause
    };

    virtual ~IncidentSource() = default;

    /// Before the first event. Events that the rows already include may be replayed.
    virtual void restore(const std::vector<StateRow>& rows) = 0;
    virtual void observe(const model::AlarmEvent& event) = 0;
    /// The rows that have changed, and their return after a failed write.
    [[nodiscard]] virtual std::vector<StateRow> take() = 0;
    virtual void put_back(const std::vector<StateRow>& rows) = 0;

    /// Finds the related alarms now instead of in the background, and returns the incident's ID, if any.
    [[nodiscard]] virtual std::string correlate(const model::Alarm& alarm) = 0;
    /// Of the last time that the alarm fired.
    [[nodiscard]] virtual Context context_of(const model::Alarm& alarm) const = 0;
    /// Changes when incidents are merged.
    [[nodiscard]] virtual uint64_t merge_count() const = 0;
};

}  // namespace belfry::notify
