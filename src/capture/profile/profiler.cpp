#include "capture/profile/profiler.h"

#include "base/hash.h"
#include "capture/probe/privileges.h"
#include "capture/profile/bpf/samples.h"
#include "capture/stats.h"

#include <bpf/bpf.h>

#include <algorithm>
#include <thread>

namespace belfry::capture {
namespace {

constexpr std::string_view PROFILER_REMEDY =
    "Use Linux 5.13 or later with CONFIG_DEBUG_INFO_BTF and CONFIG_PERF_EVENTS. If kernel.perf_event_paranoid is above "
    "2, set it to 2 or grant CAP_SYS_ADMIN.";
constexpr size_t PENDING_STACK_BYTES_MAX = 4 << 20;
constexpr uint64_t STACK_ID_MASK = (1ULL << 53) - 1;  // exact as a JSON number

/// Twice the samples of an interval. A stack takes 1.5 KiB of kernel memory.
uint32_t stack_map_entries(const CaptureConfig& config) {
    const auto seconds = static_cast<uint64_t>(config.stats_interval_ms / 1000 + 1);
    const uint64_t samples = std::thread::hardware_concurrency() * config.profile_hz * seconds;
    return static_cast<uint32_t>(std::clamp<uint64_t>(2 * samples, 1024, 16384));
}

std::vector<uint64_t> sampled_frames(std::span<const __u64> padded) {
    return {padded.begin(), std::find(padded.begin(), padded.end(), 0U)};
}

/// Merges the samples whose addresses differ but whose names are the same.
class StackRows {
  public:
    StackRows(table::RowSink& rows, int64_t time_ns, int64_t period_ns)
        : rows_(rows), time_ns_(time_ns), period_ns_(period_ns) {}

    void add(const table::Uint128& upid, std::string folded, uint64_t count) {
        bytes_ += folded.size();
        counts_[{upid, std::move(folded)}] += static_cast<int64_t>(count);
        if (bytes_ > PENDING_STACK_BYTES_MAX) flush();
    }

    void flush() {
        for (const auto& [key, count] : counts_) {
            const auto& [upid, folded] = key;
            const auto id = static_cast<int64_t>(hash64(folded, upid.high ^ (upid.low << 24)) & STACK_ID_MASK);
            const table::Cell row[] = {time_ns_, upid, id, folded, count, period_ns_};
            rows_.append(table::TableId::stack_traces, row);
        }
        counts_.clear();
        bytes_ = 0;
    }

  private:
    table::RowSink& rows_;
    const int64_t time_ns_;
    const int64_t period_ns_;
    std::map<std::pair<table::Uint128, std::string>, int64_t> counts_;
    size_t bytes_ = 0;
};

}  // namespace

Profiler::Profiler(
    const CaptureConfig& config, const Scope& scope, uint32_t asid, const Clock& clock, table::RowSink& rows)
    : asid_(asid), clock_(clock), rows_(rows), stacks_max_(stack_map_entries(config)) {
    if (config.profile_hz == 0) {
        status_.reason = "capture.profile_hz is 0";
        return;
    }
    const Status permitted = check_privilege(Privilege::tracing);
    if (!permitted) {
        status_.reason = permitted.error().message;
        status_.remedy = privilege_remedy(Privilege::tracing);
        return;
    }
    auto loaded = BpfObject::load("profiler.bpf.o", scope, {.map_sizes = {{"stacks", stacks_max_}}});
    if (!loaded) {
        status_.reason = loaded.error().message;
        status_.remedy = PROFILER_REMEDY;
        return;
    }
    object_ = std::move(*loaded);
    events_ = std::make_unique<PerfEvents>(*object_, static_cast<int64_t>(1'000'000'000 / config.profile_hz));
    update_events();
}

void Profiler::collect() {
    if (!object_) return;
    drain();
    count_lost_samples();
    object_->refresh_scope();
    update_events();
}

void Profiler::update_events() {
    status_.active = events_->update().ok();
    status_.reason = events_->problem().empty() ? symbolizer_.problem() : events_->problem();
    status_.remedy = status_.active ? "" : PROFILER_REMEDY;
}

void Profiler::drain() {
    const int map = object_->map_fd("stacks");
    std::vector<uint64_t> keys;
    for (uint64_t key = 0;
         keys.size() < stacks_max_ && bpf_map_get_next_key(map, keys.empty() ? nullptr : &keys.back(), &key) == 0;)
        keys.push_back(key);

    symbolizer_.begin_batch();
    StackRows rows(rows_, clock_.now_ns(), events_->period_ns());
    ebpf::SampledStack stack{};
    for (const uint64_t key : keys) {
        // Linux 5.13 cannot do both at once. A sample of this stack in the microsecond between them is not counted.
        if (bpf_map_lookup_elem(map, &key, &stack) != 0 || bpf_map_delete_elem(map, &key) != 0) continue;
        const table::Uint128 upid =
            table::make_upid(asid_, static_cast<uint32_t>(stack.pid), BpfObject::start_ticks(stack.start_ns));
        const std::vector<uint64_t> user = sampled_frames(stack.user);
        std::string folded = symbolizer_.fold(upid, {.user = user, .kernel = sampled_frames(stack.kernel)});
        if (user.size() == ebpf::USER_FRAMES_MAX) folded.insert(0, "[truncated];");
        if (folded.empty()) folded = "[unknown]";
        rows.add(upid, std::move(folded), stack.count);
        capture_profile_samples.add(stack.count);
    }
    rows.flush();
    capture_symbol_cache_bytes.set(static_cast<double>(symbolizer_.memory_bytes()));
}

void Profiler::count_lost_samples() {
    const uint32_t zero = 0;
    uint64_t losses = 0;
    if (bpf_map_lookup_elem(object_->map_fd("lost_samples"), &zero, &losses) != 0 || losses == published_losses_)
        return;
    capture_lost_profile_samples.add(losses - std::exchange(published_losses_, losses));
    rows_.note_loss(table::TableId::stack_traces, clock_.now_ns());
}

}  // namespace belfry::capture
