#include "live_capture.h"

#include <doctest/doctest.h>
#include <linux/filter.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/uio.h>

using namespace belfry;
using namespace belfry::capture;
using namespace belfry::tests;

namespace {

using Kind = SocketEvent::Kind;

std::string endpoint_text(const Endpoint& endpoint) {
    std::array<char, INET6_ADDRSTRLEN> text{};
    ::inet_ntop(endpoint.family, endpoint.address.data(), text.data(), text.size());
    return fmt::format("{} {}", text.data(), endpoint.port);
}

std::string numbered_bytes(size_t size) {
    std::string text;
    while (text.size() < size)
        text += fmt::format("{},", text.size());
    return text.substr(0, size);
}

int connect_without_blocking() {
    const LoopbackAddress address(AF_INET);
    const int fd = ::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);
    child_check(::connect(fd, address.get(), address.size) == -1 && errno == EINPROGRESS);
    return fd;
}

void drop_incoming_packets(int fd) {
    sock_filter drop{BPF_RET | BPF_K, 0, 0, 0};
    const sock_fprog filter{.len = 1, .filter = &drop};
    child_check(::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &filter, sizeof(filter)) == 0);
}

void accept_incoming_packets(int fd) {
    const int unused = 0;
    child_check(::setsockopt(fd, SOL_SOCKET, SO_DETACH_FILTER, &unused, sizeof(unused)) == 0);
}

tcp_info tcp_state(int fd) {
    tcp_info state{};
    socklen_t size = sizeof(state);
    child_check(::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &size) == 0);
    return state;
}

uint32_t dropped_packets(int fd) {
    std::array<uint32_t, SK_MEMINFO_VARS> counters{};
    socklen_t size = sizeof(counters);
    child_check(::getsockopt(fd, SOL_SOCKET, SO_MEMINFO, counters.data(), &size) == 0);
    return counters[SK_MEMINFO_DROPS];
}

void lose_write(const LoopbackConnection& connection, std::string_view bytes = "lost") {
    const uint32_t earlier_drops = dropped_packets(connection.server);
    drop_incoming_packets(connection.server);
    child_check(::write(connection.client, bytes.data(), bytes.size()) == std::ssize(bytes));
    while (dropped_packets(connection.server) == earlier_drops)  // under load, ksoftirqd delivers the packet later
        ::poll(nullptr, 0, 1);
    accept_incoming_packets(connection.server);
}

/// Returns once everything is acknowledged, so that the count is final.
uint32_t final_retransmits(const LoopbackConnection& connection) {
    while (tcp_state(connection.client).tcpi_unacked > 0)
        ::poll(nullptr, 0, 5);
    return tcp_state(connection.client).tcpi_total_retrans;
}

/// Includes a sweep, which reports the retransmits whose hook the kernel has skipped.
void collect_until_stopped(LiveCapture& live, ForkedChild& child) {
    child.wait_until_stopped();
    live.probes->maintain();
    live.drain();
}

}  // namespace

TEST_CASE("probes report open, data and close on both ends of IPv4, IPv6 and Unix streams") {
    LiveCapture live;
    if (!live.start()) return;
    for (const auto& [family, server_address] :
         std::map<int, std::string>{{AF_INET, "127.0.0.1 8080"}, {AF_INET6, "::1 8080"}, {AF_UNIX, " 0"}}) {
        live.sockets.clear();
        const int64_t before_ns = system_clock().now_ns();
        const uint32_t pid = live.run([family = family] {
            const LoopbackConnection connection(family);
            connection.transfer("ping");
            ::close(connection.client);
            ::close(connection.server);
        });
        const std::array kinds = {Kind::open, Kind::open, Kind::data, Kind::data, Kind::close, Kind::close};
        REQUIRE(live.sockets.size() == kinds.size());
        for (size_t i = 0; i < kinds.size(); ++i) {
            const RecordedSocketEvent& event = live.sockets[i];
            const bool client = i % 2 == 0;
            CHECK(event.kind == kinds[i]);
            CHECK(event.role == (client ? Role::client : Role::server));
            CHECK(event.socket_id == live.sockets[i % 2].socket_id);
            CHECK(event.transport == Transport::stream);
            CHECK(event.local.family == family);
            CHECK(endpoint_text(client ? event.remote : event.local) == server_address);
            CHECK(table::pid_of(event.upid) == pid);
            CHECK(event.time_ns > before_ns - 2'000'000);
            CHECK(event.time_ns < system_clock().now_ns() + 2'000'000);
        }
        CHECK(live.sockets[0].socket_id != live.sockets[1].socket_id);
        CHECK(live.sockets[0].local == live.sockets[1].remote);
        CHECK(live.stream(true) == "ping");
        CHECK(live.stream(false) == "ping");
    }
}

TEST_CASE("probes trace a connection that is older than they are, with its addresses") {
    LiveCapture live;
    if (!live.permitted()) return;
    ForkedChild child([] {
        const LoopbackConnection connection;
        ::raise(SIGSTOP);
        connection.transfer("late");
    });
    child.wait_until_stopped();
    if (!live.start()) return;
    child.resume();
    REQUIRE(child.wait() == 0);
    live.drain();
    REQUIRE(live.stream(true) == "late");
    CHECK(live.sockets[0].role == Role::unknown);
    CHECK(endpoint_text(live.sockets[0].remote) == "127.0.0.1 8080");
}

TEST_CASE("probes skip MSG_PEEK and do not copy the buffer of MSG_TRUNC") {
    LiveCapture live;
    if (!live.start()) return;
    live.run([] {
        const LoopbackConnection connection;
        std::string buffer(6, '#');
        iovec part{buffer.data(), 6};
        msghdr message{.msg_iov = &part, .msg_iovlen = 1};
        child_check(::write(connection.client, "abcdef", 6) == 6);
        child_check(::recv(connection.server, buffer.data(), 6, MSG_PEEK) == 6);
        child_check(::recvmsg(connection.server, &message, MSG_PEEK) == 6);
        child_check(::read(connection.server, buffer.data(), 1) == 1);
        child_check(::recv(connection.server, buffer.data(), 2, MSG_TRUNC) == 2);
        child_check(::recvmsg(connection.server, &message, 0) == 3);
    });
    CHECK(live.stream(false) == "a??def");
}

TEST_CASE("probes copy each of 1024 parts of a vector and nothing between or after them") {
    LiveCapture live;
    if (!live.start()) return;
    std::string memory = numbered_bytes(size_t{1024} * 8);
    std::vector<iovec> parts;
    std::string expected;
    for (size_t i = 0; i < 1024; ++i) {
        parts.push_back({&memory[i * 8], i % 5});
        expected += memory.substr(i * 8, i % 5);
    }
    live.run([&] {
        const LoopbackConnection connection;
        child_check(::writev(connection.client, parts.data(), 1024) == std::ssize(expected));
        std::string buffer(8000, '#');
        const std::array<iovec, 3> halves = {{{&buffer[0], 100}, {&buffer[200], 5000}, {&buffer[6000], 100}}};
        child_check(::readv(connection.server, halves.data(), 3) == std::ssize(expected));
    });
    CHECK(live.stream(true) == expected);
    CHECK(live.stream(false) == expected);
}

TEST_CASE("probes copy 1 MiB of a call and report the size of the rest") {
    LiveCapture live;
    live.config.ring_bytes = 16U << 20;
    if (!live.start()) return;
    const std::string bytes = numbered_bytes(1'100'000);
    live.run([&] {
        const LoopbackConnection connection;
        connection.transfer(bytes.substr(0, 40'000));
        connection.transfer(bytes);
    });
    const std::string expected =
        bytes.substr(0, 40'000) + bytes.substr(0, 1 << 20) + std::string(bytes.size() - (1 << 20), '?');
    CHECK((live.stream(true) == expected));
    CHECK((live.stream(false) == expected));
}

TEST_CASE("probes copy 128 KiB of a call while the ring buffer is a quarter full") {
    LiveCapture live;
    live.config.ring_bytes = 1U << 20;
    if (!live.start()) return;
    const std::string bytes = numbered_bytes(300'000);
    ForkedChild child([&] { LoopbackConnection().transfer(bytes); });
    REQUIRE(child.wait() == 0);
    live.drain();
    CHECK((live.stream(true) == bytes));
    CHECK((live.stream(false) == bytes.substr(0, 131'072) + std::string(300'000 - 131'072, '?')));
    CHECK(live.probes->truncated_calls() == 1);
}

TEST_CASE("probes count the bytes of sendfile and splice") {
    LiveCapture live;
    if (!live.start()) return;
    live.run([] {
        const LoopbackConnection connection;
        const int file = ::memfd_create("body", 0);
        std::array<int, 2> pipe{};
        child_check(::pwrite(file, "12345", 5, 0) == 5 && ::pipe(pipe.data()) == 0);
        connection.transfer("head");
        child_check(::sendfile(connection.client, file, nullptr, 5) == 5);
        child_check(::splice(connection.server, nullptr, pipe[1], nullptr, 5, 0) == 5);
        child_check(::splice(pipe[0], nullptr, connection.client, nullptr, 2, 0) == 2);
        connection.receive(2);
        connection.transfer("tail");
    });
    CHECK(live.stream(true) == "head" + std::string(7, '?') + "tail");
    CHECK(live.stream(false) == "head?????12tail");
}

TEST_CASE("a socket keeps its ID across dup and fork, and closes with its last descriptor") {
    LiveCapture live;
    if (!live.start()) return;
    live.run([] {
        const LoopbackConnection connection;
        const int copy = ::dup(connection.client);
        child_check(::write(connection.client, "a", 1) == 1 && ::close(connection.client) == 0);
        if (::fork() == 0) ::_exit(::write(copy, "b", 1) == 1 && ::close(copy) == 0 ? 0 : 1);
        child_check(::wait(nullptr) > 0 && ::write(copy, "c", 1) == 1 && ::close(copy) == 0);
    });
    const auto sent = live.transfers(true);
    REQUIRE(live.stream(true) == "abc");
    CHECK(sent[0].socket_id == sent[1].socket_id);
    CHECK(sent[0].socket_id == sent[2].socket_id);
    CHECK(sent[0].upid != sent[1].upid);
    REQUIRE(live.events_of(Kind::close).size() == 1);
    CHECK(live.sockets.back().kind == Kind::close);
    CHECK(live.sockets.back().socket_id == sent[0].socket_id);

    live.probes->maintain();  // the exit has closed the server's end
    live.probes->maintain();
    live.drain();
    REQUIRE(live.events_of(Kind::close).size() == 2);
    CHECK(live.sockets.back().role == Role::server);
}

TEST_CASE("a reused descriptor gets a new socket ID") {
    LiveCapture live;
    if (!live.start()) return;
    live.run([] {
        for (int i = 0; i < 50; ++i) {
            const LoopbackConnection connection(AF_UNIX);
            connection.transfer("x");
            ::close(connection.client);
            ::close(connection.server);
        }
    });
    std::set<uint64_t> ids;
    for (const RecordedSocketEvent& event : live.events_of(Kind::data))
        ids.insert(event.socket_id);
    CHECK(ids.size() == 100);
    CHECK(live.events_of(Kind::close).size() == 100);
}

TEST_CASE("each datagram is one event with its peer, also from sendmmsg and recvmmsg") {
    LiveCapture live;
    if (!live.start()) return;
    for (const int family : {AF_INET, AF_INET6}) {
        live.sockets.clear();
        live.run([&] {
            LoopbackAddress address(family);
            const int server = bound_socket(family, SOCK_DGRAM);
            const int client = ::socket(family, SOCK_DGRAM, 0);
            std::string text = "one#two#three";
            std::array<iovec, 3> parts = {{{&text[0], 3}, {&text[4], 3}, {&text[8], 5}}};
            std::array<mmsghdr, 2> messages = {{{{&address.storage, address.size, &parts[0], 1}, 0},
                                                {{&address.storage, address.size, &parts[1], 2}, 0}}};
            child_check(::sendmmsg(client, messages.data(), 2, 0) == 2);
            child_check(::sendto(client, "truncated", 9, 0, address.get(), address.size) == 9);
            text.replace(0, text.size(), text.size(), '#');
            child_check(::recvmmsg(server, messages.data(), 2, 0, nullptr) == 2);
            address.storage = {};
            auto* peer = reinterpret_cast<sockaddr*>(&address.storage);
            child_check(::recvfrom(server, text.data(), 5, MSG_TRUNC, peer, &address.size) == 9);
        });
        const auto sent = live.transfers(true);
        const auto received = live.transfers(false);
        REQUIRE(sent.size() == 3);
        REQUIRE(received.size() == 3);
        CHECK(live.stream(true) == "onetwothreetruncated");
        CHECK(live.stream(false) == "onetwothreetrunc" + std::string(4, '?'));
        for (size_t i = 0; i < 3; ++i) {
            CHECK(sent[i].transport == Transport::datagram);
            CHECK(endpoint_text(sent[i].remote) == (family == AF_INET ? "127.0.0.1 8080" : "::1 8080"));
            CHECK(received[i].local == sent[i].remote);
            CHECK(received[i].remote.address == sent[i].remote.address);
            CHECK(received[i].remote.port == sent[i].local.port);
        }
    }
}

TEST_CASE("an IPv4 client of a dual-stack server has an IPv4 address") {
    LiveCapture live;
    if (!live.start()) return;
    live.run([] {
        const sockaddr_in6 any{.sin6_family = AF_INET6, .sin6_port = htons(LoopbackAddress::PORT)};
        const int listener = ::socket(AF_INET6, SOCK_STREAM, 0);
        child_check(::bind(listener, reinterpret_cast<const sockaddr*>(&any), sizeof(any)) == 0);
        child_check(::listen(listener, 1) == 0);
        connect_without_blocking();
        child_check(::accept4(listener, nullptr, nullptr, 0) >= 0);
    });
    const auto opened = live.events_of(Kind::open);
    REQUIRE(opened.size() == 2);
    CHECK(endpoint_text(opened[1].local) == "127.0.0.1 8080");
    CHECK(opened[1].remote == opened[0].local);
}

TEST_CASE("each failed connect is reported once, with its error and without open or close") {
    LiveCapture live;
    if (!live.start()) return;
    const uint32_t pid = live.run([] {
        const auto connect_and_fail = [](int family) {
            const LoopbackAddress address(family);
            const int fd = ::socket(family, SOCK_STREAM, 0);
            child_check(::connect(fd, address.get(), address.size) == -1 && ::close(fd) == 0);
        };
        connect_and_fail(AF_INET);
        pollfd refused{.fd = connect_without_blocking(), .events = POLLOUT};
        child_check(::poll(&refused, 1, 10'000) == 1 && ::close(refused.fd) == 0);

        const int listener = bound_socket(AF_INET, SOCK_STREAM);
        drop_incoming_packets(listener);
        child_check(::listen(listener, 1) == 0 && ::close(connect_without_blocking()) == 0);

        ifreq down{};
        std::memcpy(down.ifr_name, "lo", 3);
        connect_and_fail(AF_UNIX);
        child_check(::ioctl(listener, SIOCSIFFLAGS, &down) == 0);
        connect_and_fail(AF_INET6);
    });
    std::vector<std::string> failures;
    for (const RecordedSocketEvent& event : live.sockets) {
        CHECK(event.kind == Kind::connect_failed);
        CHECK(table::pid_of(event.upid) == pid);
        failures.push_back(endpoint_text(event.remote));
    }
    REQUIRE(failures ==
            std::vector<std::string>{"127.0.0.1 8080", "127.0.0.1 8080", "127.0.0.1 8080", " 0", "::1 8080"});
    CHECK(live.sockets[0].error == ECONNREFUSED);
    CHECK(live.sockets[1].error == ECONNREFUSED);
    CHECK(live.sockets[2].error == ECANCELED);
    CHECK(live.sockets[3].error == ECONNREFUSED);
    CHECK((live.sockets[4].error == ENETUNREACH || live.sockets[4].error == EADDRNOTAVAIL));
}

TEST_CASE("a handshake that completes in an interrupt is no failure, although the connection carries no data") {
    LiveCapture live;
    if (!live.start()) return;
    constexpr int CONNECTIONS = 400;
    live.run([] {
        const int listener = bound_socket(AF_INET, SOCK_STREAM);
        drop_incoming_packets(listener);
        child_check(::listen(listener, CONNECTIONS) == 0);
        std::vector<int> clients;
        for (int i = 0; i < CONNECTIONS; ++i) {
            clients.push_back(connect_without_blocking());
            ::poll(nullptr, 0, 2);
        }
        accept_incoming_packets(listener);  // a timer retransmits each SYN
        for (const int fd : clients) {
            pollfd connected{.fd = fd, .events = POLLOUT};
            child_check(::poll(&connected, 1, 30'000) == 1 && connected.revents == POLLOUT && ::close(fd) == 0);
        }
    });
    CHECK(live.events_of(Kind::connect_failed).empty());
    CHECK(live.events_of(Kind::open).size() == CONNECTIONS);
    CHECK(live.events_of(Kind::close).size() == CONNECTIONS);
}

TEST_CASE("retransmits are reported for sockets in the scope only") {
    LiveCapture live;
    if (!live.start()) return;
    const auto retransmit = [] {
        const LoopbackConnection connection;
        lose_write(connection);
        child_check(final_retransmits(connection) > 0);
        ::raise(SIGSTOP);
    };
    ForkedChild outside([&] {
        child_check(enter_new_network());
        retransmit();
    });
    collect_until_stopped(live, outside);
    CHECK(live.sockets.empty());
    ForkedChild inside(retransmit);
    collect_until_stopped(live, inside);
    const auto retransmits = live.events_of(Kind::retransmit);
    REQUIRE(!retransmits.empty());
    CHECK(retransmits[0].socket_id == live.transfers(true).at(0).socket_id);
    CHECK(retransmits[0].upid == table::Uint128{});
    CHECK(endpoint_text(retransmits[0].remote) == "127.0.0.1 8080");
}

TEST_CASE("retransmitted segments add up to the kernel's count, without those before the capture") {
    LiveCapture live;
    if (!live.permitted()) return;
    void* shared = ::mmap(nullptr, sizeof(uint64_t), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    REQUIRE(shared != MAP_FAILED);
    auto* expected = static_cast<uint64_t*>(shared);
    ForkedChild child([&] {
        const LoopbackConnection older;
        lose_write(older);
        const uint32_t before_capture = final_retransmits(older);
        ::raise(SIGSTOP);
        lose_write(older);

        // The acknowledgement of the second write reveals the loss, and one call retransmits several segments.
        ifreq ethernet_mtu{};
        std::memcpy(ethernet_mtu.ifr_name, "lo", 3);
        ethernet_mtu.ifr_mtu = 1500;
        child_check(::ioctl(older.client, SIOCSIFMTU, &ethernet_mtu) == 0);
        const LoopbackConnection bulk;
        const std::string bytes(10'000, 'x');
        for (int i = 0; i < 20; ++i)
            bulk.transfer(bytes);
        lose_write(bulk, bytes);
        child_check(::write(bulk.client, bytes.data(), bytes.size()) == std::ssize(bytes));
        bulk.receive(2 * bytes.size());

        // Each retransmit follows a timer interrupt, in which the kernel can skip the hook.
        const std::vector<LoopbackConnection> many(200);
        for (const LoopbackConnection& connection : many) {
            lose_write(connection);
            ::poll(nullptr, 0, 2);
        }
        *expected = final_retransmits(older) - before_capture + final_retransmits(bulk);
        for (const LoopbackConnection& connection : many)
            *expected += final_retransmits(connection);
        ::raise(SIGSTOP);
    });
    child.wait_until_stopped();
    if (!live.start()) return;
    child.resume();
    collect_until_stopped(live, child);
    uint64_t reported = 0;
    for (const RecordedSocketEvent& event : live.events_of(Kind::retransmit))
        reported += event.retransmitted_segments;
    CHECK(*expected > 200);
    CHECK(reported == *expected);
    ::munmap(shared, sizeof(uint64_t));
}

TEST_CASE("an ignored socket reports its sizes in batches and no bytes") {
    LiveCapture live;
    if (!live.start()) return;
    ForkedChild child([] {
        const LoopbackConnection connection;
        for (const char* text : {"seen", "ab", "cde"}) {
            connection.transfer(text);
            connection.transfer(text);
            if (text[0] != 'c') ::raise(SIGSTOP);
        }
        ::close(connection.client);
    });
    child.wait_until_stopped();
    live.drain();
    live.probes->ignore_data(live.transfers(true).at(0).socket_id);
    child.resume();
    child.wait_until_stopped();
    live.probes->maintain();
    child.resume();
    REQUIRE(child.wait() == 0);
    live.drain();
    CHECK(live.stream(true) == "seenseen" + std::string(10, '?'));
    CHECK(live.transfers(true).size() == 4);
    CHECK(live.stream(false) == "seenseenababcdecde");
    CHECK(live.sockets.back().kind == Kind::close);
}

TEST_CASE("a full ring buffer truncates large calls, then counts drops and leaves a gap in the offsets") {
    LiveCapture live;
    live.config.ring_bytes = 64U << 10;
    if (!live.start()) return;
    constexpr size_t CALLS = 100;
    constexpr size_t CALL_BYTES = 8000;
    ForkedChild child([&] {
        const LoopbackConnection connection;
        for (size_t i = 0; i < CALLS; ++i)
            connection.transfer(std::string(CALL_BYTES, 'x'));
        ::raise(SIGSTOP);
        connection.transfer("after");
    });
    child.wait_until_stopped();
    live.drain();
    CHECK(live.probes->truncated_calls() > 0);
    CHECK(live.transfers(true).back().missing_bytes == CALL_BYTES - 4096);
    CHECK(live.probes->dropped_events() >= 2 * CALLS - live.events_of(Kind::data).size());
    child.resume();
    REQUIRE(child.wait() == 0);
    live.drain();
    CHECK(live.transfers(true).size() < CALLS);
    CHECK(live.transfers(true).back().payload == "after");
    CHECK(live.transfers(true).back().offset == CALLS * CALL_BYTES);
}

TEST_CASE("poll returns a bounded batch, and does not wait while a large one is pending") {
    LiveCapture live;
    live.config.ring_bytes = 8U << 20;
    if (!live.start()) return;
    ForkedChild child([] {
        const LoopbackConnection connection(AF_UNIX);
        for (size_t i = 0; i < Probes::POLL_EVENTS_MAX / 2; ++i)
            connection.transfer("x");
    });
    REQUIRE(child.wait() == 0);
    const int64_t start_ms = system_clock().monotonic_ms();
    CHECK(live.probes->poll(30'000, live) == Probes::POLL_EVENTS_MAX);
    CHECK(live.probes->poll(30'000, live) == 4);  // as many as there are open, seen and exit events
    CHECK(system_clock().monotonic_ms() - start_ms < 20'000);
    CHECK(live.probes->dropped_events() == 0);
}
