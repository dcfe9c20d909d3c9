#pragma once

#include "forward/uplink/checkpoint.h"
#include "forward/uplink/spool.h"

#include <functional>
#include <optional>

namespace belfry::forward {

/// Corrects the timestamps that were assigned before the clock was set: that is, before a forward step of over an hour, unless
/// the server had confirmed the clock. One thread.
class ClockSteps {
  public:
    /// The link often comes up just before NTP sets the clock, so records wait this long if the server is far ahead.
    static constexpr int64_t HOLD_MS = 60'000;

    /// `saved` are the corrections of earlier runs. The references outlive this.
    ClockSteps(const Clock& clock,
               std::function<int64_t()> uptime_ms,
               const Spool& spool,
               std::vector<ClockCorrection> saved);

    /// Looks for a step. True if the corrections have changed and must be saved.
    [[nodiscard]] bool observe();
    /// After each handshake. Only a current server tells its time; an older one or a captive portal does not.
    void compare(std::optional<int64_t> server_ms);
    /// The server has accepted data, which confirms a clock that no handshake has put in doubt.
    void note_delivery() { is_confirmed_ = is_confirmed_ || !hold_until_ms_; }
    /// Records from this offset on wait for the clock to be set; otherwise OPEN_END.
    [[nodiscard]] uint64_t held_from(queue::Topic topic) const;
    /// The record itself if it needs no correction; otherwise one whose `decoded` is corrected.
    [[nodiscard]] queue::RecordPtr corrected(const queue::RecordPtr& record) const;
    /// The corrections whose records are still in the spool.
    [[nodiscard]] std::vector<ClockCorrection> save() const;

  private:
    [[nodiscard]] TopicOffsets end_offsets() const;
    void close_interrupted_run(ClockCorrection& run) const;
    [[nodiscard]] bool place_earlier_runs();

    const Clock& clock_;
    const std::function<int64_t()> uptime_ms_;
    const Spool& spool_;
    std::vector<ClockCorrection> corrections_;
    ClockCorrection run_;  // of this process
    int64_t booted_ms_;    // by the wall clock, so it changes with a step
    bool must_save_ = false;
    bool is_confirmed_ = false;
    std::optional<int64_t> hold_until_ms_;  // monotonic
};

}  // namespace belfry::forward
