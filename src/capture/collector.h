#pragma once

#include "capture/capture_config.h"
#include "capture/probe/probes.h"
#include "capture/process/process_registry.h"
#include "capture/process/process_sampler.h"
#include "capture/recordings.h"
#include "capture/redactor.h"
#include "capture/service_metrics.h"
#include "capture/tracker.h"

#include <atomic>
#include <functional>
#include <memory>
#include <thread>

namespace belfry::capture {

class Profiler;

/// Connects the probes to the parsers, the process metadata and the tables. It reads events on a thread of its own.
class Collector final : private EventSink {
  public:
    /// The references outlive the collector.
    struct Parts {
        const CaptureConfig& config;
        const Clock& clock;
        table::RowSink& rows;
        Scope scope;
        std::string node_name;
        ingest::MetricSink metrics;
        std::function<std::vector<std::string>()> instrumented_services;  // those that have recently sent spans
        bool is_forwarded = false;                                        // see ServiceMetrics
        std::string host_root;
        ingest::kubernetes::PodSource pods;
        std::function<void(int64_t time_ns)> on_drop;  // the kernel has dropped events
    };

    explicit Collector(Parts parts);
    ~Collector() override;

    /// Attaches the probes that the kernel permits.
    void start();
    void stop();
    /// Samples processes and writes profiles and service metrics when they are due.
    /// Call it about once per second, between `start` and `stop`.
    void maintain();

    /// Any thread.
    [[nodiscard]] std::vector<FacilityStatus> status() const;
    [[nodiscard]] ProcessRegistry& processes() { return processes_; }
    [[nodiscard]] Recordings& recordings() { return recordings_; }

  private:
    void run();
    void on_socket(const SocketEvent& event) override { tracker_.on_event(event); }
    void on_process(const ProcessEvent& event) override {
        processes_.on_event(event);
        sampler_.on_event(event);
        tracker_.on_process(event);
        has_process_events_ = true;
    }
    [[nodiscard]] TrackerCallbacks tracker_callbacks();
    [[nodiscard]] ProcessRegistryOptions registry_options();
    void publish_counters();
    void count_requests();
    void update_service_metrics(bool writes);
    int64_t last_drop_ns();
    void record_status(int64_t now_ms);

    const Parts parts_;
    const Redactor redactor_;
    Recordings recordings_{parts_.clock};
    ProcessRegistry processes_;
    ProcessSampler sampler_;
    std::mutex counting_mutex_;  // held while `service_metrics_` counts or writes
    ServiceMetrics service_metrics_;
    std::unique_ptr<Probes> probes_;      // between `start` and `stop`
    std::unique_ptr<Profiler> profiler_;  // between `start` and `stop`

    // The event thread
    Tracker tracker_;
    uint64_t seen_drops_ = 0;
    int64_t last_drop_ns_ = 0;
    int64_t next_drop_check_ms_ = 0;
    TrackerStats published_;
    std::atomic<bool> stopping_ = false;
    std::atomic<bool> has_process_events_ = false;  // since the last `maintain`
    std::thread thread_;

    // `maintain`; times are monotonic
    uint64_t published_drops_ = 0;
    uint64_t published_truncations_ = 0;
    int64_t next_sample_ms_ = 0;
    int64_t next_sweep_ms_ = 0;
    int64_t next_metrics_ms_ = 0;
    int64_t next_status_ms_ = 0;

    mutable std::mutex mutex_;  // guards status_
    std::vector<FacilityStatus> status_;
};

}  // namespace belfry::capture
