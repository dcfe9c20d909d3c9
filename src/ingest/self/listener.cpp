#include "ingest/self/listener.h"

#include "ingest/http_answer.h"
#include "ingest/self/map.h"

namespace belfry::ingest::self {
namespace {

bool is_essential(const CounterSample& counter) {
    constexpr std::string_view ALWAYS[] = {"belfry_agent_",       "belfry_build_info",      "belfry_forward_",
                                           "belfry_health_level", "belfry_queue_log_bytes", "process_"};
    constexpr std::string_view IF_USED[] = {"belfry_capture_", "belfry_ingest_records_total",
                                            "belfry_ingest_refused_total", "belfry_ingest_span_secret_places_total"};
    const auto matches = [&](std::string_view prefix) { return counter.name.starts_with(prefix); };
    return std::ranges::any_of(ALWAYS, matches) || (counter.value != 0 && std::ranges::any_of(IF_USED, matches));
}

}  // namespace

SelfCollector::SelfCollector(
    Clock& clock, SelfConfig config, std::string instance, MetricSink sink, ReceiverStats& stats)
    : clock_(clock), config_(config), instance_(std::move(instance)), sink_(std::move(sink)), stats_(stats) {}

SelfCollector::~SelfCollector() {
    stop();
}

void SelfCollector::start() {
    thread_ = std::thread([this] { run(); });
}

void SelfCollector::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
    }
    wake_.notify_all();
    if (thread_.joinable()) thread_.join();
}

void SelfCollector::run() {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        lock.unlock();
        tick();
        lock.lock();
        const int64_t wait_ms = config_.interval_ms - clock_.now_ms() % config_.interval_ms;
        wake_.wait_for(lock, std::chrono::milliseconds(wait_ms), [this] { return stopping_; });
    }
}

void SelfCollector::tick() {
    const bool with_metadata = clock_.monotonic_ms() >= next_metadata_ms_;
    WireBatch batch;
    std::deque<std::string> wires;
    std::vector<CounterSample> counters = collect_counters();
    if (!config_.all_metrics) std::erase_if(counters, std::not_fn(is_essential));
    map_counters(counters, instance_, clock_.now_ms(), with_metadata, wires, batch);
    const Result<WriteOutcome> outcome = sink_(batch);
    if (!outcome.ok()) {
        stats_.refused(refusal_reason(outcome.error()), batch.samples.size(), outcome.error().message, "");
        return;
    }
    if (with_metadata) next_metadata_ms_ = clock_.monotonic_ms() + METADATA_STEP_MS;
    stats_.accepted(outcome->accepted_samples, 0, instance_);
    report_refusals(*outcome, stats_);
}

}  // namespace belfry::ingest::self
