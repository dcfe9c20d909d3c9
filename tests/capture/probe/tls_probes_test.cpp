#include "base/file.h"
#include "capture/probe/uretprobe_safety.h"
#include "live_capture.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <openssl/ssl.h>
#include <sys/prctl.h>
#include <sys/stat.h>

using namespace belfry;
using namespace belfry::capture;
using namespace belfry::tests;

namespace {

bool start_with_tls(LiveCapture& live, const std::string& process_name) {
    live.config.tls_processes = {process_name};
    if (!live.start()) return false;
    const FacilityStatus status = live.facility("tls");
    const bool denied = status.reason.starts_with("uprobes need") || status.reason.starts_with("on this kernel") ||
                        inode_of_path("/sys/bus/event_source/devices/uprobe") == 0;
    if (denied) MESSAGE("skipped: " << status.reason);
    REQUIRE_MESSAGE((denied || status.active), status.reason);
    return !denied;
}

/// The child has stopped itself; attaches to it, lets it finish and collects the events.
void attach_and_finish(LiveCapture& live, ForkedChild& child) {
    child.wait_until_stopped();
    live.probes->maintain();
    child.resume();
    REQUIRE(child.wait() == 0);
    live.drain();
}

/// An anonymous cipher, which needs no certificate.
SSL* anonymous_session(int fd) {
    SSL_CTX* context = SSL_CTX_new(TLS_method());
    SSL_CTX_set_max_proto_version(context, TLS1_2_VERSION);
    child_check(SSL_CTX_set_cipher_list(context, "aNULL:@SECLEVEL=0") == 1);
    SSL* ssl = SSL_new(context);
    child_check(::fcntl(fd, F_SETFL, O_NONBLOCK) == 0 && SSL_set_fd(ssl, fd) == 1);
    return ssl;
}

/// Uses the OpenSSL that is statically linked into the test program.
void exchange_over_tls(const char* process_name) {
    ::prctl(PR_SET_NAME, process_name);
    ::raise(SIGSTOP);
    const LoopbackConnection connection(AF_UNIX);
    SSL* client = anonymous_session(connection.client);
    SSL* server = anonymous_session(connection.server);
    for (int round = 0; round < 4; ++round) {
        SSL_connect(client);
        SSL_accept(server);
    }
    std::array<char, 100> buffer{};
    size_t count = 0;
    child_check(SSL_write(client, "request,", 8) == 8);
    child_check(SSL_read(server, buffer.data(), 3) == 3);
    child_check(SSL_write_ex(server, "response", 8, &count) == 1);
    child_check(SSL_read(client, buffer.data(), 0) <= 0);
    child_check(SSL_read(server, buffer.data(), 100) == 5);  // buffered, so without a system call
    child_check(SSL_read_ex(client, buffer.data(), 100, &count) == 1 && count == 8);
    child_check(SSL_read(client, buffer.data(), 100) == -1);
}

/// asyncio uses the shared library through memory BIOs, so no OpenSSL call touches a socket.
constexpr const char* ASYNCIO_EXCHANGE = R"(
import asyncio, os, shutil, signal, ssl, sys
with open("/proc/self/maps") as maps:
    library = next(line.split()[-1] for line in maps if "/libssl" in line)
if not library.startswith(sys.argv[1]):  # uprobes belong on a private copy only
    shutil.copy(library, sys.argv[1])
    os.execve(sys.executable, sys.orig_argv, {"LD_LIBRARY_PATH": sys.argv[1]})
def context(protocol):
    result = ssl.SSLContext(protocol)
    result.check_hostname, result.verify_mode, result.maximum_version = False, ssl.CERT_NONE, ssl.TLSVersion.TLSv1_2
    result.set_ciphers("aNULL:@SECLEVEL=0")
    return result
async def serve(reader, writer):
    writer.write((await reader.readline()).upper())
    await reader.read()
async def call(text):
    reader, writer = await asyncio.open_connection("127.0.0.1", 8080, ssl=context(ssl.PROTOCOL_TLS_CLIENT))
    writer.write(text)
    await reader.readline()
async def main():
    await asyncio.start_server(serve, "127.0.0.1", 8080, ssl=context(ssl.PROTOCOL_TLS_SERVER))
    await asyncio.gather(*(call(b"call %d\n" % i) for i in range(5)))
    os._exit(0)
with open("/proc/self/comm", "w") as name:
    name.write("asyncio-app")
os.kill(os.getpid(), signal.SIGSTOP)
asyncio.run(main())
)";

/// A copy of the shell with a section renamed to one that only the Go linker writes.
void write_fake_go_program(const std::string& path) {
    std::string program = read_file(real_file_system(), "/bin/sh", 16U << 20).value();
    const size_t name = program.rfind(".note.gnu.build-id");
    REQUIRE(name != std::string::npos);
    program.replace(name, sizeof(".go.buildinfo"), ".go.buildinfo", sizeof(".go.buildinfo"));
    REQUIRE(write_file_atomically(real_file_system(), path, program).ok());
    REQUIRE(::chmod(path.c_str(), 0755) == 0);
}

}  // namespace

TEST_CASE("OpenSSL plaintext is a second layer on its socket, also for a process with a seccomp filter") {
    LiveCapture live;
    if (!start_with_tls(live, "a-long-name-of-a-tls-server")) return;
    ForkedChild child([] {
        std::array<sock_filter, 4> instructions = {{
            {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
            {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, 335},  // uretprobe
            {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
            {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_KILL_PROCESS},
        }};
        const sock_fprog filter{.len = instructions.size(), .filter = instructions.data()};
        child_check(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0);
        exchange_over_tls("a-long-name-of-a-tls-server");
    });
    attach_and_finish(live, child);
    CHECK(live.facility("tls").reason.empty());
    CHECK(live.stream(true, true) == "request,response");
    CHECK(live.stream(false, true) == "request,response");
    for (const RecordedSocketEvent& event : live.transfers(true, true))
        CHECK(event.role == (event.payload == "response" ? Role::server : Role::client));
    for (const RecordedSocketEvent& event : live.transfers(false, true))
        CHECK(event.role == (event.payload == "response" ? Role::client : Role::server));
    CHECK(live.stream(true).starts_with("\x16\x03"));
    CHECK(live.stream(true).find("request") == std::string::npos);
}

TEST_CASE("OpenSSL plaintext is captured from a new process, but not with another name or outside the scope") {
    LiveCapture live;
    if (!start_with_tls(live, "selected")) return;
    live.probes->maintain();
    CHECK(live.facility("tls").reason == "no process in the scope matches capture.tls_processes");
    ForkedChild first([] { exchange_over_tls("selected"); });
    attach_and_finish(live, first);
    live.sockets.clear();

    // All of these run the file that has the uprobes now, and no scan finds them.
    const auto run = [&](const char* name, bool is_in_scope) {
        ForkedChild child([&] {
            child_check(is_in_scope || enter_new_network());
            exchange_over_tls(name);
        });
        child.wait_until_stopped();
        child.resume();
        REQUIRE(child.wait() == 0);
        live.drain();
    };
    run("other", true);
    run("selected", false);
    CHECK(!live.stream(true).empty());
    CHECK(live.stream(true, true).empty());
    run("selected", true);
    CHECK(live.stream(true, true) == "request,response");
}

TEST_CASE("OpenSSL plaintext of concurrent connections with memory BIOs reaches the right sockets") {
    LiveCapture live;
    if (!start_with_tls(live, "asyncio-app")) return;
    const TempDir directory;
    const std::string& path = directory.path();
    const char* python = "/usr/bin/python3";  // another build can have an RPATH, which overrides LD_LIBRARY_PATH
    ForkedChild child([&] { ::execl(python, python, "-I", "-S", "-c", ASYNCIO_EXCHANGE, path.c_str(), nullptr); });
    attach_and_finish(live, child);
    std::map<uint16_t, std::string> by_client_port;
    for (const RecordedSocketEvent& event : live.sockets) {
        if (event.decrypted)
            by_client_port[(event.role == Role::client ? event.local : event.remote).port] += event.payload;
    }
    std::set<std::string> conversations;
    std::set<std::string> expected;
    for (const auto& [port, text] : by_client_port)
        conversations.insert(text);
    for (int i = 0; i < 5; ++i)
        expected.insert(fmt::format("call {0}\ncall {0}\nCALL {0}\nCALL {0}\n", i));
    CHECK(conversations == expected);
}

TEST_CASE("a Go program without a function table gets no probe, and the status says why") {
    const TempDir directory;
    const std::string path = directory.file("go-server");
    write_fake_go_program(path);
    LiveCapture live;
    if (!start_with_tls(live, "go-server")) return;
    ForkedChild child([&] { ::execl(path.c_str(), "sh", "-c", "kill -STOP $$", nullptr); });
    attach_and_finish(live, child);
    CHECK(live.facility("tls").reason.ends_with("it has no function table of Go 1.18 or later"));
    CHECK(!check_file_allows_uretprobes(path).ok());
    CHECK(check_process_allows_uretprobes(static_cast<uint32_t>(::getpid())).ok());
}
