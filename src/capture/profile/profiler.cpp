#include "capture/profile/profiler.h"

#include "capture/probe/privileges.h"
#include "capture/profile/bpf/samples.h"
#include "capture/stats.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include <algorithm>
#include <bit>
#include <thread>

namespace belfry::capture {
namespace {

constexpr std::string_view PROFILER_REMEDY =
    "Use Linux 5.13 or later with CONFIG_DEBUG_INFO_BTF and CONFIG_PERF_EVENTS. If kernel.perf_event_paranoid is above "
    "2, set it to 2 or grant CAP_SYS_ADMIN.";

/// Holds 0.4 s of full-size samples from all CPUs, within bounds. It counts twice in the RSS, because it is mapped twice.
uint32_t sample_ring_bytes(const CaptureConfig& config) {
    constexpr uint64_t sample_bytes = uint64_t{ebpf::STACK_PAGES_MAX} * ebpf::STACK_PAGE_BYTES;
    const uint64_t bytes_per_second = std::thread::hardware_concurrency() * config.profile_hz * sample_bytes;
    return static_cast<uint32_t>(std::bit_ceil(std::clamp<uint64_t>(bytes_per_second * 2 / 5, 2 << 20, 16 << 20)));
}

}  // namespace

Profiler::Profiler(
    const CaptureConfig& config, const Scope& scope, uint32_t asid, const Clock& clock, table::RowSink& rows)
    : clock_(clock), rows_(rows) {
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
    const auto period_ns = static_cast<int64_t>(1'000'000'000 / config.profile_hz);
    const auto start = [&]() -> Status {
        const auto cpus = static_cast<uint32_t>(std::max(libbpf_num_possible_cpus(), 1));
        const BpfOptions options{.map_sizes = {{"samples", sample_ring_bytes(config)}, {"scratch", cpus}}};
        object_ = TRY(BpfObject::load("profiler.bpf.o", scope, options));
        reader_ = TRY(SampleReader::start(*object_, {.asid = asid, .period_ns = period_ns}, clock, rows));
        return {};
    };
    if (const Status started = start(); !started) {
        object_.reset();
        status_.reason = started.error().message;
        status_.remedy = PROFILER_REMEDY;
        return;
    }
    events_ = std::make_unique<PerfEvents>(*object_, period_ns);
    update_events();
}

void Profiler::collect() {
    if (!object_) return;
    reader_->request_rows();
    count_lost_samples();
    object_->refresh_scope();
    update_events();
}

void Profiler::update_events() {
    status_.active = events_->update().ok();
    status_.reason = events_->problem().empty() ? reader_->problem() : events_->problem();
    status_.remedy = status_.active ? "" : PROFILER_REMEDY;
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
