#pragma once

#include "base/clock.h"
#include "ingest/machine/sources.h"
#include "ingest/metric/wire_batch.h"

#include <deque>
#include <future>
#include <thread>

namespace belfry::ingest::machine {

/// Adds the samples of sources to the host's batches. Each run of a source has a short-lived thread, so one that hangs in
/// the kernel delays neither the others nor shutdown. A failing source keeps its last values, so that its alarms do not
/// resolve, and reports the error as a series. One thread.
class MachineCollector {
  public:
    struct Options {
        std::string instance;
        std::string job;
        int64_t interval_ms = 0;
        int64_t wait_ms = 200;  // a slower run goes into a later batch
    };
    /// `clock` outlives this.
    MachineCollector(const Clock& clock, std::vector<Source> sources, Options options);
    ~MachineCollector();
    MachineCollector(const MachineCollector&) = delete;
    MachineCollector& operator=(const MachineCollector&) = delete;

    /// Runs the sources that are due. `batch` has canonical labels, and is valid until the next call.
    void append(int64_t time_ms, bool with_metadata, WireBatch& batch);

    static constexpr int64_t TIMEOUT_MS = 60'000;
    static constexpr int64_t REPEAT_MS = 60'000;  // between the samples of an unchanged gauge

  private:
    struct Slot {
        Source source;
        std::thread thread;
        std::future<Result<Readings>> run;
        int64_t started_ms = 0;  // monotonic
        bool has_worked = false;
        bool is_overdue = false;
        bool needs_repeat = false;
        Readings last;
        Readings last_status;
    };
    void start(Slot& slot, int64_t now_ms);
    void report(Slot& slot, Result<Readings> result, int64_t time_ms, WireBatch& batch);
    /// Appends what has changed since `last`, or everything, and staleness markers for series that have ended.
    void publish(const Readings& current, const Readings& last, bool repeats, int64_t time_ms, WireBatch& batch);

    const Clock& clock_;
    const Options options_;
    const std::shared_ptr<EventFlag> cancel_ = std::make_shared<EventFlag>();
    std::vector<Slot> slots_;
    int64_t next_run_ms_ = 0;  // monotonic, like the next
    int64_t next_repeat_ms_ = 0;
    std::deque<std::string> wires_;
};

}  // namespace belfry::ingest::machine
