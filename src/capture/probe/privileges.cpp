#include "capture/probe/privileges.h"

#include "capture/probe/procfs.h"
#include "ingest/host/proc_file.h"

#include <fcntl.h>
#include <linux/capability.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>

namespace belfry::capture {
namespace {

Status check_system_call_filter() {
    const auto invalid_calls = [] {
        ::syscall(SYS_bpf, -1, nullptr, 0);
        ::syscall(SYS_perf_event_open, nullptr, 0, -1, -1, ~0UL);
    };
    if (TRY(child_survives([](int) { return Status(); }, invalid_calls))) return {};
    return make_error(Code::unavailable, "a seccomp filter forbids the system calls bpf and perf_event_open");
}

/// Not a socket pair, whose traffic the probes would capture.
struct SignalPipe {
    SignalPipe() { open = ::pipe2(ends.data(), O_CLOEXEC) == 0; }
    SignalPipe(const SignalPipe&) = delete;
    SignalPipe& operator=(const SignalPipe&) = delete;
    ~SignalPipe() {
        for (const int fd : ends) {
            if (fd >= 0) ::close(fd);
        }
    }

    [[nodiscard]] bool notify() const { return ::write(ends[1], "x", 1) == 1; }

    /// False if the other process exits without notifying.
    [[nodiscard]] bool wait() {
        ::close(std::exchange(ends[1], -1));
        char byte = 0;
        ssize_t count = 0;
        do {
            count = ::read(ends[0], &byte, 1);
        } while (count < 0 && errno == EINTR);
        return count == 1;
    }

    std::array<int, 2> ends = {-1, -1};
    bool open = false;
};

}  // namespace

Status check_privilege(Privilege privilege) {
    const std::string status = ingest::host::read_small_file("/proc/thread-self/status");
    const uint64_t effective = procfs_hex(procfs_value(status, "CapEff:"));
    const auto has = [&](int capability) { return (effective >> capability & 1) != 0; };
    if (privilege == Privilege::tracing && !has(CAP_SYS_ADMIN) && !(has(CAP_BPF) && has(CAP_PERFMON)))
        return make_error(Code::unavailable, "eBPF needs the capabilities CAP_BPF and CAP_PERFMON");
    if (privilege == Privilege::uprobes && !(has(CAP_SYS_ADMIN) && has(CAP_SYS_PTRACE)))
        return make_error(Code::unavailable, "uprobes need the capabilities CAP_SYS_ADMIN and CAP_SYS_PTRACE");
    return procfs_value(status, "Seccomp:") == "2" ? check_system_call_filter() : Status();
}

std::string_view privilege_remedy(Privilege privilege) {
    if (privilege == Privilege::uprobes) {
        return "Start Belfry with the capabilities, or for the systemd service: sudo install -D -m 644 -t "
               "/etc/systemd/system/belfry.service.d /usr/share/belfry/systemd/capture*.conf && sudo systemctl "
               "daemon-reload && sudo systemctl restart belfry";
    }
    return "Start Belfry with the capabilities, or for the systemd service: sudo install -D -m 644 -t "
           "/etc/systemd/system/belfry.service.d /usr/share/belfry/systemd/capture.conf && sudo systemctl "
           "daemon-reload && sudo systemctl restart belfry";
}

Result<bool> child_survives(const std::function<Status(int pid)>& prepare, const std::function<void()>& action) {
    SignalPipe start;
    SignalPipe done;
    if (!start.open || !done.open) return errno_error("create a pipe", errno);
    const pid_t pid = ::fork();
    if (pid < 0) return errno_error("fork", errno);
    if (pid == 0) {
        if (!start.wait()) ::_exit(1);
        ::prctl(PR_SET_DUMPABLE, 0);  // no core dump of the server's memory
        action();
        ::_exit(done.notify() ? 0 : 1);
    }
    const Status prepared = prepare(pid);
    const bool started = prepared.ok() && start.notify();
    if (!started) ::kill(pid, SIGKILL);
    const bool survived = started && done.wait();
    while (::waitpid(pid, nullptr, 0) < 0 && errno == EINTR) {
    }
    if (!prepared) return prepared.error();
    return survived;
}

}  // namespace belfry::capture
