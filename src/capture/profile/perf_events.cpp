#include "capture/profile/perf_events.h"

#include "base/file.h"

#include <linux/perf_event.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>

namespace belfry::capture {

PerfEvents::PerfEvents(const BpfObject& object, int64_t period_ns) : object_(object), period_ns_(period_ns) {}

Result<BpfLink> PerfEvents::open(int cpu) const {
    perf_event_attr attributes{};
    attributes.size = sizeof(attributes);
    attributes.type = PERF_TYPE_SOFTWARE;
    attributes.config = PERF_COUNT_SW_CPU_CLOCK;
    attributes.sample_period = static_cast<uint64_t>(period_ns_);
    attributes.disabled = 1;  // attaching the program enables it
    const auto fd = static_cast<int>(::syscall(SYS_perf_event_open, &attributes, -1, cpu, -1, PERF_FLAG_FD_CLOEXEC));
    if (fd < 0) {
        if (errno == ENODEV) return BpfLink();  // the CPU is offline
        return errno_error("open a cpu-clock perf event", errno);
    }
    Result<BpfLink> link = object_.attach_perf_event("sample_cpu", fd);
    if (!link) ::close(fd);
    return link;
}

Status PerfEvents::update() {
    problem_.clear();
    Status opened;
    const long cpus = std::max(::sysconf(_SC_NPROCESSORS_CONF), 1L);
    for (int cpu = 0; cpu < cpus; ++cpu) {
        if (events_.contains(cpu)) continue;
        Result<BpfLink> link = open(cpu);
        if (!link) {
            problem_ = link.error().message;
            opened = link.error();
        } else if (*link != nullptr) {
            events_.emplace(cpu, std::move(*link));
        }
    }
    return events_.empty() ? opened : Status();
}

}  // namespace belfry::capture
