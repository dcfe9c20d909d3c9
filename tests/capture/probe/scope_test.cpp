#include "capture/probe/scope.h"
#include "ingest/host/proc_file.h"

#include "base/number.h"
#include "live_capture.h"

#include <doctest/doctest.h>
#include <sys/prctl.h>
#include <sys/stat.h>

using namespace belfry;
using namespace belfry::capture;
using namespace belfry::tests;

namespace {

/// A cgroup that the test creates and removes.
class TestCgroup {
  public:
    explicit TestCgroup(const std::string& suffix) : path(fmt::format("/belfry-test-{}{}", ::getpid(), suffix)) {
        if (const auto scope = Scope::resolve({path})) directory = scope->cgroups()[0].directory;
        created = create();
    }
    TestCgroup(const TestCgroup&) = delete;
    TestCgroup& operator=(const TestCgroup&) = delete;
    ~TestCgroup() { remove(); }

    [[nodiscard]] bool create() const { return ::mkdir(directory.c_str(), 0755) == 0; }
    void remove() const { ::rmdir(directory.c_str()); }
    void join() const {
        const int fd = ::open((directory + "/cgroup.procs").c_str(), O_WRONLY | O_CLOEXEC);
        child_check(::write(fd, "0", 1) == 1);
    }
    void send_from_inside(LiveCapture& live, const std::string& text) const {
        live.run([&] {
            join();
            LoopbackConnection().transfer(text);
        });
    }

    std::string path;
    std::string directory;
    bool created = false;
};

bool has_cgroup(const TestCgroup& cgroup) {
    if (!cgroup.created) MESSAGE("skipped: cannot create a cgroup in a cgroup2 mount");
    return cgroup.created;
}

uint64_t start_ticks_in_procfs(uint32_t pid) {
    const std::string stat = ingest::host::read_small_file(fmt::format("/proc/{}/stat", pid));
    return parse_uint(split_nonempty(std::string_view(stat).substr(stat.rfind(')') + 1), ' ').at(19)).value();
}

}  // namespace

TEST_CASE("an empty scope contains nothing, and no scope contains Belfry itself") {
    CHECK(Scope().empty());
    CHECK(!Scope().contains(1));
    CHECK(Scope::resolve({})->pids().empty());
    CHECK(Scope::resolve({"host"})->contains(1));
    CHECK(!Scope::resolve({"host", "netns"})->contains(static_cast<uint32_t>(::getpid())));
}

TEST_CASE("a scope entry that is not a keyword or a plain cgroup path is rejected") {
    for (const char* entry : {"", "all", "system.slice", "/a/../b"}) {
        const auto scope = Scope::resolve({entry});
        REQUIRE(!scope.ok());
        CHECK(scope.error().code == Code::invalid);
        CHECK(scope.error().message.starts_with("capture.scope: "));
    }
}

TEST_CASE("the netns scope excludes other namespaces and Belfry's own process") {
    LiveCapture live;
    if (!live.start()) return;
    ForkedChild outside([] {
        child_check(enter_new_network());
        ::raise(SIGSTOP);
        LoopbackConnection().transfer("outside");
        ::execlp("true", "true", nullptr);
    });
    outside.wait_until_stopped();
    ForkedChild inside([] {
        ::raise(SIGSTOP);
        LoopbackConnection().transfer("inside");
    });
    inside.wait_until_stopped();
    CHECK(Scope::resolve({"netns"})->pids() == std::vector{inside.pid()});

    outside.resume();
    REQUIRE(outside.wait() == 0);
    const LoopbackConnection own;
    own.transfer("own");
    ::close(own.client);
    ::close(own.server);
    live.drain();
    CHECK(live.sockets.empty());
    CHECK(live.processes.empty());

    inside.resume();
    REQUIRE(inside.wait() == 0);
    live.drain();
    CHECK(live.stream(true) == "inside");
}

TEST_CASE("probes with an empty scope see nothing") {
    LiveCapture live;
    live.config.scope = {};
    if (!live.start()) return;
    live.run([] {
        LoopbackConnection().transfer("unseen");
        ::execlp("true", "true", nullptr);
    });
    live.probes->maintain();
    live.drain();
    CHECK(live.sockets.empty());
    CHECK(live.processes.empty());
    CHECK(live.facility("sockets").reason == "capture.scope is empty and matches no process");
}

TEST_CASE("a cgroup scope includes descendants, excludes siblings and follows a recreated cgroup") {
    LiveCapture live;
    const TestCgroup service("");
    const TestCgroup sibling("-other");
    const TestCgroup worker("/worker");
    live.config.scope = {service.directory + "/"};
    if (!has_cgroup(service) || !live.start()) return;
    for (const TestCgroup* cgroup : {&service, &sibling, &worker}) {
        ForkedChild child([&] {
            cgroup->join();
            ::raise(SIGSTOP);
        });
        child.wait_until_stopped();
        CHECK(Scope::resolve({service.path})->contains(child.pid()) == (cgroup != &sibling));
    }
    service.send_from_inside(live, "service,");
    sibling.send_from_inside(live, "sibling,");
    worker.send_from_inside(live, "worker,");
    CHECK(live.processes.back().cgroup_id == inode_of_path(worker.directory));

    worker.remove();
    service.remove();
    CHECK(live.facility("sockets").reason.ends_with("does not exist"));
    REQUIRE(service.create());
    live.probes->maintain();
    service.send_from_inside(live, "restarted");
    CHECK(live.stream(true) == "service,worker,restarted");
}

TEST_CASE("a process is identified before its first socket event, after exec and at its exit") {
    LiveCapture live;
    if (!live.start()) return;
    ForkedChild child([] {
        ::prctl(PR_SET_NAME, "short-lived");
        ::raise(SIGSTOP);
        LoopbackConnection().transfer("x");
        ::execlp("sh", "sh", "-c", "exit 3", nullptr);
    });
    child.wait_until_stopped();
    const table::Uint128 upid = table::make_upid(LiveCapture::ASID, child.pid(), start_ticks_in_procfs(child.pid()));
    child.resume();
    child.wait();
    live.drain();
    REQUIRE(live.processes.size() == 3);
    CHECK(live.processes[0].process_name == "short-lived");
    CHECK(live.processes[0].socket_events_before == 0);
    CHECK(live.processes[1].kind == ProcessEvent::Kind::seen);
    CHECK(live.processes[1].process_name == "sh");
    CHECK(live.processes[2].kind == ProcessEvent::Kind::exit);
    CHECK(live.processes[2].exit_code == 3);
    CHECK(live.processes[2].signal == 0);
    for (const RecordedProcessEvent& event : live.processes)
        CHECK(event.upid == upid);
    CHECK(live.sockets.at(0).upid == upid);
}

TEST_CASE("a process with several threads has one identity and one exit, with its signal") {
    LiveCapture live;
    if (!live.start()) return;
    ForkedChild child([] {
        ::execlp("python3", "python3", "-I", "-S", "-c", R"(
import os, socket, threading
a, b = socket.socketpair()
def work():
    a.send(b"x")
    threading.Event().wait()
for _ in range(4):
    threading.Thread(target=work).start()
b.recv(4, socket.MSG_WAITALL)
os.kill(os.getpid(), 9))",
                 nullptr);
    });
    child.wait();
    live.drain();
    std::erase_if(live.processes, [&](const auto& event) {
        return event.kind != ProcessEvent::Kind::exit || table::pid_of(event.upid) != child.pid();
    });
    REQUIRE(live.processes.size() == 1);
    CHECK(live.processes[0].signal == SIGKILL);
    REQUIRE(!live.transfers(true).empty());
    for (const RecordedSocketEvent& event : live.transfers(true))
        CHECK(event.upid == live.processes[0].upid);
}

TEST_CASE("in a PID namespace, probes exclude their own process and report that namespace's PIDs") {
    LiveCapture outer;
    if (!outer.start()) return;
    ForkedChild container([] {
        child_check(::unshare(CLONE_NEWPID) == 0);
        if (::fork() != 0) {
            int status = 0;
            child_check(::wait(&status) > 0 && status == 0);
            return;
        }
        LiveCapture live;
        child_check(::getpid() == 1 && live.start());
        LoopbackConnection(AF_UNIX).transfer("own");
        const uint32_t pid = live.run([] { LoopbackConnection().transfer("child"); });
        child_check(live.stream(true) == "child" && table::pid_of(live.sockets[0].upid) == pid);
    });
    CHECK(container.wait() == 0);
}
