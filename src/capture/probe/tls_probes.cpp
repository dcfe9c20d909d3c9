#include "capture/probe/tls_probes.h"

#include "capture/probe/detach.h"
#include "capture/probe/procfs.h"
#include "capture/probe/uretprobe_safety.h"
#include "capture/process/program_name.h"
#include "ingest/host/proc_file.h"

#include <algorithm>
#include <array>

namespace belfry::capture {
namespace {

struct OpenSslHook {
    const char* function;
    const char* program;
    bool needs_return;
    bool required;  // the _ex functions are missing in BoringSSL and before OpenSSL 1.1.1
};

constexpr std::array<OpenSslHook, 5> OPENSSL_HOOKS = {{
    {"SSL_free", "ssl_free", false, true},
    {"SSL_read", "ssl_read", true, true},
    {"SSL_write", "ssl_write", true, true},
    {"SSL_read_ex", "ssl_read_ex", true, false},
    {"SSL_write_ex", "ssl_write_ex", true, false},
}};

/// The executable, which may link OpenSSL statically, and each libssl, by device and inode. A Python package can bring its own
/// copy. These paths also reach files in containers and files that an upgrade has replaced.
std::map<std::string, std::string> openssl_candidates_of(uint32_t pid) {
    std::map<std::string, std::string> out = {{"", fmt::format("/proc/{}/exe", pid)}};
    const std::string maps = ingest::host::read_small_file(fmt::format("/proc/{}/maps", pid));
    for (const std::string_view line : split_nonempty(maps, '\n')) {
        const std::string_view file = line.substr(line.rfind('/') + 1);
        if (!file.starts_with("libssl.so") && !file.starts_with("libssl-")) continue;
        const std::vector<std::string_view> fields = split_nonempty(line, ' ');
        if (fields.size() < 5) continue;
        out.emplace(fmt::format("{} {}", fields[3], fields[4]),
                    fmt::format("/proc/{}/map_files/{:x}-{:x}", pid, procfs_hex(line),
                                procfs_hex(line.substr(line.find('-') + 1))));
    }
    return out;
}

std::string tls_process_identity(uint32_t pid) {
    return fmt::format("{} {}", start_ticks_of(pid), inode_of_path(fmt::format("/proc/{}/exe", pid)));
}

}  // namespace

TlsProbes::~TlsProbes() {
    release_all_except({});
}

void TlsProbes::release_all_except(const std::vector<uint32_t>& pids) {
    const auto is_released = [&](const auto& entry) { return std::count(pids.begin(), pids.end(), entry.first) == 0; };
    std::vector<UprobeLink> links;
    for (auto& entry : processes_) {
        if (is_released(entry))
            std::move(entry.second.links.begin(), entry.second.links.end(), std::back_inserter(links));
    }
    std::erase_if(processes_, is_released);
    detach_concurrently(std::move(links));
}

TlsProbes::TlsProbes(const BpfObject& object, Scope scope, std::vector<std::string> names)
    : object_(object), scope_(std::move(scope)), names_(std::move(names)) {}

std::vector<std::string> TlsProbes::programs() {
    std::vector<std::string> names = {RETURN_PROGRAM};
    for (const OpenSslHook& hook : OPENSSL_HOOKS)
        names.emplace_back(hook.program);
    return names;
}

bool TlsProbes::is_selected(uint32_t pid) const {
    const std::string comm = ingest::host::read_small_file(fmt::format("/proc/{}/comm", pid));
    const std::string arguments =
        may_run_script(comm) ? ingest::host::read_small_file(fmt::format("/proc/{}/cmdline", pid)) : "";
    if (const uint32_t application = application_pid(pid, arguments); application != pid && is_selected(application))
        return true;
    const std::string_view program = interpreted_program(split_nonempty(arguments, '\0'), comm);
    return std::any_of(names_.begin(), names_.end(), [&](const std::string& name) {
        return (!program.empty() && program == name) || comm == name.substr(0, PROCESS_NAME_BYTES_MAX);
    });
}

Result<std::vector<UprobeLink>> TlsProbes::attach(uint32_t pid, const std::string& path) const {
    TRY(check_process_allows_uretprobes(pid));
    std::vector<UprobeLink> links;
    for (const OpenSslHook& hook : OPENSSL_HOOKS) {
        // The return probe comes first, so that no call is entered without being left.
        UprobeTarget target{.pid = pid, .path = path, .function = hook.function, .on_return = hook.needs_return};
        auto link = object_.attach_uprobe(hook.needs_return ? RETURN_PROGRAM : hook.program, target);
        if (!link && link.error().code == Code::not_found && !hook.required) continue;
        links.push_back(TRY(std::move(link)));
        target.on_return = false;
        if (hook.needs_return) links.push_back(TRY(object_.attach_uprobe(hook.program, target)));
    }
    return links;
}

void TlsProbes::update() {
    std::vector<uint32_t> pids = scope_.pids();
    std::erase_if(pids, [&](uint32_t pid) { return !is_selected(pid); });
    release_all_except(pids);
    const auto is_attached = [](const auto& entry) { return !entry.second.links.empty(); };
    for (const uint32_t pid : pids) {
        std::string identity = tls_process_identity(pid);
        Process& process = processes_[pid];
        // The kernel inserts a uprobe through the main thread. Those that are attached keep working.
        if (inode_of_path(fmt::format("/proc/{}/exe", pid)) == 0 && errno == ENOENT && other_thread_of(pid) != pid) {
            if (process.links.empty()) process.problem = "its main thread has exited";
            continue;
        }
        if (process.identity != identity) {
            process = {};
            if (std::ranges::count_if(processes_, is_attached) >= static_cast<ptrdiff_t>(PROCESSES_MAX)) {
                process.problem = fmt::format("the limit of {} processes is reached", PROCESSES_MAX);
                continue;
            }
            process.identity = std::move(identity);
        }
        attach_new_files(pid, process);
    }
}

void TlsProbes::attach_new_files(uint32_t pid, Process& process) const {
    for (const auto& [file, path] : openssl_candidates_of(pid)) {
        if (!process.files.insert(file).second) continue;
        Result<std::vector<UprobeLink>> links = attach(pid, path);
        if (links.ok())
            std::ranges::move(*links, std::back_inserter(process.links));
        else if (!file.empty() && inode_of_path(path) == 0 && errno == ENOENT)
            process.files.erase(file);  // the loader was still changing its mappings
        else if (links.error().code != Code::not_found)
            process.problem = links.error().message;
    }
}

std::string TlsProbes::problem() const {
    if (processes_.empty()) return "no process in the scope matches capture.tls_processes";
    const auto has_problem = [](const auto& entry) {
        return !entry.second.problem.empty() || entry.second.links.empty();
    };
    const auto first = std::find_if(processes_.begin(), processes_.end(), has_problem);
    if (first == processes_.end()) return "";
    return fmt::format("{} of {} matching processes are not traced; PID {}: {}",
                       std::count_if(processes_.begin(), processes_.end(), has_problem), processes_.size(),
                       first->first,
                       first->second.problem.empty() ? "it has not loaded OpenSSL" : first->second.problem);
}

}  // namespace belfry::capture
