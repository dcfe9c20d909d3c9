#include "capture/collector.h"

#include "base/json.h"
#include "capture/process/node_identity.h"
#include "capture/profile/profiler.h"
#include "capture/stats.h"

#include <pthread.h>

namespace belfry::capture {
namespace {

constexpr int POLL_MS = 100;
constexpr int64_t SWEEP_INTERVAL_MS = 2000;
constexpr int64_t DROP_CHECK_INTERVAL_MS = 1000;
// Scripts read the last five minutes by default, so an unchanged status is repeated.
constexpr int64_t STATUS_INTERVAL_MS = 60'000;

/// Whether a periodic task is due. If so, it is scheduled again.
bool take_turn(int64_t& next_ms, int64_t now_ms, int64_t interval_ms) {
    if (now_ms < next_ms) return false;
    next_ms = now_ms - next_ms < interval_ms ? next_ms + interval_ms : now_ms + interval_ms;
    return true;
}

}  // namespace

Collector::Collector(Parts parts)
    : parts_(std::move(parts)),
      processes_(parts_.clock, parts_.rows, registry_options()),
      sampler_(parts_.clock, parts_.rows, processes_),
      service_metrics_(
          parts_.node_name, parts_.config.routes_max, parts_.metrics, parts_.clock.now_ms(), parts_.is_forwarded),
      tracker_(parts_.config, parts_.rows, tracker_callbacks()) {}

Collector::~Collector() {
    stop();
}

ProcessRegistryOptions Collector::registry_options() {
    return {.paths = {.root = parts_.host_root},
            .node_name = parts_.node_name,
            .asid = node_asid({}, parts_.node_name),
            .retention_ms = parts_.config.retention_ms,
            .in_scope = [this](uint32_t pid) { return parts_.scope.contains(pid); },
            .redact = parts_.config.redact ? [this](std::string_view text) { return redactor_.redact(text); }
                                           : CommandLineRedactor(),
            .pods = parts_.pods,
            .keeps_arguments = parts_.config.detail == Detail::values};
}

TrackerCallbacks Collector::tracker_callbacks() {
    TrackerCallbacks callbacks;
    callbacks.ignore_data = [this](uint64_t socket_id) { probes_->ignore_data(socket_id); };
    callbacks.on_dns_answer = [this](std::string_view address, std::string_view name) {
        processes_.on_dns_answer(address, name);
    };
    callbacks.last_drop_ns = [this] { return last_drop_ns(); };
    callbacks.workload_of = [this](const table::Uint128& upid) {
        const auto process = processes_.find(upid);
        return process ? process->workload : nullptr;
    };
    callbacks.is_recorded = std::bind_front(&Recordings::includes, &recordings_);
    if (!parts_.config.service_metrics) return callbacks;
    callbacks.on_unseen_traffic = std::bind_front(&ServiceMetrics::observe_unseen, &service_metrics_);
    callbacks.on_connect_failed = std::bind_front(&ServiceMetrics::observe_failed_connect, &service_metrics_);
    callbacks.on_exchange = [this](const ExchangeSide& side, const Exchange& exchange) {
        if (!service_metrics_.observe(side, exchange)) return;
        // A write can wait for the WAL, which must not delay the events.
        if (const std::unique_lock lock(counting_mutex_, std::try_to_lock); lock) count_requests();
    };
    return callbacks;
}

int64_t Collector::last_drop_ns() {
    if (!take_turn(next_drop_check_ms_, parts_.clock.monotonic_ms(), 1)) return last_drop_ns_;  // it takes system calls
    const uint64_t drops = probes_->dropped_events();
    if (std::exchange(seen_drops_, drops) == drops) return last_drop_ns_;
    last_drop_ns_ = parts_.clock.now_ns();
    if (parts_.on_drop) parts_.on_drop(last_drop_ns_);
    return last_drop_ns_;
}

void Collector::start() {
    probes_ = Probes::open(parts_.config, parts_.scope, processes_.options().asid, parts_.clock);
    profiler_ =
        std::make_unique<Profiler>(parts_.config, parts_.scope, processes_.options().asid, parts_.clock, parts_.rows);
    record_status(parts_.clock.monotonic_ms());
    thread_ = std::thread([this] { run(); });
}

void Collector::stop() {
    stopping_ = true;
    if (thread_.joinable()) {
        thread_.join();
        tracker_.advance(INT64_MAX);
        tracker_.finish(parts_.clock.now_ns());
        profiler_->collect();
        update_service_metrics(true);
    }
    profiler_.reset();
    probes_.reset();
}

void Collector::run() {
    ::pthread_setname_np(::pthread_self(), "capture");
    int64_t next_flush_ms = 0;
    while (!stopping_) {
        const int64_t began_ns = parts_.clock.now_ns();
        const size_t events = probes_->poll(POLL_MS, *this);
        capture_events.add(events);
        if (events == 0) tracker_.advance(began_ns);
        // A drop is dated when it is noticed, and excuses the missing responses of all earlier requests.
        if (parts_.clock.monotonic_ms() - next_drop_check_ms_ >= DROP_CHECK_INTERVAL_MS) last_drop_ns();
        if (take_turn(next_flush_ms, parts_.clock.monotonic_ms(), parts_.config.stats_interval_ms))
            tracker_.flush(parts_.clock.now_ns());
        publish_counters();
    }
}

void Collector::publish_counters() {
    const TrackerStats stats = tracker_.stats();
    capture_exchanges.add(stats.exchanges - published_.exchanges);
    capture_discarded_exchanges.add(stats.discarded_exchanges - published_.discarded_exchanges);
    capture_evicted_connections.add(stats.evictions - published_.evictions);
    capture_untracked_connections.add(stats.untracked_connections - published_.untracked_connections);
    capture_ignored_sockets.add(stats.ignored_sockets - published_.ignored_sockets);
    capture_connections.set(static_cast<double>(stats.connections));
    capture_buffer_bytes.set(static_cast<double>(stats.memory_bytes));
    published_ = stats;
}

void Collector::maintain() {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const bool is_sweep_due =
        take_turn(next_sweep_ms_, now_ms, std::min(SWEEP_INTERVAL_MS, parts_.config.stats_interval_ms));
    // A sweep visits every bucket of the socket table, and mostly finds sockets after an exit or exec.
    probes_->maintain(has_process_events_.exchange(false) || is_sweep_due);
    const uint64_t drops = probes_->dropped_events();
    const uint64_t truncations = probes_->truncated_calls();
    capture_dropped_events.add(drops - std::exchange(published_drops_, drops));
    capture_truncated_calls.add(truncations - std::exchange(published_truncations_, truncations));
    record_status(now_ms);

    if (take_turn(next_sample_ms_, now_ms, parts_.config.stats_interval_ms)) {
        sampler_.sample();
        profiler_->collect();
    }
    update_service_metrics(take_turn(next_metrics_ms_, now_ms, ServiceMetrics::INTERVAL_MS));
}

void Collector::count_requests() {
    service_metrics_.count({.process = std::bind_front(&ProcessRegistry::find, &processes_),
                            .host = std::bind_front(&ProcessRegistry::host_name, &processes_)},
                           parts_.clock.now_ms());
}

void Collector::update_service_metrics(bool writes) {
    if (!parts_.config.service_metrics) return;
    const std::lock_guard lock(counting_mutex_);
    count_requests();
    if (writes) service_metrics_.write(parts_.instrumented_services(), parts_.clock.now_ms());
}

void Collector::record_status(int64_t now_ms) {
    std::vector<FacilityStatus> current = probes_->status();
    current.push_back(profiler_->status());
    std::vector<FacilityStatus> previous;
    {
        const std::lock_guard lock(mutex_);
        previous = std::exchange(status_, current);
    }
    if (!take_turn(next_status_ms_, now_ms, STATUS_INTERVAL_MS) && current == previous) return;
    const int64_t time_ns = parts_.clock.now_ns();
    const table::Uint128 upid = table::make_upid(processes_.options().asid, 0, 0);
    for (const FacilityStatus& facility : current) {
        const int64_t code = facility.active ? 0 : 1;
        const std::string info = JsonWriter().begin_object().field("remedy", facility.remedy).end_object().take();
        const table::Cell probe[] = {time_ns, upid, "capture", facility.name, code, facility.reason, info};
        const table::Cell source[] = {time_ns, upid, facility.name, code, facility.reason, "attach"};
        parts_.rows.append(table::TableId::probe_status, probe);
        parts_.rows.append(table::TableId::stirling_error, source);
    }
}

std::vector<FacilityStatus> Collector::status() const {
    const std::lock_guard lock(mutex_);
    return status_;
}

}  // namespace belfry::capture
