#pragma once

#include "base/clock.h"
#include "http/local_peer.h"
#include "net/socket_owner.h"

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::http {

/// Tells programs of this machine that speak for themselves from proxies and tunnels that pass on what others send. A
/// plain reverse proxy gives no sign of it in the request, so the kernel is asked whose the other end of the connection
/// is, and that is compared with the running programs of certain names. Any thread.
///
/// Why by name: a web application that reports its own metrics looks from outside like a proxy. Without any such program
/// a new connection costs a list of the processes, at most now and then; with one, it is looked up, too. Later requests of
/// a connection cost nothing.
class ProxyWatch {
  public:
    /// `programs`: as /proc/PID/comm has them. `proc`: where the kernel's files are.
    ProxyWatch(std::vector<std::string> programs, Clock& clock, std::string proc = "/proc");

    [[nodiscard]] bool is_proxy(LocalPeer& peer);

    /// A running program of one of the names.
    struct Proxy {
        int64_t pid = 0;
        uint32_t user = 0;
        uint64_t cgroup = 0;  // 0: not known
        int64_t parent = 0;
        [[nodiscard]] bool operator==(const Proxy&) const = default;
    };
    /// Without those that only watch over others of the same name who have given up their rights, as nginx's master does:
    /// otherwise all of root's programs would be taken for it.
    [[nodiscard]] std::vector<Proxy> running() const;
    /// Is that socket one of that program's? When its files cannot be read, because it belongs to another user, its user
    /// and control group decide.
    [[nodiscard]] bool owns(const Proxy& proxy, const net::SocketOwner& socket) const;

  private:
    struct Other {
        int64_t pid = 0;
        uint64_t inode = 0;  // of /proc/PID; a process that reuses the PID gets a new one
        bool is_kernel_thread = false;
    };
    struct Known {
        int64_t made_ns = 0;
        std::vector<Proxy> proxies;
        std::vector<Other> others;  // all other processes, by PID
    };
    /// What a scan skips of an earlier list's `others`. A user process can become a proxy by `exec`; a kernel thread cannot.
    enum class Skip : uint8_t { kernel_threads, all };
    [[nodiscard]] Known scan(const Known& earlier, Skip skip) const;
    /// A list made at `since_ns` or later; an older one when lists have taken too much time.
    [[nodiscard]] std::shared_ptr<const Known> known(int64_t since_ns);

    const std::vector<std::string> programs_;
    Clock& clock_;  // outlives this
    const std::string proc_;
    std::mutex mutex_;  // guards all below
    std::shared_ptr<const Known> known_;
    int64_t credit_ns_ = 0;  // CPU time that lists may take now; below 0 after a long one
    int64_t credited_ns_ = 0;
};

}  // namespace belfry::http
