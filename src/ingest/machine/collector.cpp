#include "ingest/machine/collector.h"

#include "base/log.h"

namespace belfry::ingest::machine {
namespace {

constexpr int64_t TICK_JITTER_MS = 500;
constexpr auto SHUTDOWN_WAIT = std::chrono::seconds(1);

}  // namespace

MachineCollector::MachineCollector(const Clock& clock, std::vector<Source> sources, Options options)
    : clock_(clock), options_(std::move(options)), slots_(sources.size()) {
    for (size_t i = 0; i < sources.size(); ++i)
        slots_[i].source = std::move(sources[i]);
}

MachineCollector::~MachineCollector() {
    cancel_->raise();
    for (Slot& slot : slots_) {
        if (!slot.thread.joinable()) continue;
        if (slot.run.wait_for(SHUTDOWN_WAIT) == std::future_status::ready)
            slot.thread.join();
        else
            slot.thread.detach();
    }
}

void MachineCollector::start(Slot& slot, int64_t now_ms) {
    if (!slot.has_worked && slot.source.detect && !slot.source.detect()) return;
    std::packaged_task<Result<Readings>()> task([read = slot.source.read, cancel = cancel_]() -> Result<Readings> {
        Readings out;
        TRY(read(*cancel, out));
        return out;
    });
    slot.run = task.get_future();
    slot.started_ms = now_ms;
    slot.is_overdue = false;
    try {
        slot.thread = std::thread(std::move(task));
    } catch (const std::system_error& error) {  // a host that is out of PIDs still needs its other metrics
        std::promise<Result<Readings>> failure;
        failure.set_value(errno_error("start a thread", error.code().value()));
        slot.run = failure.get_future();
    }
}

void MachineCollector::append(int64_t time_ms, bool with_metadata, WireBatch& batch) {
    wires_.clear();
    const int64_t now_ms = clock_.monotonic_ms();
    const bool is_due = now_ms >= next_run_ms_;
    const bool repeats = is_due && now_ms >= next_repeat_ms_;
    if (is_due) next_run_ms_ = now_ms + options_.interval_ms - TICK_JITTER_MS;
    if (repeats) next_repeat_ms_ = now_ms + REPEAT_MS - TICK_JITTER_MS;
    const auto finish = [&](Slot& slot, int64_t wait_ms) {
        if (!slot.run.valid() || slot.run.wait_for(std::chrono::milliseconds(wait_ms)) != std::future_status::ready)
            return;
        if (slot.thread.joinable()) slot.thread.join();
        // Rates need the time of the reading, but it must follow that of a timeout report.
        report(slot, slot.run.get(), time_ms - (slot.is_overdue ? 1 : now_ms - slot.started_ms), batch);
    };
    for (Slot& slot : slots_) {
        if (with_metadata)
            for (const Readings* readings : {&slot.last, &slot.last_status})
                for (const auto& entry : readings->families)
                    batch.metadata.push_back(entry.second);
        finish(slot, 0);
        slot.needs_repeat |= repeats;
        if (is_due && !slot.run.valid()) {
            start(slot, now_ms);
        } else if (is_due && now_ms - slot.started_ms >= TIMEOUT_MS - TICK_JITTER_MS) {
            slot.is_overdue = true;
            report(slot, make_error(Code::timeout, "reading has been blocked for more than {} s", TIMEOUT_MS / 1000),
                   time_ms, batch);
        }
    }
    for (Slot& slot : slots_)
        if (slot.started_ms == now_ms)
            finish(slot, std::max<int64_t>(now_ms + options_.wait_ms - clock_.monotonic_ms(), 0));
}

void MachineCollector::report(Slot& slot, Result<Readings> result, int64_t time_ms, WireBatch& batch) {
    const std::string error = result.ok() ? result->error : result.error().message;
    slot.has_worked |= error.empty();
    // Nobody is alerted about a source that was merely detected and never granted, such as Docker's socket.
    const bool alerts = slot.has_worked || slot.is_overdue || !slot.source.detect;
    if (alerts && !error.empty() && error != slot.last_status.error)
        log_warn("host", "collector failed", {{"collector", slot.source.name}, {"error", error}});
    Readings status{.error = error};
    const LabelList collector = {{"collector", slot.source.name}};
    status.add("node_scrape_collector_success", "1 when the collector's last run succeeded.", error.empty(), collector);
    if (!error.empty())
        status.add("belfry_host_collector_error", "2 for a failure, 1 for a detected source that was never readable.",
                   alerts ? 2 : 1, with_label(collector, "error", error));
    const bool repeats = std::exchange(slot.needs_repeat, false);
    publish(result.ok() ? *result : slot.last, slot.last, repeats, time_ms, batch);
    publish(status, slot.last_status, repeats, time_ms, batch);
    if (result.ok()) slot.last = *std::move(result);
    slot.last_status = std::move(status);
}

void MachineCollector::publish(
    const Readings& current, const Readings& last, bool repeats, int64_t time_ms, WireBatch& batch) {
    const auto add = [&](const std::string& series, double value) {
        model::LabelsBuilder labels{model::LabelsView(series)};
        labels.set("instance", options_.instance).set("job", options_.job);
        batch.add_series(wires_.emplace_back(labels.build().bytes()));
        batch.add_sample(time_ms, value);
    };
    for (const auto& [series, value] : current.values) {
        const auto before = last.values.find(series);
        // A rate over a short window needs every sample.
        const bool is_counting = value > 0 && model::LabelsView(series).metric_name().ends_with("_total");
        if (repeats || is_counting || before == last.values.end() || before->second != value) add(series, value);
    }
    for (const auto& entry : last.values)
        if (!current.values.contains(entry.first)) add(entry.first, model::stale_nan());
    for (const auto& [name, family] : current.families)
        if (!last.families.contains(name)) batch.metadata.push_back(family);
}

}  // namespace belfry::ingest::machine
