#include "capture/probe/tls_probes.h"

#include "base/bytes.h"
#include "capture/probe/bpf/records.h"
#include "capture/probe/detach.h"
#include "capture/probe/procfs.h"
#include "capture/probe/uretprobe_safety.h"
#include "capture/process/program_name.h"
#include "ingest/host/proc_file.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <fcntl.h>
#include <pthread.h>

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr int LEASE_CHECK_INTERVAL_MS = 50;

/// Each libssl, and the executable, which may contain OpenSSL or Go's crypto/tls. A Python package can bring its own libssl.
/// These paths also reach files in containers and files that an upgrade has replaced.
std::vector<std::string> tls_candidates_of(uint32_t pid) {
    if (inode_of_path(fmt::format("/proc/{}/exe", pid)) == 0) pid = other_thread_of(pid);
    std::vector<std::string> paths;
    const std::string maps = ingest::host::read_small_file(fmt::format("/proc/{}/maps", pid));
    for (const std::string_view line : split_nonempty(maps, '\n')) {
        const std::string_view file = line.substr(line.rfind('/') + 1);
        if (!file.starts_with("libssl.so") && !file.starts_with("libssl-")) continue;
        if (line.substr(line.find(' ') + 1, 3) != "r-x") continue;
        paths.push_back(fmt::format("/proc/{}/map_files/{:x}-{:x}", pid, procfs_hex(line),
                                    procfs_hex(line.substr(line.find('-') + 1))));
    }
    paths.push_back(fmt::format("/proc/{}/exe", pid));
    return paths;
}

std::string tls_process_name(uint32_t pid) {
    return ingest::host::read_small_file(fmt::format("/proc/{}/comm", pid));
}

ebpf::TlsSelection tls_selection_key(uint32_t pid, std::string_view name) {
    ebpf::TlsSelection key{.pid = pid};
    name.copy(key.name, PROCESS_NAME_BYTES_MAX);
    return key;
}

}  // namespace

TlsProbes::TlsProbes(const BpfObject& object, Scope scope, std::vector<std::string> names, const Clock& clock)
    : object_(object), scope_(std::move(scope)), names_(std::move(names)), clock_(clock) {
    // Current versions of Node.js rename their main thread, whose name is that of the process.
    if (std::ranges::count(names_, "node") > 0) names_.emplace_back("node-MainThread");
}

TlsProbes::~TlsProbes() {
    watcher_ = {};
    ring_buffer__free(clients_ring_);
    release_files_if([](const File&) { return true; });
}

Result<std::unique_ptr<TlsProbes>> TlsProbes::open(const BpfObject& object,
                                                   Scope scope,
                                                   std::vector<std::string> names,
                                                   const Clock& clock) {
    const Status uretprobes = check_kernel_allows_uretprobes(object, OPENSSL_RETURN_PROGRAM);
    if (!uretprobes && uretprobes.error().code != Code::conflict) return uretprobes.error();
    std::unique_ptr<TlsProbes> probes(new TlsProbes(object, std::move(scope), std::move(names), clock));
    probes->kernel_allows_uretprobes_ = uretprobes;
    const auto on_client = [](void* pids, void* record, size_t /*size*/) {
        static_cast<std::vector<uint32_t>*>(pids)->push_back(get_le<uint32_t>(static_cast<const char*>(record)));
        return 0;
    };
    probes->clients_ring_ = ring_buffer__new(object.map_fd("tls_clients"), on_client, &probes->new_clients_, nullptr);
    if (probes->clients_ring_ == nullptr) return errno_error("map the BPF ring buffer", errno);
    TRY(probes->select_in_kernel({}));
    probes->watcher_ = std::jthread([self = probes.get()](const std::stop_token& stop) { self->watch(stop); });
    return probes;
}

void TlsProbes::watch(const std::stop_token& stop) {
    ::pthread_setname_np(::pthread_self(), "capture-tls");
    while (!stop.stop_requested()) {
        ring_buffer__poll(clients_ring_, LEASE_CHECK_INTERVAL_MS);
        const std::lock_guard lock(mutex_);
        release_files_if([](const File& file) { return file.probes->blocks_writer(); });
        for (const uint32_t pid : std::exchange(new_clients_, {})) {
            // The PID may belong to another process by now. `update` reports the problems of those that keep running.
            if (scope_.contains(pid) && is_selected(pid, tls_process_name(pid))) std::ignore = trace(pid);
        }
    }
}

bool TlsProbes::has_selected_name(std::string_view process_name) const {
    return std::ranges::any_of(
        names_, [&](std::string_view name) { return process_name == name.substr(0, PROCESS_NAME_BYTES_MAX); });
}

bool TlsProbes::is_selected(uint32_t pid, const std::string& process_name) const {
    if (has_selected_name(process_name)) return true;
    const std::string arguments =
        may_run_script(process_name) ? ingest::host::read_small_file(fmt::format("/proc/{}/cmdline", pid)) : "";
    const uint32_t application = application_pid(pid, arguments);
    if (application != pid && is_selected(application, tls_process_name(application))) return true;
    if (process_name == "MainThread") {  // Node.js 24, but also other programs
        const std::string_view path = arguments.c_str();
        if (std::ranges::count(names_, path.substr(path.rfind('/') + 1)) > 0) return true;
    }
    const std::string_view program = interpreted_program(split_nonempty(arguments, '\0'), process_name);
    return !program.empty() && std::ranges::find(names_, program) != names_.end();
}

Status TlsProbes::select_in_kernel(std::set<Selection> selections) {
    for (const std::string& name : names_)
        selections.emplace(0, name);
    const int map = object_.map_fd("tls_selected");
    for (const Selection& old : std::exchange(selections_, selections)) {
        const ebpf::TlsSelection key = tls_selection_key(old.first, old.second);
        if (!selections.contains(old)) bpf_map_delete_elem(map, &key);
    }
    const uint8_t present = 1;
    for (const auto& [pid, name] : selections) {
        const ebpf::TlsSelection key = tls_selection_key(pid, name);
        if (bpf_map_update_elem(map, &key, &present, BPF_ANY) != 0)
            return errno_error(fmt::format("select {} processes for TLS capture", selections.size()), errno);
    }
    return {};
}

Result<TlsProbes::File*> TlsProbes::find_or_open(const std::string& path) {
    const std::string version = TlsFile::version_of(path);
    if (version.empty()) return errno_error("open its executable or libssl", errno);
    if (const auto known = files_.find(version); known != files_.end()) return &known->second;
    const auto is_attached = [](const auto& entry) { return entry.second.probes->is_attached_per_file(); };
    if (static_cast<size_t>(std::ranges::count_if(files_, is_attached)) >= FILES_MAX)
        return make_error(Code::exhausted, "the limit of {} files with uprobes is reached", FILES_MAX);
    UniqueFd opened(::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_CLOEXEC));
    if (opened.get() < 0) return errno_error("open its executable or libssl", errno);
    if (TlsFile::version_of(fmt::format("/proc/self/fd/{}", opened.get())) != version)
        return make_error(Code::not_found, "the process has replaced its program");
    File& file = files_[version];
    file.probes = std::make_unique<TlsFile>(object_, std::move(opened), kernel_allows_uretprobes_);
    return &file;
}

Status TlsProbes::trace(uint32_t pid) {
    const TlsFile::Process process{pid, start_ticks_of(pid)};
    bool has_library = false;
    Status problem;
    for (const std::string& path : tls_candidates_of(pid)) {
        const Result<File*> found = find_or_open(path);
        if (!found) {
            // Otherwise it has exited, or the loader is still changing its mappings.
            if (inode_of_path(path) == 0 && errno == ENOENT)
                has_library = true;
            else
                problem = found.error();
            continue;
        }
        File& file = **found;
        file.is_seen = true;
        file.used_ms = clock_.monotonic_ms();
        const Result<bool> traced = file.probes->trace(process);
        if (!traced) problem = traced.error();
        has_library |= traced.ok() && *traced;
    }
    if (!problem || has_library) return problem;
    return make_error(Code::not_found, "it has loaded neither OpenSSL nor Go's crypto/tls");
}

void TlsProbes::release_files_if(const std::function<bool(const File&)>& is_released, std::vector<UprobeLink> links) {
    std::vector<std::unique_ptr<TlsFile>> released;
    for (auto& [version, file] : files_) {
        if (!is_released(file)) continue;
        file.probes->release_all(links);
        released.push_back(std::move(file.probes));
    }
    std::erase_if(files_, [](const auto& entry) { return entry.second.probes == nullptr; });
    detach_concurrently(std::move(links));
}

std::string TlsProbes::update() {
    std::vector<uint32_t> pids;
    std::set<Selection> scripts;
    for (const uint32_t pid : scope_.pids()) {
        std::string name = tls_process_name(pid);
        if (!is_selected(pid, name)) continue;
        pids.push_back(pid);
        if (!has_selected_name(name)) scripts.emplace(pid, std::move(name));
    }
    std::ranges::sort(pids);

    std::vector<std::string> problems;
    for (const uint32_t pid : pids) {
        const std::lock_guard lock(mutex_);
        if (const Status traced = trace(pid); !traced)
            problems.push_back(fmt::format("PID {}: {}", pid, traced.error().message));
    }
    const std::lock_guard lock(mutex_);
    const Status selected = select_in_kernel(std::move(scripts));
    std::vector<UprobeLink> links;
    for (auto& [version, file] : files_)
        file.probes->release_unseen(links);
    const int64_t now_ms = clock_.monotonic_ms();
    const auto is_unused = [&](const File& file) {
        return !file.is_seen && (!file.probes->is_attached_per_file() || now_ms - file.used_ms >= UNUSED_FILE_MS_MAX);
    };
    release_files_if(is_unused, std::move(links));
    std::string per_process_reason;
    for (auto& [version, file] : files_) {
        file.is_seen = false;
        if (per_process_reason.empty()) per_process_reason = file.probes->per_process_reason();
    }

    if (!selected) return selected.error().message;
    if (!problems.empty())
        return fmt::format("{} of {} matching processes are not traced; {}", problems.size(), pids.size(), problems[0]);
    if (!per_process_reason.empty())
        return fmt::format("the first requests of a new process are missed, because {}", per_process_reason);
    return pids.empty() && files_.empty() ? "no process in the scope matches capture.tls_processes" : "";
}

}  // namespace belfry::capture
