#pragma once

#include "base/clock.h"
#include "base/event_flag.h"
#include "base/json.h"
#include "ingest/machine/readings.h"

namespace belfry::ingest::machine {

/// Maps the output of `smartctl --json` to smartctl_exporter's names. Empty for a disk in standby or without SMART.
[[nodiscard]] Result<Readings> parse_smart_report(const JsonView& report, std::string_view device);

/// Runs smartctl for each disk once per interval, and repeats the last result in between. One thread at a time.
class SmartReader {
  public:
    struct Options {
        std::string command;
        std::vector<std::string> devices;  // "/dev/sda" or "/dev/sda;sat"; empty: scan
        int64_t interval_ms = 0;
    };
    /// `clock` outlives this.
    SmartReader(const Clock& clock, Options options) : clock_(clock), options_(std::move(options)) {}

    [[nodiscard]] Status read(const EventFlag& cancel, Readings& out);

    static constexpr int64_t TIMEOUT_MS = 15'000;
    static constexpr int64_t RETRY_MS = 120'000;  // after the first failure, so that one glitch raises no alarm

  private:
    struct Disk {
        Readings last;
        int64_t due_ms = 0;  // monotonic
    };
    [[nodiscard]] Result<JsonView> run(std::vector<std::string> arguments, const EventFlag& cancel) const;
    [[nodiscard]] Status scan(const EventFlag& cancel);
    [[nodiscard]] Result<Readings> read_disk(const std::string& device, const EventFlag& cancel) const;

    const Clock& clock_;
    const Options options_;
    std::map<std::string, Disk> disks_;  // by device, as in the options
    int64_t next_scan_ms_ = 0;           // monotonic
};

}  // namespace belfry::ingest::machine
