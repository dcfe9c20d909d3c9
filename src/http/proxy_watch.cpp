#include "http/proxy_watch.h"

#include "base/cpu_time.h"
#include "base/log.h"
#include "base/number.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace belfry::http {
namespace {

constexpr size_t COMM_BYTES_MAX = 15;
/// Lists of the running programs take at most a twentieth of one core, after some that may follow each other at once.
constexpr int64_t LIST_SHARE = 20;
constexpr int64_t LIST_CREDIT_NS_MAX = 50'000'000;

LogLimiter silent_kernel_log;

struct CloseDirectory {
    void operator()(DIR* directory) const { ::closedir(directory); }
};
using Directory = std::unique_ptr<DIR, CloseDirectory>;

/// The beginning of a file of the kernel; "" when it cannot be read.
std::string read_start(const std::string& path, size_t bytes_max) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return {};
    std::string out(bytes_max, '\0');
    const ssize_t count = ::read(fd, out.data(), out.size());
    ::close(fd);
    out.resize(count < 0 ? 0 : static_cast<size_t>(count));
    return out;
}

/// The last number of a line of /proc/PID/status.
std::optional<uint64_t> last_number(const std::string& status, std::string_view name) {
    const size_t line = status.find(fmt::format("\n{}:", name));
    if (line == std::string::npos) return std::nullopt;
    const size_t end = std::min(status.find('\n', line + 1), status.size());
    const size_t tab = status.rfind('\t', end);
    return parse_uint(std::string_view(status).substr(tab + 1, end - tab - 1));
}

/// By the flags in /proc/PID/stat, which a process cannot set. Its name comes before them and may contain anything.
bool is_kernel_thread(std::string_view stat) {
    constexpr uint64_t PF_KTHREAD = 0x0020'0000;
    constexpr int FIELDS_TO_FLAGS = 7;
    size_t at = stat.rfind(')');
    for (int field = 0; field < FIELDS_TO_FLAGS && at != std::string_view::npos; ++field)
        at = stat.find(' ', at + 1);
    if (at == std::string_view::npos) return false;
    stat.remove_prefix(at + 1);
    return (parse_uint(stat.substr(0, stat.find(' '))).value_or(0) & PF_KTHREAD) != 0;
}

/// Of "0::/system.slice/nginx.service"; 0 when there is no such hierarchy here.
uint64_t cgroup_of(const std::string& groups) {
    size_t line = groups.starts_with("0::") ? 0 : groups.find("\n0::");
    if (line == std::string::npos) return 0;
    line = groups.find("0::", line) + 3;
    const std::string path = groups.substr(line, groups.find('\n', line) - line);
    for (const char* root : {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}) {
        struct stat found {};
        const bool unified = ::access((std::string(root) + "/cgroup.controllers").c_str(), F_OK) == 0;
        if (unified && ::stat((root + path).c_str(), &found) == 0) return found.st_ino;
    }
    return 0;
}

}  // namespace

ProxyWatch::ProxyWatch(std::vector<std::string> programs, Clock& clock, std::string proc)
    : programs_([&] {
          for (std::string& name : programs)
              name.resize(std::min(name.size(), COMM_BYTES_MAX));
          return std::move(programs);
      }()),
      clock_(clock),
      proc_(std::move(proc)) {}

std::vector<ProxyWatch::Proxy> ProxyWatch::running() const {
    return scan({}, Skip::all).proxies;
}

ProxyWatch::Known ProxyWatch::scan(const Known& earlier, Skip skip) const {
    Known list;
    std::vector<Proxy> out;
    const Directory processes(::opendir(proc_.c_str()));
    if (!processes || programs_.empty()) return list;
    while (const dirent* entry = ::readdir(processes.get())) {
        const auto pid = parse_int(entry->d_name);
        if (!pid) continue;
        const auto other = std::ranges::lower_bound(earlier.others, *pid, {}, &Other::pid);
        // procfs reports inode 1 for an entry that it could not look up
        const bool is_known =
            other != earlier.others.end() && other->pid == *pid && other->inode == entry->d_ino && entry->d_ino != 1;
        if (is_known && (skip == Skip::all || other->is_kernel_thread)) {
            list.others.push_back(*other);
            continue;
        }
        const std::string directory = proc_ + "/" + entry->d_name;
        std::string name = read_start(directory + "/comm", COMM_BYTES_MAX + 1);
        if (name.ends_with('\n')) name.pop_back();
        if (std::find(programs_.begin(), programs_.end(), name) == programs_.end()) {
            const bool is_kernel =
                !is_known && skip == Skip::kernel_threads && is_kernel_thread(read_start(directory + "/stat", 256));
            list.others.push_back({*pid, entry->d_ino, is_kernel});
            continue;
        }
        const std::string status = read_start(directory + "/status", 4096);
        const auto user =
            last_number(status, "Uid");  // real, effective, saved, of the file system: sockets belong to it
        if (!user) continue;
        out.push_back({.pid = *pid,
                       .user = static_cast<uint32_t>(*user),
                       .cgroup = cgroup_of(read_start(directory + "/cgroup", 16 * 1024)),
                       .parent = static_cast<int64_t>(last_number(status, "PPid").value_or(0))});
    }
    std::ranges::sort(list.others, {}, &Other::pid);
    std::copy_if(out.begin(), out.end(), std::back_inserter(list.proxies), [&](const Proxy& one) {
        return std::none_of(out.begin(), out.end(),
                            [&](const Proxy& other) { return other.parent == one.pid && other.user != one.user; });
    });
    return list;
}

bool ProxyWatch::owns(const Proxy& proxy, const net::SocketOwner& socket) const {
    if (proxy.user != socket.user) return false;
    // an inode has the lower half of the group's id where the kernel has 32 bits
    const bool other_group = static_cast<uint32_t>(proxy.cgroup) != static_cast<uint32_t>(socket.cgroup);
    if (proxy.cgroup != 0 && socket.cgroup != 0 && other_group) return false;
    const std::string files = fmt::format("{}/{}/fd", proc_, proxy.pid);
    const Directory directory(::opendir(files.c_str()));
    if (!directory) return errno != ENOENT;
    const std::string wanted = fmt::format("socket:[{}]", socket.inode);
    while (const dirent* entry = ::readdir(directory.get())) {
        char target[64];
        const ssize_t count = ::readlinkat(::dirfd(directory.get()), entry->d_name, target, sizeof target);
        if (count > 0 && std::string_view(target, static_cast<size_t>(count)) == wanted) return true;
    }
    return false;
}

std::shared_ptr<const ProxyWatch::Known> ProxyWatch::known(int64_t since_ns) {
    const std::lock_guard lock(mutex_);
    if (known_ && known_->made_ns >= since_ns) return known_;
    const int64_t now_ns = clock_.monotonic_ns();
    credit_ns_ = std::min(LIST_CREDIT_NS_MAX, credit_ns_ + (now_ns - credited_ns_) / LIST_SHARE);
    credited_ns_ = now_ns;
    if (known_ && credit_ns_ <= 0) return known_;
    const int64_t start_ns = thread_cpu_ns();
    Known list = known_ ? scan(*known_, Skip::kernel_threads) : scan({}, Skip::kernel_threads);
    list.made_ns = now_ns;
    known_ = std::make_shared<const Known>(std::move(list));
    credit_ns_ -= thread_cpu_ns() - start_ns;
    return known_;
}

bool ProxyWatch::is_proxy(LocalPeer& peer) {
    if (programs_.empty()) return false;
    if (peer.is_proxy.load(std::memory_order_relaxed)) return true;
    if (peer.cleared.load(std::memory_order_relaxed)) return false;
    int64_t seen_ns = peer.seen_ns.load(std::memory_order_relaxed);
    if (seen_ns == 0) peer.seen_ns.store(seen_ns = clock_.monotonic_ns(), std::memory_order_relaxed);
    const std::shared_ptr<const Known> list = known(seen_ns);
    const bool is_current = list->made_ns >= seen_ns;
    // An older list lacks the process that a proxy has forked for this connection.
    const std::vector<Proxy> proxies = is_current ? list->proxies : scan(*list, Skip::all).proxies;
    const auto socket =
        proxies.empty() ? Result<net::SocketOwner>(net::SocketOwner()) : net::find_socket_owner(peer.theirs, peer.ours);
    bool found = true;  // a proxy whose client left closes at once: what is gone cannot prove that it was none
    if (socket.ok()) {
        found = std::ranges::any_of(proxies, [&](const Proxy& proxy) { return owns(proxy, *socket); });
    } else if (socket.error().code != Code::not_found) {
        uint64_t more = 0;
        if (silent_kernel_log.allow(&more))
            log_warn("http", "cannot distinguish local proxies from other local clients: every request requires a key",
                     {{"error", socket.error().message}, {"more", more}});
    }
    // Whoever began after the list was made may hold the other end of this connection, whoever begins later does not.
    if (found)
        peer.is_proxy.store(true, std::memory_order_relaxed);
    else if (is_current)
        peer.cleared.store(true, std::memory_order_relaxed);
    return found;
}

}  // namespace belfry::http
