// Three nodes in one process, each with a synced log on the disk, over encrypted links: what the queue of the one that leads
// takes, and for how long nobody takes writes when it dies.
#include "cluster/links/links.h"
#include "net/sniff.h"
#include "queue/queue.h"
#include "raft/log.h"

#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <filesystem>

using namespace belfry;
using namespace belfry::cluster;
using queue::Queue;
using queue::Ticket;
using queue::Topic;

namespace {

constexpr NodeId COUNT = 3;

/// A node's links behind a port of its own. Cut off, it is as good as dead to the others.
class Wire final : public Transport {
  public:
    explicit Wire(NodeId self)
        : links_(Links::start({.clock = system_clock(),
                               .secret = "a secret of thirty-two characters",
                               .self = {.cluster = "bench", .node = self, .name = "", .version = ""}})
                     .value()),
          listener_(::socket(AF_INET, SOCK_STREAM, 0)) {
        sockaddr_in address{};
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        socklen_t size = sizeof address;
        INVARIANT(::bind(listener_, reinterpret_cast<sockaddr*>(&address), size) == 0 && ::listen(listener_, 8) == 0 &&
                      ::getsockname(listener_, reinterpret_cast<sockaddr*>(&address), &size) == 0,
                  "loopback has a free port");
        port_ = ntohs(address.sin_port);
        door_ = std::thread([this] { take_links(); });
    }
    ~Wire() override {
        ::shutdown(listener_, SHUT_RDWR);
        door_.join();
        ::close(listener_);
    }

    void send(NodeId to, Channel channel, std::string message) override {
        if (!cut_) links_->send(to, channel, std::move(message));
    }
    void on_message(Channel channel, Receive receive) override {
        if (!receive) return links_->on_message(channel, nullptr);
        links_->on_message(channel, [this, receive = std::move(receive)](NodeId from, std::string message) {
            if (!cut_) receive(from, std::move(message));
        });
    }

    void cut(bool is_cut) { cut_ = is_cut; }
    [[nodiscard]] Links& links() { return *links_; }
    [[nodiscard]] net::Address address() const { return {"127.0.0.1", port_}; }

  private:
    void take_links() {
        for (int socket = 0; (socket = ::accept(listener_, nullptr, nullptr)) >= 0;) {
            std::string preface(net::LINK_PREFACE.size(), '\0');
            if (::recv(socket, preface.data(), preface.size(), MSG_WAITALL) == static_cast<ssize_t>(preface.size()))
                links_->take(socket, "");
            else
                ::close(socket);
        }
    }

    std::unique_ptr<Links> links_;
    const int listener_;
    uint16_t port_ = 0;
    std::atomic<bool> cut_{false};
    std::thread door_;
};

/// Three nodes, of which the first leads to begin with.
class Nodes {
  public:
    Nodes() {
        const char* tmp = std::getenv("TMPDIR");
        directory_ = fmt::format("{}/belfry-cluster-bench-{}", tmp != nullptr ? tmp : "/tmp", clock_.monotonic_ns());
        std::vector<Links::Peer> peers;
        for (NodeId node = 1; node <= COUNT; ++node) {
            wires.push_back(std::make_unique<Wire>(node));
            peers.push_back({node, wires.back()->address()});
        }
        for (auto& wire : wires)
            wire->links().set_peers(peers);
        for (auto& wire : wires)
            wait([&] {
                const std::vector<LinkState> states = wire->links().states();
                return std::all_of(states.begin(), states.end(), [](const LinkState& state) { return state.open; });
            });
        RaftLog::found(real_file_system(), clock_, config(1)).value();
        open(1);
        for (NodeId node = 2; node <= COUNT; ++node) {
            RaftLog& first = *logs[0];
            RaftLog::begin_copy(real_file_system(), clock_, config(node), first.copy_start()).value();
            open(node);
            first.add_member(node).value();
            wait([&] { return first.make_voter(node).ok(); });
        }
    }
    ~Nodes() {
        queues.clear();
        wires.clear();
        std::filesystem::remove_all(directory_);
    }

    template <typename Condition>
    static void wait(const Condition& condition) {
        while (!condition())
            std::this_thread::sleep_for(std::chrono::milliseconds(1));
    }
    /// Waits until there is one; 0 is the first node.
    [[nodiscard]] size_t leader() const {
        size_t out = COUNT;
        wait([&] {
            for (size_t i = 0; i < COUNT; ++i)
                if (logs[i]->leadership().open && clock_.monotonic_ms() < logs[i]->lease_until_ms()) out = i;
            return out < COUNT;
        });
        return out;
    }

    std::vector<std::unique_ptr<Wire>> wires;
    std::vector<RaftLog*> logs;  // the queues own them
    std::vector<std::unique_ptr<Queue>> queues;

  private:
    [[nodiscard]] RaftLogConfig config(NodeId node) const {
        RaftLogConfig out{.self = node};
        out.journal.directory = fmt::format("{}/{}", directory_, node);
        return out;
    }
    void open(NodeId node) {
        auto log = RaftLog::open(real_file_system(), clock_, *wires[node - 1], config(node)).value();
        logs.push_back(log.get());
        if (node == 1) wait([&] { return log->leadership().open; });
        queue::QueueConfig limits;
        limits.lag_bytes_max = limits.log_bytes_max = UINT64_MAX;
        queues.push_back(Queue::open(std::move(log), clock_, limits).value());
    }

    Clock& clock_ = system_clock();
    std::string directory_;
};

void write(Queue& q, uint64_t records, const std::string& body, size_t window) {
    std::deque<Ticket> waiting;
    for (uint64_t i = 0; i < records; ++i) {
        while (true) {
            auto ticket = q.append(Topic::metrics, body);
            if (ticket.ok()) {
                waiting.push_back(std::move(*ticket));
                break;
            }
            std::this_thread::yield();
        }
        if (waiting.size() < window) continue;
        (void)waiting.front().wait().value();
        waiting.pop_front();
    }
    for (const Ticket& ticket : waiting)
        (void)ticket.wait().value();
}

/// Of all three nodes.
double cpu_s() {
    rusage used{};
    ::getrusage(RUSAGE_SELF, &used);
    return static_cast<double>(used.ru_utime.tv_sec + used.ru_stime.tv_sec) +
           static_cast<double>(used.ru_utime.tv_usec + used.ru_stime.tv_usec) * 1e-6;
}

void measure_writes(const std::string& name, uint64_t body_bytes, size_t window, uint64_t total_bytes) {
    Nodes nodes;
    Clock& clock = system_clock();
    const size_t leader = nodes.leader();
    const uint64_t records = total_bytes / body_bytes;
    const double cpu_before_s = cpu_s();
    const int64_t start_ns = clock.monotonic_ns();
    write(*nodes.queues[leader], records, std::string(body_bytes, 'x'), window);
    const auto took_ns = static_cast<double>(clock.monotonic_ns() - start_ns);
    const double cpu_ms = (cpu_s() - cpu_before_s) * 1e3;
    const queue::QueueStatus status = nodes.queues[leader]->snapshot();
    fmt::print("{:<44} {:>12.0f} ns/op {:>9.1f} MB/s, {:.1f} CPU-ms/MB, commit p50 {:.2f} ms, p99 {:.2f} ms\n", name,
               took_ns / static_cast<double>(records), static_cast<double>(records * body_bytes) / took_ns * 1e3,
               cpu_ms / (static_cast<double>(records * body_bytes) * 1e-6), status.sync_p50_ms, status.sync_p99_ms);
}

/// From the death of the leader to the first write that is acknowledged after it.
void measure_failover(int rounds) {
    Nodes nodes;
    Clock& clock = system_clock();
    std::vector<int64_t> took_ms;
    for (int round = 0; round < rounds; ++round) {
        const size_t dead = nodes.leader();
        write(*nodes.queues[dead], 500, std::string(4'096, 'x'), 16);
        const int64_t start_ms = clock.monotonic_ms();
        nodes.wires[dead]->cut(true);
        Nodes::wait([&] {
            for (size_t i = 0; i < COUNT; ++i) {
                if (i == dead) continue;
                const auto ticket = nodes.queues[i]->append(Topic::metrics, "x");
                if (ticket.ok() && ticket->wait().ok()) return true;
            }
            return false;
        });
        took_ms.push_back(clock.monotonic_ms() - start_ms);
        nodes.wires[dead]->cut(false);
        Nodes::wait([&] {  // it is back, and has everything
            return nodes.logs[dead]->high_watermark() == nodes.logs[nodes.leader()]->high_watermark();
        });
    }
    std::sort(took_ms.begin(), took_ms.end());
    fmt::print("{:<44} p50 {} ms, worst of {} {} ms\n", "the leader dies: until the next write is taken",
               took_ms[took_ms.size() / 2], rounds, took_ms.back());
}

}  // namespace

int main() {
    measure_writes("three nodes, 64 KiB, one at a time", 64 << 10, 1, 128 << 20);
    measure_writes("three nodes, 64 KiB, window 16", 64 << 10, 16, 1ULL << 30);
    measure_writes("three nodes, 64 KiB, window 64", 64 << 10, 64, 2ULL << 30);
    measure_writes("three nodes, 1 KiB, window 256", 1 << 10, 256, 64 << 20);
    measure_failover(20);
}
