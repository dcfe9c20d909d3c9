#include "capture/pxtrace/attach.h"

#include "base/ascii.h"
#include "base/file.h"
#include "base/number.h"
#include "capture/probe/privileges.h"
#include "capture/probe/procfs.h"
#include "capture/probe/uprobe_multi.h"
#include "capture/pxtrace/trace_limits.h"
#include "ingest/host/proc_file.h"

#include <bpf/bpf.h>
#include <fnmatch.h>
#include <linux/perf_event.h>
#include <sys/ioctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

namespace belfry::pxtrace {
namespace {

constexpr const char* TRACEFS_EVENTS[] = {"/sys/kernel/tracing/events", "/sys/kernel/debug/tracing/events"};
constexpr size_t VERIFIER_LOG_BYTES = 1 << 20;

// These fire only in system calls or in the life cycle of the current task. The functions may sleep.
constexpr const char* TASK_EVENTS[] = {"sys_enter",          "sys_exit",           "sys_enter_*",        "sys_exit_*",
                                       "sched_process_exec", "sched_process_exit", "sched_process_fork", "task_newtask",
                                       "signal_deliver",     "page_fault_user"};
constexpr const char* TASK_FUNCTIONS[] = {
    "__x64_sys_*", "__arm64_sys_*", "do_sys_open*",   "vfs_read",       "vfs_write",      "vfs_open",
    "vfs_unlink",  "vfs_rename",    "vfs_fsync*",     "sock_sendmsg",   "sock_recvmsg",   "tcp_sendmsg",
    "tcp_recvmsg", "tcp_close",     "tcp_v4_connect", "tcp_v6_connect", "inet_csk_accept"};

bool matches_glob(const char* pattern, const std::string& name) {
    return ::fnmatch(pattern, name.c_str(), 0) == 0;
}

bool is_kprobe(const AttachPoint& point) {
    return point.kind == ProbeKind::kprobe || point.kind == ProbeKind::kretprobe;
}

bool uses_uprobe_multi() {
    static const bool supported = capture::kernel_supports_uprobe_multi();
    return supported;
}

/// The perf event type of "kprobe" or "uprobe".
Result<uint32_t> perf_type_of(std::string_view source) {
    const std::string text =
        ingest::host::read_small_file(fmt::format("/sys/bus/event_source/devices/{}/type", source));
    if (const auto type = parse_uint(text.substr(0, text.find('\n')))) return static_cast<uint32_t>(*type);
    return make_error(Code::invalid, "this kernel has no {}s (CONFIG_{}_EVENTS); use a tracepoint or a rawtracepoint",
                      source, upper(source));
}

/// The program of a kernel probe runs on all CPUs, although its event is opened for one.
Result<UniqueFd> attach_perf_event(perf_event_attr attributes, int pid, int program_fd) {
    attributes.size = sizeof(attributes);
    attributes.disabled = 1;
    UniqueFd event(
        static_cast<int>(::syscall(SYS_perf_event_open, &attributes, pid, pid < 0 ? 0 : -1, -1, PERF_FLAG_FD_CLOEXEC)));
    if (event.get() < 0 && errno == ENOENT) return make_error(Code::not_found, "the function or event does not exist");
    if (event.get() < 0) return errno_error("open the perf event", errno);
    if (::ioctl(event.get(), PERF_EVENT_IOC_SET_BPF, program_fd) != 0 ||
        ::ioctl(event.get(), PERF_EVENT_IOC_ENABLE, 0) != 0)
        return errno_error("attach the BPF program", errno);
    return event;
}

/// The verifier's reason is the last line before its statistics.
std::string_view verifier_reason(std::string_view log) {
    std::vector<std::string_view> lines = capture::split_nonempty(log, '\n');
    std::erase_if(lines, [](std::string_view line) { return line.starts_with("processed "); });
    return lines.empty() ? "no log" : lines.back();
}

}  // namespace

Result<std::map<std::string, std::string>> find_tracefs_events(const AttachPoint& point) {
    const auto* root = std::ranges::find_if(TRACEFS_EVENTS, [](const char* path) { return ::access(path, R_OK) == 0; });
    if (root == std::end(TRACEFS_EVENTS))
        return make_error(Code::invalid,
                          "tracepoint probes need a readable tracefs at /sys/kernel/tracing; mount it, "
                          "or use a rawtracepoint");
    const std::string category = fmt::format("{}/{}", *root, point.target);
    std::map<std::string, std::string> formats;
    if (const auto names = real_file_system().list(category)) {
        for (const std::string& name : *names) {
            // One event past the limit is enough for the compiler to report it.
            if (formats.size() > PROBES_MAX || !matches_glob(point.name.c_str(), name)) continue;
            std::string format = ingest::host::read_small_file(fmt::format("{}/{}/format", category, name));
            if (!format.empty()) formats[name] = std::move(format);
        }
    }
    if (formats.empty()) return make_error(Code::invalid, "this kernel has no {}", point.text());
    return formats;
}

Status check_task_context(const AttachPoint& point, const capture::Scope& scope) {
    const auto matches = [&](const char* pattern) { return matches_glob(pattern, point.name); };
    if (scope.host() || point.is_user()) return {};
    if (is_kprobe(point) ? std::ranges::any_of(TASK_FUNCTIONS, matches) : std::ranges::any_of(TASK_EVENTS, matches))
        return {};
    return make_error(Code::invalid,
                      "it may fire in an interrupt or for another process, so it needs capture.scope = [\"host\"]");
}

Status check_probe_support(const AttachPoint& point) {
    if (is_kprobe(point)) (void)TRY(perf_type_of("kprobe"));
    if (!point.is_user()) return {};
    (void)TRY(perf_type_of("uprobe"));
    return capture::check_privilege(capture::Privilege::uprobes);
}

Result<UniqueFd> load_probe(const CompiledProbe& probe,
                            std::span<const UniqueFd> maps,
                            std::span<const bpf_insn> scope_function) {
    std::vector<bpf_insn> code = probe.code;
    for (bpf_insn& instruction : code)
        if (instruction.code == (BPF_LD | BPF_DW) && instruction.src_reg != 0)
            instruction.imm = maps[static_cast<size_t>(instruction.imm)].get();
    code.insert(code.end(), scope_function.begin(), scope_function.end());
    const bpf_prog_type type = probe.point.kind == ProbeKind::tracepoint       ? BPF_PROG_TYPE_TRACEPOINT
                               : probe.point.kind == ProbeKind::raw_tracepoint ? BPF_PROG_TYPE_RAW_TRACEPOINT
                                                                               : BPF_PROG_TYPE_KPROBE;
    std::string log(VERIFIER_LOG_BYTES, '\0');
    bpf_prog_load_opts options{};
    options.sz = sizeof(options);
    if (probe.point.is_user() && uses_uprobe_multi())
        options.expected_attach_type = static_cast<bpf_attach_type>(capture::UPROBE_MULTI_ATTACH_TYPE);
    options.log_buf = log.data();  // libbpf requests the log only after a failure
    options.log_size = VERIFIER_LOG_BYTES - 1;
    const int fd = bpf_prog_load(type, "belfry_pxtrace", "GPL", code.data(), code.size(), &options);
    if (fd >= 0) return UniqueFd(fd);
    return errno_error(fmt::format("the kernel rejected the program ({})", verifier_reason(log.c_str())), -fd);
}

Result<UniqueFd> attach_kernel_probe(const CompiledProbe& probe, int program_fd) {
    const AttachPoint& point = probe.point;
    if (point.kind == ProbeKind::raw_tracepoint) {
        const int fd = bpf_raw_tracepoint_open(point.name.c_str(), program_fd);
        if (fd >= 0) return UniqueFd(fd);
        if (fd == -ENOENT) return make_error(Code::not_found, "the event does not exist");
        if (fd == -EINVAL) return make_error(Code::invalid, "the program reads more arguments than the event has");
        return errno_error("attach the BPF program", -fd);
    }
    perf_event_attr attributes{};
    if (point.kind == ProbeKind::tracepoint) {
        attributes.type = PERF_TYPE_TRACEPOINT;
        attributes.config = parse_uint(capture::procfs_value(probe.format, "ID:")).value_or(0);
    } else {
        attributes.type = TRY(perf_type_of("kprobe"));
        attributes.config = point.is_return() ? 1 : 0;
        attributes.kprobe_func = reinterpret_cast<uint64_t>(point.name.c_str());
    }
    return attach_perf_event(attributes, -1, program_fd);
}

Result<UniqueFd> attach_user_probe(const capture::UprobeTarget& target, int program_fd) {
    const auto pid = static_cast<int>(target.pid);
    INVARIANT(pid > 0, "a uprobe is attached to one process, never to all");
    if (uses_uprobe_multi()) return capture::attach_uprobe_multi(program_fd, target);
    perf_event_attr attributes{};
    attributes.type = TRY(perf_type_of("uprobe"));
    attributes.config = target.on_return ? 1 : 0;
    attributes.uprobe_path = reinterpret_cast<uint64_t>(target.path.c_str());
    attributes.probe_offset = TRY(capture::uprobe_file_offset(target));
    return attach_perf_event(attributes, pid, program_fd);
}

}  // namespace belfry::pxtrace
