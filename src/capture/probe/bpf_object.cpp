#include "capture/probe/bpf_object.h"

#include "base/embedded.h"
#include "base/log.h"
#include "capture/probe/bpf/records.h"
#include "capture/probe/privileges.h"
#include "capture/probe/procfs.h"
#include "capture/probe/uprobe_multi.h"

#include <bpf/bpf.h>
#include <bpf/btf.h>
#include <bpf/libbpf.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cstdarg>

namespace belfry::capture {
namespace {

constexpr uint64_t INITIAL_PIDNS_INODE = 0xEFFFFFFC;  // PROC_PID_INIT_INO
constexpr size_t LIBBPF_MESSAGE_TAIL_BYTES = 2000;    // the verifier states its reason at the end of a long log

int log_libbpf_message(libbpf_print_level level, const char* format, va_list arguments) {
    char* text = nullptr;
    if (level != LIBBPF_WARN || ::vasprintf(&text, format, arguments) < 0) return 0;
    const std::string_view message = text;
    log_debug("capture", "libbpf warning",
              {{"text", message.substr(message.size() - std::min(message.size(), LIBBPF_MESSAGE_TAIL_BYTES))}});
    std::free(text);
    return 0;
}

Error explain_load_failure(int error, const std::string& custom_btf_path) {
    const std::string path = custom_btf_path.empty() ? "/sys/kernel/btf/vmlinux" : custom_btf_path;
    if (inode_of_path(path) == 0)
        return make_error(Code::unavailable, "the kernel has no BTF type information: {} does not exist", path);
    btf* types = btf__parse(path.c_str(), nullptr);
    if (types == nullptr) {
        return make_error(Code::unavailable, "libbpf {} cannot read the kernel's BTF type information in {}",
                          libbpf_version_string(), path);
    }
    btf__free(types);
    utsname system{};
    ::uname(&system);
    return errno_error(fmt::format("Linux {} rejected the BPF programs", system.release), error);
}

Result<BpfLink> checked_link(bpf_link* link, const char* program) {
    if (link != nullptr) return BpfLink(link);
    const int error = errno;
    return errno_error(fmt::format("attach the BPF program {}", program), error);
}

}  // namespace

void BpfLinkCloser::operator()(bpf_link* link) const {
    bpf_link__destroy(link);
}

UniqueFd::~UniqueFd() {
    if (fd_ >= 0) ::close(fd_);
}

BpfObject::BpfObject(bpf_object* object, Scope scope) : object_(object), scope_(std::move(scope)) {}

BpfObject::~BpfObject() {
    bpf_object__close(object_);
}

Result<std::unique_ptr<BpfObject>> BpfObject::load(const std::string& file_name,
                                                   const Scope& scope,
                                                   const BpfOptions& options) {
    TRY(check_privilege(Privilege::tracing));
    const auto file = embedded_file(file_name);
    if (!file) return make_error(Code::internal, "this build does not contain {}", file_name);
    [[maybe_unused]] static const auto previous_printer = libbpf_set_print(log_libbpf_message);

    bpf_object_open_opts open_options{};
    open_options.sz = sizeof(open_options);
    open_options.object_name = "belfry";
    open_options.btf_custom_path = options.btf_path.empty() ? nullptr : options.btf_path.c_str();
    bpf_object* opened = bpf_object__open_mem(file->data(), file->size(), &open_options);
    if (opened == nullptr) return errno_error("open the BPF object", errno);
    std::unique_ptr<BpfObject> object(new BpfObject(opened, scope));
    if (bpf_object__next_program(opened, nullptr) == nullptr)
        return make_error(Code::unavailable, "eBPF capture supports only x86-64 and arm64");

    for (const auto& [name, size] : options.map_sizes)
        bpf_map__set_max_entries(bpf_object__find_map_by_name(opened, name.c_str()), size);
    for (const std::string& name : options.skipped_programs)
        bpf_program__set_autoload(object->find_program(name.c_str()), false);
    object->uprobe_multi_ = prepare_uprobe_multi(opened);
    if (const int error = bpf_object__load(opened); error != 0) return explain_load_failure(-error, options.btf_path);
    TRY(object->set_scope());
    return object;
}

Status BpfObject::set_scope() {
    const uint64_t pidns_inode = inode_of_path("/proc/self/ns/pid");
    const ebpf::ScopeFilter filter{
        .host = scope_.host() ? 1U : 0U,
        .netns_inode = static_cast<uint32_t>(scope_.netns_inode()),
        .has_cgroups = scope_.cgroups().empty() ? 0U : 1U,
        .own_pid = static_cast<uint32_t>(::getpid()),
        .pidns_inode = pidns_inode == INITIAL_PIDNS_INODE ? 0 : static_cast<uint32_t>(pidns_inode),
    };
    const uint32_t zero = 0;
    if (bpf_map_update_elem(map_fd("scope"), &zero, &filter, BPF_ANY) != 0)
        return errno_error("set the scope filter", errno);
    refresh_scope();
    return {};
}

void BpfObject::refresh_scope() {
    std::vector<uint64_t> ids;
    for (const Scope::Cgroup& cgroup : scope_.cgroups()) {
        if (const uint64_t id = cgroup.current_id(); id != 0) ids.push_back(id);
    }
    if (ids == cgroup_ids_) return;
    const int map = map_fd("scope_cgroups");
    const uint8_t present = 1;
    for (const uint64_t id : ids)
        bpf_map_update_elem(map, &id, &present, BPF_ANY);
    for (const uint64_t id : cgroup_ids_) {
        if (std::find(ids.begin(), ids.end(), id) == ids.end()) bpf_map_delete_elem(map, &id);
    }
    cgroup_ids_ = std::move(ids);
}

bpf_program* BpfObject::find_program(const char* name) const {
    bpf_program* program = bpf_object__find_program_by_name(object_, name);
    INVARIANT(program != nullptr, "callers name only programs of their own object");
    return program;
}

std::span<const bpf_insn> BpfObject::instructions(const char* program) const {
    const bpf_program* found = find_program(program);
    return {bpf_program__insns(found), bpf_program__insn_cnt(found)};
}

int BpfObject::map_fd(const char* name) const {
    const int fd = bpf_object__find_map_fd_by_name(object_, name);
    INVARIANT(fd >= 0, "callers name only maps of their own object");
    return fd;
}

Result<BpfLink> BpfObject::attach(const char* program) const {
    return checked_link(bpf_program__attach(find_program(program)), program);
}

Result<BpfLink> BpfObject::attach_perf_event(const char* program, int perf_fd) const {
    return checked_link(bpf_program__attach_perf_event(find_program(program), perf_fd), program);
}

Result<UprobeLink> BpfObject::attach_uprobe(const char* program, const UprobeTarget& target) const {
    const uint64_t offset = TRY(uprobe_file_offset(target));  // libbpf can take an imported function for a defined one
    std::vector<UprobeLink> links;
    TRY(attach_uprobes(program, target, {&offset, 1}, links));
    return std::move(links.front());
}

Status BpfObject::attach_uprobes(const char* program,
                                 const UprobeTarget& target,
                                 std::span<const uint64_t> offsets,
                                 std::vector<UprobeLink>& links) const {
    INVARIANT(target.all_processes ? target.pid == 0 && !target.on_return : static_cast<pid_t>(target.pid) > 0,
              "a uprobe applies to all processes only on request, and a uretprobe never");
    if (uprobe_multi_) {
        UniqueFd link = TRY(attach_uprobe_multi(bpf_program__fd(find_program(program)), target, offsets));
        links.push_back({.multi = std::move(link)});
        return {};
    }
    bpf_uprobe_opts options{};
    options.sz = sizeof(options);
    options.retprobe = target.on_return;
    const pid_t pid = target.all_processes ? -1 : static_cast<pid_t>(target.pid);
    for (const uint64_t offset : offsets) {
        BpfLink link = TRY(checked_link(
            bpf_program__attach_uprobe_opts(find_program(program), pid, target.path.c_str(), offset, &options),
            program));
        links.push_back({.perf_event = std::move(link)});
    }
    return {};
}

Status BpfObject::run(const char* program) const {
    bpf_test_run_opts options{};
    options.sz = sizeof(options);
    if (bpf_prog_test_run_opts(bpf_program__fd(find_program(program)), &options) == 0) return {};
    return errno_error("run a BPF program", errno);
}

uint64_t BpfObject::missed_runs() const {
    uint64_t missed = 0;
    for (bpf_program* program = nullptr; (program = bpf_object__next_program(object_, program)) != nullptr;) {
        bpf_prog_info details{};
        uint32_t size = sizeof(details);
        const int fd = bpf_program__fd(program);
        if (fd >= 0 && bpf_obj_get_info_by_fd(fd, &details, &size) == 0) missed += details.recursion_misses;
    }
    return missed;
}

uint64_t BpfObject::start_ticks(uint64_t start_ns) {
    static const auto tick_ns = static_cast<uint64_t>(1'000'000'000 / ::sysconf(_SC_CLK_TCK));
    return start_ns / tick_ns;
}

}  // namespace belfry::capture
