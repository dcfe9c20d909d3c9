#include "capture/profile/perf_events.h"

#include "base/file.h"
#include "base/number.h"

#include <linux/perf_event.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <numeric>

namespace belfry::capture {
namespace {

size_t thread_events_max() {
    rlimit descriptors{};
    ::getrlimit(RLIMIT_NOFILE, &descriptors);
    return std::min<size_t>(PerfEvents::THREADS_MAX, descriptors.rlim_cur / 8);
}

}  // namespace

PerfEvents::PerfEvents(const BpfObject& object, Scope scope, int64_t period_ns)
    : object_(object),
      scope_(std::move(scope)),
      period_ns_(period_ns),
      events_max_(scope_.host() ? SIZE_MAX : thread_events_max()) {}

std::vector<int> PerfEvents::targets() const {
    std::vector<int> found;
    if (scope_.host()) {
        found.resize(static_cast<size_t>(std::max(::sysconf(_SC_NPROCESSORS_CONF), 1L)));
        std::iota(found.begin(), found.end(), 0);
        return found;
    }
    for (const uint32_t pid : scope_.pids()) {
        const auto names = real_file_system().list(fmt::format("/proc/{}/task", pid));
        if (!names) continue;
        for (const std::string& name : *names)
            if (const int64_t thread = parse_int(name).value_or(0); thread > 0)
                found.push_back(static_cast<int>(thread));
    }
    std::sort(found.begin(), found.end());
    return found;
}

Result<BpfLink> PerfEvents::open(int target) const {
    const bool per_cpu = scope_.host();
    perf_event_attr attributes{};
    attributes.size = sizeof(attributes);
    attributes.type = PERF_TYPE_SOFTWARE;
    attributes.config = PERF_COUNT_SW_CPU_CLOCK;
    attributes.sample_period = static_cast<uint64_t>(period_ns_);
    attributes.disabled = 1;  // attaching the program enables it
    if (!per_cpu) attributes.inherit = 1;
    const int thread = per_cpu ? -1 : target;
    const int cpu = per_cpu ? target : -1;
    const auto fd =
        static_cast<int>(::syscall(SYS_perf_event_open, &attributes, thread, cpu, -1, PERF_FLAG_FD_CLOEXEC));
    if (fd < 0) {
        if (errno == ESRCH || errno == ENODEV) return BpfLink();  // the thread has exited, or the CPU is offline
        return errno_error("open a cpu-clock perf event", errno);
    }
    Result<BpfLink> link = object_.attach_perf_event(per_cpu ? "sample_cpu" : "sample_thread", fd);
    if (!link) ::close(fd);
    return link;
}

Status PerfEvents::update() {
    const std::vector<int> wanted = targets();
    std::erase_if(events_,
                  [&](const auto& event) { return !std::binary_search(wanted.begin(), wanted.end(), event.first); });
    problem_.clear();
    Status opened;
    for (const int target : wanted) {
        if (events_.contains(target)) continue;
        if (events_.size() >= events_max_) {
            problem_ = fmt::format("the scope has more than {} threads, so some may not be sampled", events_max_);
            break;
        }
        Result<BpfLink> link = open(target);
        if (!link) {
            problem_ = link.error().message;
            opened = link.error();
        } else if (*link != nullptr) {
            events_.emplace(target, std::move(*link));
        }
    }
    return events_.empty() ? opened : Status();
}

}  // namespace belfry::capture
