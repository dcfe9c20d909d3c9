#include "capture/pxtrace/deployment.h"

#include "capture/probe/uretprobe_safety.h"
#include "capture/pxtrace/generator.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>

#include <algorithm>

namespace belfry::pxtrace {
namespace {

Result<UniqueFd> create_map(bpf_map_type type, int key_bytes, int value_bytes, uint32_t entries) {
    const int fd = bpf_map_create(type, "belfry_pxtrace", static_cast<uint32_t>(key_bytes),
                                  static_cast<uint32_t>(value_bytes), entries, nullptr);
    if (fd < 0) return errno_error("create a BPF map", -fd);
    return UniqueFd(fd);
}

Status for_probe(const AttachPoint& point, const Status& status) {
    if (status.ok()) return {};
    return error_at(point.position, fmt::format("{}: {}", point.text(), status.error().message));
}

}  // namespace

Result<std::unique_ptr<Deployment>> Deployment::start(const Program& program, const capture::Scope& scope) {
    for (const CompiledProbe& probe : program.probes) {
        TRY(for_probe(probe.point, check_probe_support(probe.point)));
        TRY(for_probe(probe.point, check_task_context(probe.point, scope)));
    }
    std::unique_ptr<Deployment> deployment(new Deployment(scope));
    deployment->scope_object_ = TRY(capture::BpfObject::load("pxtrace.bpf.o", scope));
    if (std::ranges::any_of(program.probes, [](const auto& probe) { return probe.point.kind == ProbeKind::uretprobe; }))
        TRY(capture::check_kernel_allows_uretprobes(*deployment->scope_object_, "return_canary"));
    TRY(deployment->create_maps(program));
    // Return probes come first, so that no call is entered without being left.
    for (const bool returns : {true, false})
        for (const CompiledProbe& probe : program.probes)
            if (probe.point.is_return() == returns) TRY(for_probe(probe.point, deployment->add_probe(probe)));
    deployment->update();
    if (deployment->user_probes_.has_failed()) return Error(Code::invalid, deployment->user_probes_.problem());
    return deployment;
}

Deployment::~Deployment() {
    detach();
    ring_buffer__free(ring_);
}

Status Deployment::create_maps(const Program& program) {
    maps_.push_back(TRY(create_map(BPF_MAP_TYPE_RINGBUF, 0, 0, RING_BYTES)));
    maps_.push_back(TRY(create_map(BPF_MAP_TYPE_ARRAY, sizeof(uint32_t), sizeof(Drops), 1)));
    for (const MapDefinition& map : program.maps) {
        const int value_bytes = stored_bytes(map.value.value_or(ValueType()));
        maps_.push_back(TRY(create_map(BPF_MAP_TYPE_HASH, map.key_bytes, value_bytes, MAP_ENTRIES_MAX)));
        for (const auto& [key, value] : map.initial_entries)
            if (bpf_map_update_elem(maps_.back().get(), key.data(), value.data(), BPF_ANY) != 0)
                return make_error(Code::invalid, "{} exceeds the limit of {} entries", map.name, MAP_ENTRIES_MAX);
    }
    ring_ = ring_buffer__new(maps_[RING_MAP].get(), on_event, this, nullptr);
    if (ring_ == nullptr) return errno_error("map the ring buffer", errno);
    return {};
}

Status Deployment::add_probe(const CompiledProbe& probe) {
    programs_.push_back(TRY(load_probe(probe, maps_, scope_object_->instructions("scope_function"))));
    if (probe.point.is_user())
        user_probes_.add(probe.point, programs_.back().get());
    else
        kernel_links_.push_back(TRY(attach_kernel_probe(probe, programs_.back().get())));
    return {};
}

int Deployment::on_event(void* self, void* record, size_t size) {
    auto& deployment = *static_cast<Deployment*>(self);
    (*deployment.handler_)({static_cast<const char*>(record), size});
    deployment.drained_bytes_ += size;
    return deployment.drained_bytes_ < RING_BYTES ? 0 : -EAGAIN;  // ends the pass after this record
}

bool Deployment::drain(const EventHandler& handle) {
    handler_ = &handle;
    drained_bytes_ = 0;
    ring_buffer__consume(ring_);
    handler_ = nullptr;
    return drained_bytes_ >= RING_BYTES / 4;
}

Drops Deployment::drops() const {
    const uint32_t zero = 0;
    Drops counters;
    bpf_map_lookup_elem(maps_[COUNTERS_MAP].get(), &zero, &counters);
    return counters;
}

void Deployment::update() {
    scope_object_->refresh_scope();
    user_probes_.update(scope_);
}

std::string Deployment::warning() const {
    if (!user_probes_.last_problem().empty())
        return (misses_processes() ? "" : "earlier: ") + user_probes_.last_problem();
    return user_probes_.is_waiting() ? "no process in the scope has loaded the file of a uprobe" : "";
}

void Deployment::detach() {
    kernel_links_.clear();
    user_probes_.detach_all();
}

}  // namespace belfry::pxtrace
