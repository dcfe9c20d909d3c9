#include "capture/probe/probes.h"

#include "base/file.h"
#include "live_capture.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>
#include <linux/capability.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

using namespace belfry;
using namespace belfry::capture;
using namespace belfry::tests;

namespace {

/// What systemd's `SystemCallFilter=@system-service` does.
void kill_process_on_bpf() {
    std::array<sock_filter, 4> instructions = {{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, SYS_bpf},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_KILL_PROCESS},
    }};
    const sock_fprog filter{.len = instructions.size(), .filter = instructions.data()};
    child_check(::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
                ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0);
}

void keep_capabilities(uint64_t mask) {
    __user_cap_header_struct header{.version = _LINUX_CAPABILITY_VERSION_3, .pid = 0};
    const auto low = static_cast<uint32_t>(mask);
    const auto high = static_cast<uint32_t>(mask >> 32);
    std::array<__user_cap_data_struct, 2> sets = {{{low, low, 0}, {high, high, 0}}};
    child_check(::syscall(SYS_capset, &header, sets.data()) == 0);
}

/// Uses every method of probes that could not load, and returns the status of the first facility.
FacilityStatus status_of_unavailable_probes(const ProbeOptions& options = {}) {
    struct NoEvents : EventSink {
        void on_socket(const SocketEvent&) override {}
        void on_process(const ProcessEvent&) override {}
    } sink;
    const auto probes = Probes::open({.tls_processes = {"nginx"}}, Scope(), 1, system_clock(), options);
    probes->maintain();
    probes->ignore_data(1);
    child_check(probes->poll(0, sink) == 0 && probes->dropped_events() == 0 && probes->status().size() == 4);
    for (const FacilityStatus& status : probes->status())
        child_check(!status.active && !status.reason.empty() && !status.remedy.empty());
    return probes->status()[0];
}

}  // namespace

TEST_CASE("without capabilities, probes name the remedy and never call bpf") {
    if (skips_without_real_kernel()) return;
    ForkedChild child([] {
        keep_capabilities(0);
        kill_process_on_bpf();
        const FacilityStatus status = status_of_unavailable_probes();
        child_check(status.reason == "eBPF needs the capabilities CAP_BPF and CAP_PERFMON");
        child_check(status.remedy.find("/usr/share/belfry/systemd/capture.conf") != std::string::npos);
    });
    CHECK(child.wait() == 0);
}

TEST_CASE("with capabilities, probes survive a seccomp filter that kills on bpf") {
    if (!LiveCapture().permitted()) return;
    ForkedChild child([] {
        kill_process_on_bpf();
        child_check(status_of_unavailable_probes().reason.starts_with("a seccomp filter forbids"));
    });
    CHECK(child.wait() == 0);
}

TEST_CASE("CAP_BPF and CAP_PERFMON suffice for sockets, but not for TLS") {
    if (!LiveCapture().start()) return;
    ForkedChild child([] {
        LiveCapture live;
        keep_capabilities(1ULL << CAP_BPF | 1ULL << CAP_PERFMON);
        live.config.tls_processes = {"nginx"};
        child_check(live.start());
        live.run([] { LoopbackConnection().transfer("seen"); });
        live.probes->maintain();
        live.drain();
        child_check(live.stream(true) == "seen" && live.events_of(SocketEvent::Kind::close).size() == 2);
        child_check(live.facility("tls").reason == "uprobes need the capabilities CAP_SYS_ADMIN and CAP_SYS_PTRACE");
    });
    CHECK(child.wait() == 0);
}

TEST_CASE("missing or unreadable BTF is reported as the reason, and libbpf prints nothing") {
    if (!LiveCapture().permitted()) return;
    const TempDir directory;
    const std::string path = directory.file("vmlinux");
    REQUIRE(write_file_atomically(real_file_system(), path, "\x9f\xeb\x09 a future version of the format").ok());
    ForkedChild child([&] {
        const int output = ::memfd_create("stderr", 0);
        ::dup2(output, STDERR_FILENO);
        child_check(status_of_unavailable_probes({.btf_path = path}).reason.find("cannot read the kernel's BTF") !=
                    std::string::npos);
        child_check(
            status_of_unavailable_probes({.btf_path = path + "-none"}).reason.starts_with("the kernel has no BTF"));
        child_check(::lseek(output, 0, SEEK_END) == 0);
    });
    CHECK(child.wait() == 0);
}

TEST_CASE("child_survives tells a child that was killed from one that finished") {
    const auto nothing = [](int) { return Status(); };
    CHECK(child_survives(nothing, [] {}).value());
    CHECK(!child_survives(nothing, [] { ::kill(::getpid(), SIGKILL); }).value());
    CHECK(child_survives([](int) -> Status { return make_error(Code::invalid, "no"); }, [] {}).error().message == "no");
}
