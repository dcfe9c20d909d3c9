#pragma once

#include "base/clock.h"
#include "capture/capture_config.h"
#include "capture/events.h"
#include "capture/probe/scope.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace belfry::capture {

class EventSink {
  public:
    virtual ~EventSink() = default;
    virtual void on_socket(const SocketEvent& event) = 0;
    virtual void on_process(const ProcessEvent& event) = 0;
};

/// The state of one facility: `sockets`, `connections` (TCP handshakes and retransmits), `processes` or `tls`.
struct FacilityStatus {
    std::string name;
    bool active = false;
    std::string reason;  // why it is inactive; for an active facility, what it skips, if anything
    std::string remedy;  // the command or setting that enables it; may be empty
    bool operator==(const FacilityStatus&) const = default;
};

/// Settings that only tests change.
struct ProbeOptions {
    std::string btf_path;  // empty for the running kernel's BTF
};

/// The BPF programs that trace sockets, processes and TLS libraries, and the ring buffer of their events.
/// One thread calls `poll`. The other methods are thread-safe.
class Probes {
  public:
    /// Never fails: a facility that is unavailable is reported by `status`. `clock` outlives the result.
    [[nodiscard]] static std::unique_ptr<Probes> open(const CaptureConfig& config,
                                                      const Scope& scope,
                                                      uint32_t asid,
                                                      const Clock& clock,
                                                      const ProbeOptions& options = {});
    Probes(const Probes&) = delete;
    Probes& operator=(const Probes&) = delete;
    ~Probes();

    /// Waits until a large batch is pending or the timeout expires, then delivers at most POLL_EVENTS_MAX events and
    /// returns their number. At low event rates the timeout is therefore the delivery latency.
    size_t poll(int timeout_ms, EventSink& sink);

    /// Call about once per second. Reports sockets that were closed by a process exit and the sizes of ignored data,
    /// follows recreated cgroups, and attaches to TLS processes. With `capture.tls_processes`, a call can block for
    /// hundreds of milliseconds, so it should not share a thread with `poll`.
    void maintain(bool sweeps_sockets = true);

    /// Stops copying the socket's bytes. Their sizes are still reported as `missing_bytes`; for a stream, in one event
    /// per direction at each sweep and before `close`. Decrypted data is not affected.
    void ignore_data(uint64_t socket_id);

    [[nodiscard]] std::vector<FacilityStatus> status() const;
    /// Events lost since the start, because the ring buffer or the socket table was full or the kernel skipped a probe.
    [[nodiscard]] uint64_t dropped_events() const;
    /// Calls of which only a prefix was copied because the ring buffer was more than half full.
    [[nodiscard]] uint64_t truncated_calls() const;

    static constexpr size_t POLL_EVENTS_MAX = 16384;

  private:
    struct State;
    explicit Probes(std::unique_ptr<State> state);

    std::unique_ptr<State> state_;
};

}  // namespace belfry::capture
