#include "capture/probe/probes.h"

#include "base/log.h"
#include "capture/probe/bpf/records.h"
#include "capture/probe/bpf_object.h"
#include "capture/probe/event_ring.h"
#include "capture/probe/privileges.h"
#include "capture/probe/tls_probes.h"

#include <bpf/bpf.h>
#include <poll.h>

#include <array>
#include <atomic>
#include <bit>
#include <mutex>

namespace belfry::capture {
namespace {

struct TracepointFacility {
    const char* name;
    std::array<const char*, 2> programs;
};

constexpr std::array<TracepointFacility, 3> TRACEPOINT_FACILITIES = {{
    {"sockets", {"syscall_exit", nullptr}},
    {"connections", {"tcp_state", "tcp_retransmit"}},
    {"processes", {"process_exec", "process_exit"}},
}};

constexpr std::string_view KERNEL_REMEDY =
    "Use Linux 5.13 or later with CONFIG_DEBUG_INFO_BTF, without lockdown=confidentiality and outside a user "
    "namespace. "
    "The debug log shows the messages of libbpf.";
constexpr uint32_t SHARED_STATE_KEY = 0;

FacilityStatus inactive_facility(std::string_view name, std::string_view reason, std::string_view remedy) {
    return {.name = std::string(name), .reason = std::string(reason), .remedy = std::string(remedy)};
}

std::string scope_problem(const Scope& scope) {
    if (scope.empty()) return "capture.scope is empty and matches no process";
    for (const Scope::Cgroup& cgroup : scope.cgroups()) {
        if (cgroup.current_id() == 0)
            return fmt::format("the cgroup {} of capture.scope does not exist", cgroup.directory);
    }
    return "";
}

}  // namespace

struct Probes::State {
    Scope scope;
    std::unique_ptr<BpfObject> object;  // null if loading failed
    std::unique_ptr<EventRing> ring;
    std::vector<BpfLink> links;
    std::vector<FacilityStatus> tracepoint_status;
    int shared_fd = -1;
    int ignore_fd = -1;
    int ignore_version_fd = -1;
    std::atomic<uint64_t> ignore_version = 0;

    std::mutex maintenance_mutex;  // serializes `maintain` and guards `tls`
    std::unique_ptr<TlsProbes> tls;

    mutable std::mutex status_mutex;  // guards `tls_status`
    FacilityStatus tls_status;

    Status load(
        const CaptureConfig& config, bool with_tls, uint32_t asid, const Clock& clock, const ProbeOptions& options) {
        BpfOptions bpf_options{.map_sizes = {{"events", static_cast<uint32_t>(std::bit_ceil(config.ring_bytes))}},
                               .btf_path = options.btf_path};
        if (!with_tls) {
            bpf_options.skipped_programs = tls_programs();
            bpf_options.map_sizes.insert(
                {{"tls_threads", 1}, {"tls_sessions", 1}, {"tls_hellos", 1}, {"tls_selected", 1}, {"go_calls", 1}});
        }
        auto loaded = TRY(BpfObject::load("probes.bpf.o", scope, bpf_options));
        ring = TRY(EventRing::open(loaded->map_fd("events"), asid, clock));
        object = std::move(loaded);
        shared_fd = object->map_fd("shared");
        ignore_fd = object->map_fd("ignore_requests");
        ignore_version_fd = object->map_fd("ignore_version");
        const ebpf::SharedState initial{.tls_enabled = with_tls ? 1U : 0U};
        bpf_map_update_elem(shared_fd, &SHARED_STATE_KEY, &initial, BPF_ANY);
        return {};
    }

    FacilityStatus attach(const TracepointFacility& facility) {
        for (const char* program : facility.programs) {
            if (program == nullptr) continue;
            auto link = object->attach(program);
            if (!link) return inactive_facility(facility.name, link.error().message, KERNEL_REMEDY);
            links.push_back(std::move(*link));
        }
        return {.name = facility.name, .active = true};
    }

    FacilityStatus start_tls(const std::vector<std::string>& names, const Clock& clock) {
        auto opened = TlsProbes::open(*object, scope, names, clock);
        if (!opened) return inactive_facility("tls", opened.error().message, "Use a kernel with CONFIG_UPROBE_EVENTS.");
        tls = std::move(*opened);
        return {.name = "tls", .active = true};
    }

    [[nodiscard]] ebpf::SharedState counters() const {
        ebpf::SharedState values{};
        if (object) bpf_map_lookup_elem(shared_fd, &SHARED_STATE_KEY, &values);
        return values;
    }
};

Probes::Probes(std::unique_ptr<State> state) : state_(std::move(state)) {}
Probes::~Probes() = default;

std::unique_ptr<Probes> Probes::open(
    const CaptureConfig& config, const Scope& scope, uint32_t asid, const Clock& clock, const ProbeOptions& options) {
    auto state = std::make_unique<State>();
    state->scope = scope;
    const bool wants_tls = !config.tls_processes.empty();
    const Status uprobes = wants_tls ? check_privilege(Privilege::uprobes) : Status();
    const Status tracing = check_privilege(Privilege::tracing);
    const Status loaded = tracing ? state->load(config, wants_tls && uprobes.ok(), asid, clock, options) : tracing;
    const std::string_view remedy = tracing ? KERNEL_REMEDY : privilege_remedy(Privilege::tracing);

    for (const TracepointFacility& facility : TRACEPOINT_FACILITIES) {
        state->tracepoint_status.push_back(loaded ? state->attach(facility)
                                                  : inactive_facility(facility.name, loaded.error().message, remedy));
    }
    if (!wants_tls)
        state->tls_status =
            inactive_facility("tls", "no process is selected", "List process names in capture.tls_processes.");
    else if (!uprobes)
        state->tls_status = inactive_facility("tls", uprobes.error().message, privilege_remedy(Privilege::uprobes));
    else if (!loaded)
        state->tls_status = inactive_facility("tls", loaded.error().message, remedy);
    else
        state->tls_status = state->start_tls(config.tls_processes, clock);
    return std::unique_ptr<Probes>(new Probes(std::move(state)));
}

size_t Probes::poll(int timeout_ms, EventSink& sink) {
    if (state_->ring) return state_->ring->poll(timeout_ms, sink);
    ::poll(nullptr, 0, timeout_ms);
    return 0;
}

void Probes::maintain(bool sweeps_sockets) {
    if (!state_->object) return;
    const std::lock_guard maintenance(state_->maintenance_mutex);
    state_->object->refresh_scope();
    if (const Status swept = sweeps_sockets ? state_->object->run("sweep_sockets") : Status(); !swept)
        log_warn("capture", "cannot check for closed sockets", {{"error", swept.error().message}});
    if (!state_->tls) return;
    std::string problem = state_->tls->update();
    if (const uint64_t unmapped = state_->counters().unmapped_tls_calls; unmapped > 0 && problem.empty())
        problem = fmt::format("{} TLS calls were skipped because their socket is unknown", unmapped);
    const std::lock_guard lock(state_->status_mutex);
    state_->tls_status.reason = std::move(problem);
}

void Probes::ignore_data(uint64_t socket_id) {
    const uint8_t present = 1;
    if (!state_->object) return;
    bpf_map_update_elem(state_->ignore_fd, &socket_id, &present, BPF_ANY);
    const uint64_t version = ++state_->ignore_version;
    bpf_map_update_elem(state_->ignore_version_fd, &SHARED_STATE_KEY, &version, BPF_ANY);
}

std::vector<FacilityStatus> Probes::status() const {
    std::vector<FacilityStatus> facilities = state_->tracepoint_status;
    if (facilities.front().active) facilities.front().reason = scope_problem(state_->scope);
    const std::lock_guard lock(state_->status_mutex);
    facilities.push_back(state_->tls_status);
    return facilities;
}

uint64_t Probes::dropped_events() const {
    return state_->object ? state_->counters().dropped_events + state_->object->missed_runs() : 0;
}

uint64_t Probes::truncated_calls() const {
    return state_->counters().truncated_calls;
}

}  // namespace belfry::capture
