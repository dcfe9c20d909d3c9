#include "capture/probe/tls_file.h"

#include "capture/probe/procfs.h"
#include "capture/probe/uretprobe_safety.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <algorithm>
#include <csignal>

namespace belfry::capture {

TlsFile::TlsFile(const BpfObject& object, UniqueFd file, Status kernel_allows_uretprobes)
    : object_(object),
      file_(std::move(file)),
      path_(fmt::format("/proc/self/fd/{}", file_.get())),
      kernel_allows_uretprobes_(std::move(kernel_allows_uretprobes)) {
    prepared_ = prepare();
    if (is_attached_per_file()) return;
    ::fcntl(file_.get(), F_SETLEASE, F_UNLCK);
    if (!prepared_ || sites_.empty()) file_ = {};
}

TlsFile::~TlsFile() {
    links_.clear();
    ::fcntl(file_.get(), F_SETLEASE, F_UNLCK);  // a forked child may still have the descriptor
}

std::string TlsFile::version_of(const std::string& path) {
    struct stat status {};
    if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode)) return "";
    return fmt::format("{} {} {} {}.{}", status.st_dev, status.st_ino, status.st_size, status.st_mtim.tv_sec,
                       status.st_mtim.tv_nsec);
}

Status TlsFile::prepare() {
    const std::string version = version_of(path_);
    sites_ = TRY(find_tls_sites(path_));
    if (sites_.empty()) return {};
    if (needs_uretprobes()) {
        per_process_reason_ = "the return instructions of its OpenSSL cannot be found";
        return {};
    }
    // The default signal for a lease break, SIGIO, would terminate Belfry. SIGURG is ignored.
    if (::fcntl(file_.get(), F_SETSIG, SIGURG) != 0 || ::fcntl(file_.get(), F_SETLEASE, F_RDLCK) != 0) {
        per_process_reason_ = errno == EACCES ? "attaching per file needs the capability CAP_LEASE"
                                              : errno_error("take a lease on its TLS library", errno).message;
        return {};
    }
    if (version_of(path_) != version) return make_error(Code::conflict, "its TLS library is being modified");
    links_ = TRY(attach({.all_processes = true, .path = path_}));
    return {};
}

bool TlsFile::needs_uretprobes() const {
    return std::ranges::any_of(sites_, &ProbeSites::is_uretprobe);
}

bool TlsFile::blocks_writer() const {
    return is_attached_per_file() && ::fcntl(file_.get(), F_GETLEASE) != F_RDLCK;
}

Result<std::vector<UprobeLink>> TlsFile::attach(const UprobeTarget& target) const {
    std::vector<UprobeLink> links;
    for (const ProbeSites& sites : sites_) {
        UprobeTarget probe = target;
        probe.on_return = sites.is_uretprobe;
        TRY(object_.attach_uprobes(sites.program, probe, sites.offsets, links));
    }
    return links;
}

Result<std::vector<UprobeLink>> TlsFile::attach_to_process(uint32_t pid) const {
    // The kernel inserts such a uprobe through the main thread.
    if (inode_of_path(fmt::format("/proc/{}/exe", pid)) == 0)
        return make_error(Code::unavailable, "its main thread has exited");
    if (needs_uretprobes()) {
        TRY(Status(kernel_allows_uretprobes_));
        TRY(check_process_allows_uretprobes(pid));
    }
    return attach({.pid = pid, .path = path_});
}

Result<bool> TlsFile::trace(const Process& process) {
    if (!prepared_) return prepared_.error();
    if (per_process_reason_.empty()) return !sites_.empty();
    auto found = processes_.find(process);
    if (found == processes_.end()) {
        if (processes_.size() >= PROCESSES_MAX) {
            return make_error(Code::exhausted, "the limit of {} processes is reached, which applies because {}",
                              PROCESSES_MAX, per_process_reason_);
        }
        found = processes_.emplace(process, ProcessLinks{attach_to_process(process.pid)}).first;
    }
    found->second.is_seen = true;
    if (!found->second.links) return found->second.links.error();
    return true;
}

void TlsFile::release_unseen(std::vector<UprobeLink>& released) {
    for (auto entry = processes_.begin(); entry != processes_.end();) {
        ProcessLinks& process = entry->second;
        const bool is_seen = std::exchange(process.is_seen, false);
        if (!is_seen && process.links) std::ranges::move(*process.links, std::back_inserter(released));
        entry = is_seen ? std::next(entry) : processes_.erase(entry);
    }
}

void TlsFile::release_all(std::vector<UprobeLink>& released) {
    for (auto& [process, entry] : processes_)
        entry.is_seen = false;
    release_unseen(released);
    std::ranges::move(links_, std::back_inserter(released));
    links_.clear();
}

}  // namespace belfry::capture
