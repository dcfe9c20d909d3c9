#include "http/proxy_watch.h"
#include "support/http_fixture.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <sys/stat.h>
#include <unistd.h>

#include <fstream>

using namespace belfry;
using namespace belfry::tests;

namespace {

/// Of this process, as ps shows it.
std::string own_name() {
    std::ifstream file("/proc/self/comm");
    std::string name;
    std::getline(file, name);
    return name;
}

void add_routes(HttpFixture& f) {
    const auto fine = [](const http::Request&) { return http::json_response("{}"); };
    f.router.add("GET", "/read", http::Access::read, fine);
    f.router.add("POST", "/ingest", http::Access::ingest, fine);
    f.authenticator.keys["k"] = {.role = http::Role::read};
}

/// A directory that looks like /proc with one program.
struct FakeProc {
    TempDir dir;
    explicit FakeProc(const std::string& name, uint32_t user) { add(7, name, user, 1); }
    void add(int pid, const std::string& name, uint32_t user, int parent) const {
        ::mkdir(dir.file(std::to_string(pid)).c_str(), 0700);
        write(fmt::format("{}/comm", pid), name + "\n");
        write(fmt::format("{}/status", pid),
              fmt::format("Name:\t{}\nPPid:\t{}\nUid:\t0\t{}\t0\t{}\nGid:\t0\t0\t0\t0\n", name, parent, user, user));
        write(fmt::format("{}/cgroup", pid), "0::/no/such/group\n");
    }
    void write(const std::string& file, const std::string& text) const { std::ofstream(dir.file(file)) << text; }
    void hold(uint64_t inode) const {
        ::mkdir(dir.file("7/fd").c_str(), 0700);
        REQUIRE(::symlink(fmt::format("socket:[{}]", inode).c_str(), dir.file("7/fd/3").c_str()) == 0);
    }
};

}  // namespace

TEST_CASE("what a proxy passes on without any sign of it needs a key") {
    HttpFixture f;
    add_routes(f);
    f.proxy_programs = {"some-proxy", own_name()};  // the clients here are this process
    f.start();
    CHECK(f.get("/read").status == 401);
    CHECK(f.post("/ingest", "x").status == 401);
    CHECK(f.get("/read", "Authorization: Bearer k\r\n").status == 200);
}

TEST_CASE("other programs of this machine need none while a proxy runs beside them") {
    HttpFixture f;
    add_routes(f);
    f.proxy_programs = {"some-proxy"};
    f.start();
    RawClient client = f.client();
    for (int i = 0; i < 3; i++)
        CHECK(client.ask("GET /read HTTP/1.1\r\nHost: localhost\r\n\r\n").status == 200);
}

TEST_CASE("a request by the name or address that others use was passed on") {
    HttpFixture f;
    f.config.hosts = {"tower.example"};
    add_routes(f);
    f.start();
    const auto status = [&](const std::string& host) {
        return f.client().ask("GET /read HTTP/1.1\r\nHost: " + host + "\r\n\r\n").status;
    };
    for (const char* host : {"localhost", "LOCALHOST.:1", "127.0.0.1:2353", "127.9.9.9", "[::1]:2353", "0.0.0.0:2353"})
        CHECK(status(host) == 200);
    for (const char* host : {"tower.example", "192.168.1.5", "[fe80::1]:2353"})
        CHECK(status(host) == 401);
    CHECK(f.client().ask("GET /read HTTP/1.0\r\n\r\n").status == 200);
}

TEST_CASE("at an address for proxies nobody is of this machine") {
    HttpFixture f;
    add_routes(f);
    f.start();
    const auto entrance = f.server().open({"proxy", {"127.0.0.1", 0}, "", true});
    REQUIRE(entrance.ok());
    RawClient client((*entrance)->address.port);
    CHECK(client.ask("GET /read HTTP/1.1\r\nHost: localhost\r\n\r\n").status == 401);
    CHECK(client.ask("GET /read HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer k\r\n\r\n").status == 200);
    CHECK(f.get("/read").status == 200);
}

TEST_CASE("a proxy is known by its name, its user and the sockets it holds") {
    ManualClock clock(0);
    const FakeProc proc("nginx", 33);
    const http::ProxyWatch watch({"nginx", "a-name-longer-than-fifteen"}, clock, proc.dir.path());
    const auto running = watch.running();
    REQUIRE(running.size() == 1);
    CHECK(running[0].pid == 7);
    CHECK(running[0].user == 33);
    CHECK(running[0].cgroup == 0);
    CHECK_FALSE(watch.owns(running[0], {.user = 33, .inode = 5}));  // gone: it has no files
    proc.hold(5);
    CHECK(watch.owns(running[0], {.user = 33, .inode = 5}));
    CHECK_FALSE(watch.owns(running[0], {.user = 33, .inode = 6}));
    CHECK_FALSE(watch.owns(running[0], {.user = 1000, .inode = 5}));
    http::ProxyWatch::Proxy grouped = running[0];
    grouped.cgroup = 12;
    CHECK(watch.owns(grouped, {.user = 33, .inode = 5, .cgroup = 12}));
    CHECK_FALSE(watch.owns(grouped, {.user = 33, .inode = 5, .cgroup = 13}));
    const FakeProc other("a-name-longer-t", 1);
    CHECK(http::ProxyWatch({"a-name-longer-than-fifteen"}, clock, other.dir.path()).running().size() == 1);
    CHECK(http::ProxyWatch({}, clock, proc.dir.path()).running().empty());
}

TEST_CASE("root's programs are not taken for a proxy whose master runs as root") {
    ManualClock clock(0);
    const FakeProc proc("nginx", 0);
    const http::ProxyWatch watch({"nginx"}, clock, proc.dir.path());
    CHECK(watch.running().size() == 1);
    proc.add(8, "nginx", 33, 7);
    REQUIRE(watch.running().size() == 1);
    CHECK(watch.running()[0].user == 33);
    proc.add(9, "nginx", 0, 1);  // another one, which has no workers
    CHECK(watch.running().size() == 2);
}

TEST_CASE("a proxy that starts while full scans are rate limited is detected") {
    ManualClock clock(1);
    const FakeProc proc("bash", 0);
    for (int pid = 100; pid < 200; ++pid)
        proc.add(pid, "bash", 0, 1);
    http::ProxyWatch watch({"socat"}, clock, proc.dir.path());
    const auto is_proxy = [&] {
        clock.advance_ms(1);
        http::LocalPeer closed({"127.0.0.1", 1}, {"127.0.0.1", 2});  // counts as a proxy's if any is running
        return watch.is_proxy(closed);
    };
    REQUIRE_FALSE(is_proxy());
    for (int pid = 200; pid < 210; ++pid) {  // a scan costs more than the 50 microseconds that each call earns
        proc.add(pid, "socat", 0, 1);
        CHECK(is_proxy());
        REQUIRE(::unlink(proc.dir.file(fmt::format("{}/comm", pid)).c_str()) == 0);
        CHECK_FALSE(is_proxy());
    }
}

TEST_CASE("scans for proxies skip known kernel threads, but not a user process or a reused PID") {
    for (const bool is_kernel_thread : {false, true}) {
        ManualClock clock(1);
        const FakeProc proc("worker", 0);
        proc.write("7/stat", is_kernel_thread ? "7 (worker) S 2 0 0 0 -1 2129984 0"
                                              : "7 ()       2129984 ) S 1 7 7 0 -1 4194560 0");
        http::ProxyWatch watch({"socat"}, clock, proc.dir.path());
        const auto is_proxy = [&] {
            clock.advance_ms(1'000);
            http::LocalPeer closed({"127.0.0.1", 1}, {"127.0.0.1", 2});
            return watch.is_proxy(closed);
        };
        REQUIRE_FALSE(is_proxy());
        proc.write("7/comm", "socat\n");
        CHECK(is_proxy() == !is_kernel_thread);
        REQUIRE(::rename(proc.dir.file("7").c_str(), proc.dir.file("exited").c_str()) == 0);
        proc.add(7, "socat", 0, 1);
        CHECK(is_proxy());
    }
}
