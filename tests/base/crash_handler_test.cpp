#include "base/crash_handler.h"

#include "base/build_info.h"
#include "base/file.h"
#include "base/json.h"
#include "base/log_tail.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <fcntl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>

using namespace belfry;

namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool HAS_NO_HANDLER = true;
#else
constexpr bool HAS_NO_HANDLER = false;
#endif

struct Crash {
    int signal = 0;
    std::string output;
    std::string report;
    std::string log;

    [[nodiscard]] bool says(std::string_view text) const { return report.find(text) != std::string::npos; }
};

Crash crash_in_child(void (*fail)()) {
    const tests::TempDir directory;
    const pid_t child = ::fork();
    REQUIRE(child >= 0);
    if (child == 0) {
        const rlimit no_core{0, 0};
        ::setrlimit(RLIMIT_CORE, &no_core);
        ::dup2(::open(directory.file("output").c_str(), O_WRONLY | O_CREAT, 0600), STDERR_FILENO);
        install_crash_handler();
        set_crash_file_stem(directory.file("crash"));
        append_to_log_tail({.message = "before the crash"});
        fail();
        ::_exit(0);
    }
    int status = 0;
    REQUIRE(::waitpid(child, &status, 0) == child);
    const auto content = [&](const char* name) {
        const auto text = read_file(real_file_system(), directory.file(name), 1 << 20);
        return text.ok() ? *text : "";
    };
    return {WIFSIGNALED(status) ? WTERMSIG(status) : 0, content("output"), content("crash.txt"), content("crash.log")};
}

volatile bool keeps_recursing = true;
int* volatile null_number = nullptr;
void (*volatile null_function)() = nullptr;

void recurse() {
    volatile char frame[512] = {};
    if (keeps_recursing) recurse();
    frame[0] = frame[1];
}

void write_to_null() {
    *null_number = 1;
}

}  // namespace

TEST_CASE("each fatal signal is reported and then ends the process" * doctest::skip(HAS_NO_HANDLER)) {
    static int raised = 0;
    for (const int number : {SIGSEGV, SIGBUS, SIGILL, SIGTRAP, SIGFPE, SIGABRT}) {
        raised = number;
        const Crash crash = crash_in_child([] { ::raise(raised); });
        CHECK(crash.signal == number);
        CHECK(crash.report.starts_with(CRASH_SIGNAL_PREFIX));
        CHECK(crash.output.starts_with(crash.report));
        CHECK(crash.says("build ID: " + build_id() + "\n"));
        CHECK(crash.says("addr2line -Cfipe belfry.debug 0x"));
        CHECK(crash.log.find("before the crash") != std::string::npos);
    }
}

TEST_CASE("a fault's backtrace starts at the faulting instruction" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child(write_to_null);
    CHECK(crash.signal == SIGSEGV);
    CHECK(crash.says("fault address: 0x0\n"));
    CHECK(crash.says("#0 belfry+0x"));
    CHECK(crash.says("#2 belfry+0x"));
}

TEST_CASE("a trap, as of a failed bounds check, is reported" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] { __builtin_trap(); });
    CHECK(crash.signal == (build_architecture() == "arm64" ? SIGTRAP : SIGILL));
    CHECK(crash.says("#1 belfry+0x"));
}

TEST_CASE("a call through a null pointer has the backtrace of its caller" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] { null_function(); });
    CHECK(crash.says("#0 0x0\n  #1 belfry+0x"));
    CHECK(crash.says("#2 belfry+0x"));
}

TEST_CASE("a corrupt return address does not prevent the report" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] {
        static_cast<volatile uintptr_t*>(__builtin_frame_address(0))[1] = 0x10;
        std::abort();
    });
    CHECK(crash.signal == SIGABRT);
    INFO(crash.report);
    CHECK(crash.says(" belfry+0x"));  // the frames up to the corrupt one
    CHECK(crash.says("addr2line -Cfipe belfry.debug 0x"));
}

TEST_CASE("a stack overflow is reported on any thread" * doctest::skip(HAS_NO_HANDLER)) {
    const auto on_new_thread = [] {
        sigset_t all;
        sigfillset(&all);
        ::pthread_sigmask(SIG_BLOCK, &all, nullptr);
        std::thread(recurse).join();
    };
    for (const Crash& crash : {crash_in_child(recurse), crash_in_child(on_new_thread)}) {
        CHECK(crash.signal == SIGSEGV);
        CHECK(crash.says("#63 belfry+0x"));
        CHECK(crash.says("further frames omitted"));
    }
}

TEST_CASE("threads that crash together write one report" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] {
        for (int i = 0; i < 4; ++i)
            std::thread(write_to_null).detach();
        write_to_null();
    });
    CHECK(crash.signal == SIGSEGV);
    CHECK(crash.says("addr2line"));
    CHECK(crash.output.rfind(CRASH_SIGNAL_PREFIX) == 0);
}

TEST_CASE("a report names the failed invariant" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] { INVARIANT(null_number != nullptr, "it was assigned"); });
    CHECK(crash.signal == SIGABRT);
    CHECK(crash.says("null_number != nullptr is false: it was assigned"));
}

TEST_CASE("a report names an uncaught exception without its message" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] { std::thread([] { throw std::out_of_range("a label value"); }).join(); });
    CHECK(crash.signal == SIGABRT);
    CHECK(crash.says("reason: uncaught exception std::out_of_range\n"));
    CHECK(!crash.says("a label value"));
}

TEST_CASE("with a JSON log, the report is one line" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] {
        set_crash_output_json(true);
        set_crash_reason(R"("quoted" \ text)");
        std::abort();
    });
    const auto line = JsonView::parse(crash.output.substr(0, crash.output.find('\n')));
    REQUIRE(line.ok());
    CHECK(line->string_or("report", "") == crash.report);
}

TEST_CASE("the crash of a forked child is not reported as its parent's" * doctest::skip(HAS_NO_HANDLER)) {
    const Crash crash = crash_in_child([] {
        if (::fork() == 0) write_to_null();
        ::wait(nullptr);
    });
    CHECK(crash.signal == 0);
    CHECK(crash.report.empty());
}

TEST_CASE("the log tail keeps the newest lines") {
    for (int i = 0; i < 200; ++i)
        append_to_log_tail({.message = fmt::format("line {};", i), .fields = {{"error", std::string(5'000, 'x')}}});
    const std::string tail = log_tail();
    CHECK(tail.size() == 128 << 10);
    CHECK(tail.find("line 0;") == std::string::npos);
    CHECK(tail.find("line 150;") < tail.find("line 199;"));
    CHECK(tail.ends_with("x ...\"}}\n"));
}

TEST_CASE("a version is described with its commit if that is known") {
    CHECK(describe_version("0.2.0", "0123456789abcdef0123") == "0.2.0 (0123456789ab)");
    CHECK(describe_version("0.2.0", "unknown") == "0.2.0");
    CHECK(describe_version("0.1.0", "") == "0.1.0");
}
