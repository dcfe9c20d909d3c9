#include "base/crash_handler.h"

#include "base/build_info.h"
#include "base/clock.h"
#include "base/log_tail.h"
#include "base/scope_exit.h"
#include "base/version.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#include <bit>
#include <charconv>
#include <chrono>
#include <climits>
#include <csetjmp>
#include <csignal>
#include <span>

// Code that runs in the handler must not allocate, lock or use stdio. The unwinder is the exception: before glibc 2.35 it takes the
// loader's lock, and it faults on a corrupt stack. A timeout covers the first case, and a nested handler the second.

namespace belfry {
namespace {

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
constexpr bool IS_SANITIZED = true;
#else
constexpr bool IS_SANITIZED = false;
#endif

struct FatalSignal {
    int number;
    std::string_view name;
};
constexpr FatalSignal FATAL_SIGNALS[] = {{SIGSEGV, "SIGSEGV"}, {SIGBUS, "SIGBUS"}, {SIGILL, "SIGILL"},
                                         {SIGTRAP, "SIGTRAP"}, {SIGFPE, "SIGFPE"}, {SIGABRT, "SIGABRT"}};
constexpr size_t CRASH_FRAMES_MAX = 64;
constexpr size_t SIGNAL_STACK_BYTES = 128 << 10;  // not resident until a crash
constexpr unsigned REPORT_TIMEOUT_S = 10;         // for a stalled disk or a full pipe

/// Text in a fixed buffer that always ends in a null byte. Drops what does not fit.
template <size_t CAPACITY>
class FixedText {
  public:
    FixedText& add(std::string_view text) {
        size_ += text.copy(bytes_ + size_, CAPACITY - size_);
        bytes_[size_] = '\0';
        return *this;
    }
    FixedText& add_number(uint64_t value, int base = 10, size_t width = 0) {
        char digits[24];
        const std::string_view text(digits, std::to_chars(digits, digits + sizeof digits, value, base).ptr);
        for (size_t i = text.size(); i < width; ++i)
            add("0");
        return add(text);
    }
    FixedText& add_address(uintptr_t address) { return add("0x").add_number(address, 16); }
    FixedText& clear() {
        size_ = 0;
        return add("");
    }
    [[nodiscard]] std::string_view view() const { return {bytes_, size_}; }
    [[nodiscard]] const char* c_str() const { return bytes_; }

  private:
    char bytes_[CAPACITY + 1] = {};
    size_t size_ = 0;
};

/// The program or a shared library.
struct LoadedObject {
    FixedText<63> name;
    uintptr_t base = 0;
    uintptr_t begin = 0;
    uintptr_t end = 0;
};

struct CrashState {
    pid_t pid = 0;
    FixedText<255> build;
    LoadedObject objects[16];  // the program is the first
    size_t object_count = 0;
    FixedText<PATH_MAX> file_stem;
    std::atomic<bool> is_json{false};
    std::terminate_handler default_terminate = nullptr;

    std::atomic<long> thread{0};  // the one that writes the report, and owns the members below
    std::atomic<int> signal{0};
    std::atomic<bool> is_unwinding{false};
    sigjmp_buf after_unwinding = {};
    uintptr_t interrupted_pc = 0;
    bool is_past_handler = false;
    uintptr_t frames[CRASH_FRAMES_MAX] = {};
    size_t frame_count = 0;
    FixedText<8191> report;
    FixedText<16383> json_line;
};

constinit CrashState crash_state;
constinit thread_local FixedText<511> crash_reason;

void unblock_fatal_signals() {
    sigset_t signals;
    sigemptyset(&signals);
    for (const FatalSignal& fatal_signal : FATAL_SIGNALS)
        sigaddset(&signals, fatal_signal.number);
    ::pthread_sigmask(SIG_UNBLOCK, &signals, nullptr);
}

/// Gives this thread a stack on which the handler can run after a stack overflow. Null if there is no memory.
void* add_signal_stack() {
    void* memory = ::mmap(nullptr, SIGNAL_STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (memory == MAP_FAILED) return nullptr;
    ::madvise(memory, SIGNAL_STACK_BYTES, MADV_NOHUGEPAGE);
    const stack_t stack{.ss_sp = memory, .ss_flags = 0, .ss_size = SIGNAL_STACK_BYTES};
    ::sigaltstack(&stack, nullptr);
    return memory;
}

[[noreturn]] void die_by_signal(int number) {
    struct sigaction action {};
    action.sa_handler = SIG_DFL;
    ::sigaction(number, &action, nullptr);
    unblock_fatal_signals();
    ::raise(number);
    ::_exit(128 + number);  // PID 1 of a container cannot signal itself
}

void start_report_timeout() {
    struct sigaction action {};
    action.sa_handler = [](int) { die_by_signal(crash_state.signal); };
    ::sigaction(SIGALRM, &action, nullptr);
    ::alarm(REPORT_TIMEOUT_S);
}

int add_loaded_object(dl_phdr_info* loaded, size_t, void*) {
    LoadedObject& object = crash_state.objects[crash_state.object_count];
    const std::string_view path = crash_state.object_count == 0 ? "belfry" : loaded->dlpi_name;
    object = {.base = loaded->dlpi_addr, .begin = UINTPTR_MAX};
    object.name.add(path.substr(path.rfind('/') + 1));
    for (const Elf64_Phdr& segment : std::span(loaded->dlpi_phdr, loaded->dlpi_phnum)) {
        if (segment.p_type != PT_LOAD) continue;
        object.begin = std::min(object.begin, object.base + segment.p_vaddr);
        object.end = std::max(object.end, object.base + segment.p_vaddr + segment.p_memsz);
    }
    return ++crash_state.object_count == std::size(crash_state.objects) ? 1 : 0;
}

const LoadedObject* object_at(uintptr_t address) {
    for (const LoadedObject& object : crash_state.objects)
        if (address >= object.begin && address < object.end) return &object;
    return nullptr;
}

#if defined(__aarch64__)
uintptr_t program_counter(const mcontext_t& registers) {
    return registers.pc;
}
void return_to_caller(mcontext_t& registers) {
    registers.pc = registers.regs[30] - 4;
}
#else
uintptr_t program_counter(const mcontext_t& registers) {
    return static_cast<uintptr_t>(registers.gregs[REG_RIP]);
}
void return_to_caller(mcontext_t& registers) {
    registers.gregs[REG_RIP] = *std::bit_cast<const greg_t*>(registers.gregs[REG_RSP]) - 1;
    registers.gregs[REG_RSP] += 8;
}
#endif

_Unwind_Reason_Code add_crash_frame(_Unwind_Context* context, void*) {
    CrashState& crash = crash_state;
    const uintptr_t address = _Unwind_GetIP(context);
    if (!crash.is_past_handler)
        crash.is_past_handler = address == crash.interrupted_pc;
    else if (address != 0)
        crash.frames[crash.frame_count++] = address - 1;  // the call, instead of the instruction after it
    return crash.frame_count < CRASH_FRAMES_MAX ? _URC_NO_REASON : _URC_END_OF_STACK;
}

[[gnu::noinline]] void unwind_crash_stack(const siginfo_t& cause, mcontext_t& registers) {
    CrashState& crash = crash_state;
    crash.is_unwinding = true;
    crash.frames[crash.frame_count++] = program_counter(registers);
    // After a call through an invalid pointer, only the caller has unwind tables.
    if (cause.si_signo == SIGSEGV && cause.si_code > 0 &&
        std::bit_cast<uintptr_t>(cause.si_addr) == program_counter(registers)) {
        return_to_caller(registers);
        crash.frames[crash.frame_count++] = program_counter(registers);
    }
    crash.interrupted_pc = program_counter(registers);
    _Unwind_Backtrace(add_crash_frame, nullptr);
}

/// Keeps the frames found so far if the unwinder faults.
void collect_crash_frames(const siginfo_t& cause, mcontext_t& registers) {
    if (sigsetjmp(crash_state.after_unwinding, 0) == 0) unwind_crash_stack(cause, registers);
    crash_state.is_unwinding = false;
}

/// `gmtime_r` takes a lock.
FixedText<31> crash_time() {
    const auto seconds = static_cast<uint64_t>(system_clock().now_ms() / 1000);
    const std::chrono::year_month_day date{std::chrono::sys_days(std::chrono::days(seconds / 86'400))};
    FixedText<31> out;
    out.add_number(static_cast<uint64_t>(static_cast<int>(date.year()))).add("-");
    out.add_number(static_cast<unsigned>(date.month()), 10, 2).add("-");
    out.add_number(static_cast<unsigned>(date.day()), 10, 2).add("T").add_number(seconds / 3600 % 24, 10, 2).add(":");
    out.add_number(seconds / 60 % 60, 10, 2).add(":").add_number(seconds % 60, 10, 2).add("Z");
    return out;
}

void format_backtrace() {
    auto& out = crash_state.report;
    const std::span frames(crash_state.frames, crash_state.frame_count);
    out.add("backtrace:\n");
    for (size_t i = 0; i < frames.size(); ++i) {
        const LoadedObject* object = object_at(frames[i]);
        out.add("  #").add_number(i).add(" ");
        if (object != nullptr) out.add(object->name.view()).add("+");
        out.add_address(frames[i] - (object != nullptr ? object->base : 0)).add("\n");
    }
    if (frames.size() == CRASH_FRAMES_MAX) out.add("  (further frames omitted)\n");
    out.add("To resolve it, use the symbol file with this build ID:\n  addr2line -Cfipe belfry.debug");
    const LoadedObject& program = crash_state.objects[0];
    for (const uintptr_t address : frames)
        if (object_at(address) == &program) out.add(" ").add_address(address - program.base);
    out.add("\n");
}

void format_crash_report(const siginfo_t& cause, std::string_view time) {
    auto& out = crash_state.report;
    for (const FatalSignal& fatal_signal : FATAL_SIGNALS)
        if (fatal_signal.number == cause.si_signo) out.add(CRASH_SIGNAL_PREFIX).add(fatal_signal.name).add("\n");
    out.add(CRASH_TIME_PREFIX).add(time).add("\n").add(crash_state.build.view());
    char thread_name[17] = {};
    ::prctl(PR_GET_NAME, thread_name);
    out.add("thread: ").add(thread_name).add("\n");
    if (!crash_reason.view().empty()) out.add("reason: ").add(crash_reason.view()).add("\n");
    if (cause.si_code > 0)
        out.add("fault address: ").add_address(std::bit_cast<uintptr_t>(cause.si_addr)).add("\n");
    else if (cause.si_pid != crash_state.pid)
        out.add("sent by process: ").add_number(static_cast<uint64_t>(cause.si_pid)).add("\n");
    format_backtrace();
}

std::string_view report_as_json(std::string_view time) {
    auto& out = crash_state.json_line;
    out.add(R"({"time":")").add(time).add(R"(","level":"error","folder":"fatal","msg":"crashed","report":")");
    for (const char& byte : crash_state.report.view()) {
        if (byte == '\n')
            out.add("\\n");
        else if (byte < ' ' || byte > '~')
            out.add("?");
        else
            out.add(byte == '"' || byte == '\\' ? "\\" : "").add({&byte, 1});
    }
    return out.add("\"}\n").view();
}

void write_ignoring_errors(int fd, std::string_view text) {
    while (!text.empty()) {
        const ssize_t written = ::write(fd, text.data(), text.size());
        if (written <= 0) return;
        text.remove_prefix(static_cast<size_t>(written));
    }
}

void save_crash_file(std::string_view extension, const std::array<std::string_view, 2>& parts) {
    if (crash_state.file_stem.view().empty()) return;
    FixedText<PATH_MAX> path = crash_state.file_stem;
    const int fd = ::open(path.add(extension).c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return;
    for (const std::string_view part : parts)
        write_ignoring_errors(fd, part);
    ::close(fd);
}

void on_fatal_signal(int number, siginfo_t* cause, void* context) {
    CrashState& crash = crash_state;
    if (::getpid() != crash.pid) die_by_signal(number);  // a forked child, such as the uretprobe canary
    const long thread = ::syscall(SYS_gettid);
    if (long reporter = 0; !crash.thread.compare_exchange_strong(reporter, thread)) {
        while (reporter != thread)  // NOLINT(bugprone-infinite-loop): the reporter ends the process
            ::pause();
        if (crash.is_unwinding) siglongjmp(crash.after_unwinding, 1);
        die_by_signal(crash.signal);
    }
    crash.signal = number;
    start_report_timeout();
    mcontext_t& registers = static_cast<ucontext_t*>(context)->uc_mcontext;
    const mcontext_t original = registers;
    collect_crash_frames(*cause, registers);
    registers = original;  // for the core dump
    const FixedText<31> time = crash_time();
    format_crash_report(*cause, time.view());
    write_ignoring_errors(STDERR_FILENO, crash.is_json ? report_as_json(time.view()) : crash.report.view());
    save_crash_file(".txt", {crash.report.view(), ""});
    save_crash_file(".log", log_tail_without_lock());
    die_by_signal(number);
}

/// The exception's message can quote telemetry, so only the default handler prints it.
[[noreturn]] void on_terminate() {
    if (const std::type_info* type = abi::__cxa_current_exception_type()) {
        const std::unique_ptr<char, void (*)(void*)> name(abi::__cxa_demangle(type->name(), nullptr, nullptr, nullptr),
                                                          std::free);
        crash_reason.clear().add("uncaught exception ").add(name ? name.get() : type->name());
    }
    crash_state.default_terminate();
    std::abort();
}

}  // namespace

void install_crash_handler() {
    if (IS_SANITIZED) return;
    CrashState& crash = crash_state;
    crash.pid = ::getpid();
    crash.build.clear().add("version: ").add(VERSION).add("\ncommit: ").add(build_commit());
    crash.build.add("\narchitecture: ").add(build_architecture()).add("\nbuild ID: ").add(build_id()).add("\n");
    crash.object_count = 0;
    ::dl_iterate_phdr(add_loaded_object, nullptr);
    // Both initialize themselves on first use.
    (void)system_clock();
    _Unwind_Backtrace([](_Unwind_Context*, void*) { return _URC_END_OF_STACK; }, nullptr);
    if (std::get_terminate() != on_terminate) crash.default_terminate = std::set_terminate(on_terminate);

    add_signal_stack();
    struct sigaction action {};
    action.sa_sigaction = on_fatal_signal;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER;
    sigemptyset(&action.sa_mask);
    sigaddset(&action.sa_mask, SIGPIPE);
    sigaddset(&action.sa_mask, SIGXFSZ);
    for (const FatalSignal& fatal_signal : FATAL_SIGNALS)
        ::sigaction(fatal_signal.number, &action, nullptr);
}

void set_crash_file_stem(const std::string& stem) {
    crash_state.file_stem.clear().add(stem);
}

void set_crash_output_json(bool json) {
    crash_state.is_json = json;
}

void set_crash_reason(std::string_view reason) {
    crash_reason.clear().add(reason);
}

#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
namespace {

struct ThreadStart {
    void* (*run)(void*);
    void* argument;
};

void* run_with_signal_stack(void* owned) {
    const ThreadStart start = *static_cast<ThreadStart*>(owned);
    delete static_cast<ThreadStart*>(owned);
    unblock_fatal_signals();  // a fault whose signal is blocked bypasses the handler
    const ScopeExit remove_stack([memory = add_signal_stack()] {
        const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
        if (memory != nullptr && ::sigaltstack(&none, nullptr) == 0) ::munmap(memory, SIGNAL_STACK_BYTES);
    });
    return start.run(start.argument);
}

}  // namespace

/// Interposes the C library's function, because threads do not inherit a signal stack, and libraries start threads too.
// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int pthread_create(pthread_t* thread,
                              const pthread_attr_t* attributes,
                              void* (*run)(void*),
                              void* argument) noexcept {
    using Create = int (*)(pthread_t*, const pthread_attr_t*, void* (*)(void*), void*);
    static const auto create = std::bit_cast<Create>(::dlsym(RTLD_NEXT, "pthread_create"));
    auto* start = new (std::nothrow) ThreadStart{run, argument};
    if (start == nullptr) return EAGAIN;
    const int error = create(thread, attributes, run_with_signal_stack, start);
    if (error != 0) delete start;
    return error;
}
#endif

}  // namespace belfry
