#pragma once

#include "capture/probe/privileges.h"
#include "capture/probe/probes.h"
#include "capture/probe/procfs.h"
#include "support/emulation.h"

#include <arpa/inet.h>
#include <doctest/doctest.h>
#include <fcntl.h>
#include <net/if.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

// Live tests capture only a network namespace or a cgroup that they have created. The traffic comes from forked
// children, because the probes exclude their own process.
namespace belfry::tests {

/// For children, which cannot report to doctest.
inline void child_check(bool condition, int line = __builtin_LINE()) {
    if (condition) return;
    ::dprintf(STDERR_FILENO, "check in line %d failed in a child process, errno %d\n", line, errno);
    ::_exit(99);
}

/// A forked process, killed at the end of the scope unless it has been waited for.
class ForkedChild {
  public:
    explicit ForkedChild(const std::function<void()>& body) : pid_(::fork()) {
        if (pid_ == 0) {
            ::alarm(60);
            [&]() noexcept { body(); }();  // an exception must not unwind into a second run of the tests
            ::_exit(0);
        }
        REQUIRE(pid_ > 0);
    }
    ForkedChild(const ForkedChild&) = delete;
    ForkedChild& operator=(const ForkedChild&) = delete;
    ~ForkedChild() {
        if (exited_) return;
        ::kill(pid_, SIGKILL);
        ::waitpid(pid_, nullptr, 0);
    }

    [[nodiscard]] uint32_t pid() const { return static_cast<uint32_t>(pid_); }
    /// Until the child calls `raise(SIGSTOP)`.
    void wait_until_stopped() { REQUIRE(WIFSTOPPED(wait(WUNTRACED))); }
    void resume() const { ::kill(pid_, SIGCONT); }
    int wait(int options = 0) {
        int status = 0;
        REQUIRE(::waitpid(pid_, &status, options) == pid_);
        exited_ = !WIFSTOPPED(status);
        return status;
    }

  private:
    pid_t pid_;
    bool exited_ = false;
};

/// Moves the calling thread to a new network namespace with a working loopback interface.
inline bool enter_new_network() {
    if (::unshare(CLONE_NEWNET) != 0) return false;
    const int fd = ::socket(AF_INET, SOCK_DGRAM, 0);
    ifreq request{};
    std::memcpy(request.ifr_name, "lo", 3);
    request.ifr_flags = IFF_UP;
    const bool up = ::ioctl(fd, SIOCSIFFLAGS, &request) == 0;
    ::close(fd);
    return up;
}

struct RecordedSocketEvent : capture::SocketEvent {
    std::string payload;
};

struct RecordedProcessEvent : capture::ProcessEvent {
    std::string process_name;
    size_t socket_events_before = 0;
};

/// Probes on a private network namespace, which the calling thread enters for the life of this object.
class LiveCapture : public capture::EventSink {
  public:
    static constexpr uint32_t ASID = 7;

    LiveCapture() : original_network_(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)) {
        if (const Status allowed = capture::check_privilege(capture::Privilege::tracing); !allowed)
            skip_reason_ = allowed.error().message;
        else if (!enter_new_network())
            skip_reason_ = errno_error("create a network namespace", errno).message;
        config.scope = {"netns"};
        config.ring_bytes = 4U << 20;
    }
    LiveCapture(const LiveCapture&) = delete;
    LiveCapture& operator=(const LiveCapture&) = delete;
    ~LiveCapture() override {
        probes.reset();
        ::setns(original_network_, CLONE_NEWNET);
        ::close(original_network_);
    }

    /// False if this machine denies what the test needs.
    [[nodiscard]] bool permitted() const {
        if (!skip_reason_.empty()) MESSAGE("skipped: " << skip_reason_);
        return skip_reason_.empty() && !skips_without_real_kernel();
    }

    /// False if the test has to be skipped. A program that the verifier rejects fails the test instead.
    [[nodiscard]] bool start() {
        if (!permitted()) return false;
        probes =
            capture::Probes::open(config, capture::Scope::resolve(config.scope).value(), ASID, system_clock(), options);
        const std::string reason = facility("sockets").reason;
        if (reason.ends_with("Operation not permitted") || reason.starts_with("the kernel has no BTF"))
            skip_reason_ = reason;
        if (!permitted()) return false;
        for (const char* name : {"sockets", "connections", "processes"})
            REQUIRE_MESSAGE(facility(name).active, facility(name).reason);
        return true;
    }

    /// Runs `body` in a child to its end, collects the events and returns the child's PID.
    uint32_t run(const std::function<void()>& body) {
        ForkedChild child(body);
        REQUIRE(child.wait() == 0);
        drain();
        return child.pid();
    }

    void drain() {
        while (probes->poll(0, *this) > 0) {
        }
    }

    [[nodiscard]] capture::FacilityStatus facility(std::string_view name) const {
        for (const capture::FacilityStatus& status : probes->status()) {
            if (status.name == name) return status;
        }
        FAIL("no such facility");
        return {};
    }

    [[nodiscard]] std::vector<RecordedSocketEvent> events_of(capture::SocketEvent::Kind kind) const {
        std::vector<RecordedSocketEvent> found = sockets;
        std::erase_if(found, [&](const auto& event) { return event.kind != kind; });
        return found;
    }

    [[nodiscard]] std::vector<RecordedSocketEvent> transfers(bool sent, bool decrypted = false) const {
        auto found = events_of(capture::SocketEvent::Kind::data);
        std::erase_if(found, [&](const auto& event) { return event.sent != sent || event.decrypted != decrypted; });
        return found;
    }

    /// All bytes of one direction, with `?` for each missing byte. Checks that each socket's offsets are contiguous.
    [[nodiscard]] std::string stream(bool sent, bool decrypted = false) const {
        std::string text;
        std::map<uint64_t, uint64_t> offsets;
        for (const RecordedSocketEvent& event : transfers(sent, decrypted)) {
            CHECK(event.offset == offsets[event.socket_id]);
            offsets[event.socket_id] += event.payload.size() + event.missing_bytes;
            text.append(event.payload).append(event.missing_bytes, '?');
        }
        return text;
    }

    void on_socket(const capture::SocketEvent& event) override {
        sockets.push_back({event, std::string(event.bytes)});
        sockets.back().bytes = {};
    }
    void on_process(const capture::ProcessEvent& event) override {
        processes.push_back({event, std::string(event.name), sockets.size()});
        processes.back().name = {};
    }

    capture::CaptureConfig config;
    capture::ProbeOptions options;
    std::unique_ptr<capture::Probes> probes;
    std::vector<RecordedSocketEvent> sockets;
    std::vector<RecordedProcessEvent> processes;

  private:
    int original_network_;
    std::string skip_reason_;
};

/// A loopback address. The port is fixed because each test has a network namespace of its own.
struct LoopbackAddress {
    static constexpr uint16_t PORT = 8080;

    explicit LoopbackAddress(int family) {
        if (family == AF_INET) {
            const sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {htonl(0x7f000001)}};
            std::memcpy(&storage, &address, size = sizeof(address));
        } else if (family == AF_INET6) {
            const sockaddr_in6 address{
                .sin6_family = AF_INET6, .sin6_port = htons(PORT), .sin6_addr = in6addr_loopback};
            std::memcpy(&storage, &address, size = sizeof(address));
        } else {
            storage.ss_family = AF_UNIX;  // an abstract name of zero bytes, which is local to the namespace
            size = 8;
        }
    }
    [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }

    sockaddr_storage storage{};
    socklen_t size = 0;
};

inline int bound_socket(int family, int type) {
    const LoopbackAddress address(family);
    const int fd = ::socket(family, type, 0);
    const int on = 1;
    ::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    child_check(::bind(fd, address.get(), address.size) == 0);
    return fd;
}

/// Both ends of a stream. They stay open until they are closed or the child exits.
struct LoopbackConnection {
    explicit LoopbackConnection(int family = AF_INET) : client(::socket(family, SOCK_STREAM, 0)) {
        const LoopbackAddress address(family);
        const int listener = bound_socket(family, SOCK_STREAM);
        child_check(::listen(listener, 1) == 0 && ::connect(client, address.get(), address.size) == 0);
        server = ::accept(listener, nullptr, nullptr);
        ::close(listener);
    }

    /// From the client to the server.
    void transfer(std::string_view bytes) const {
        child_check(::write(client, bytes.data(), bytes.size()) == std::ssize(bytes));
        receive(bytes.size());
    }
    void receive(size_t count) const {
        std::string buffer(count + 100, '#');
        child_check(::recv(server, buffer.data(), count, MSG_WAITALL) == static_cast<ssize_t>(count));
    }

    int client;
    int server = -1;
};

}  // namespace belfry::tests
