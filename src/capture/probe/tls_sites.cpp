#include "capture/probe/tls_sites.h"

#include "capture/probe/uprobe_multi.h"
#include "capture/probe/uretprobe_safety.h"
#include "capture/profile/elf_symbols.h"

#include <elf.h>

#include <algorithm>
#include <array>

namespace belfry::capture {
namespace {

struct TlsHook {
    std::string_view function;
    const char* program;
    bool needs_return;
    bool required = true;
    std::string_view tail_calls = {};  // another hook, which then covers this function
};

// The _ex functions are missing in BoringSSL and before OpenSSL 1.1.1. SSL_write_ex2 was added in 3.3.
constexpr std::array<TlsHook, 6> OPENSSL_HOOKS = {{
    {"SSL_free", "ssl_free", false},
    {"SSL_read", "ssl_read", true},
    {"SSL_write", "ssl_write", true},
    {"SSL_read_ex", "ssl_read_ex", true, false},
    {"SSL_write_ex", "ssl_write_ex", true, false, "SSL_write_ex2"},
    {"SSL_write_ex2", "ssl_write_ex2", true, false},
}};

// The linker removes the functions that a program does not use.
constexpr std::array<TlsHook, 4> GO_HOOKS = {{
    {"crypto/tls.(*Conn).clientHandshake", "go_handshake", false, false},
    {"crypto/tls.(*Conn).serverHandshake", "go_handshake", false, false},
    {"crypto/tls.(*Conn).Read", "go_read", true, false},
    {"crypto/tls.(*Conn).Write", "go_write", true, false},
}};
constexpr const char* GO_RETURN_PROGRAM = "go_return";

constexpr uint64_t PROBED_FUNCTION_BYTES_MAX = 64 << 10;  // the largest one has about 5 KiB
constexpr uint64_t GO_STACK_CHECK_BYTES_MAX = 32;

#if defined(__aarch64__)
constexpr InstructionSet NATIVE_INSTRUCTION_SET = InstructionSet::arm64;
constexpr uint16_t NATIVE_ELF_MACHINE = EM_AARCH64;
#else
constexpr InstructionSet NATIVE_INSTRUCTION_SET = InstructionSet::x86_64;
constexpr uint16_t NATIVE_ELF_MACHINE = EM_X86_64;
#endif

Result<std::string> read_function_code(const ReadAt& read, const FunctionRange& range) {
    std::string code = read(range.offset, std::min(range.size, PROBED_FUNCTION_BYTES_MAX));
    if (code.size() != range.size) return make_error(Code::invalid, "its code is truncated or too long");
    return code;
}

/// Whether the code reads the stack guard through the register in which the register ABI keeps the goroutine.
bool reads_go_stack_guard(InstructionSet set, std::string_view prologue) {
    if (set == InstructionSet::arm64) return prologue.starts_with("\x90\x0b\x40\xf9");  // ldr x16, [x28, #16]
    return prologue.find("\x49\x3b\x66\x10") != prologue.npos ||                        // cmp rsp, [r14+16]
           prologue.find("\x4d\x3b\x66\x10") != prologue.npos;                          // cmp r12, [r14+16]
}

/// A Go function starts again after its stack has grown, so its entry probe belongs after the stack check.
Result<ControlFlow> decode_go_function(InstructionSet set, const ReadAt& read, const FunctionRange& range) {
    const std::string code = TRY(read_function_code(read, range));
    ControlFlow flow = TRY(decode_control_flow(set, code));
    const uint64_t body = flow.after_first_branch.value_or(UINT64_MAX);
    if (!flow.jumps_to_start || body > GO_STACK_CHECK_BYTES_MAX ||
        !reads_go_stack_guard(set, std::string_view(code).substr(0, body)))
        return make_error(Code::invalid, "it lacks the stack check of Go 1.18 or later");
    return flow;
}

Result<std::vector<ProbeSites>> find_openssl_sites(const std::string& path, const ReadAt& read) {
    ProbeSites returns{.program = OPENSSL_RETURN_PROGRAM};
    ProbeSites uretprobes{.program = OPENSSL_RETURN_PROGRAM};
    std::vector<ProbeSites> sites;
    for (const TlsHook& hook : OPENSSL_HOOKS) {
        Result<FunctionRange> found = find_elf_function(path, hook.function);
        if (!found && found.error().code == Code::not_found) {
            if (hook.required) return std::vector<ProbeSites>();
            continue;
        }
        const FunctionRange range = TRY(std::move(found));
        const Result<ControlFlow> flow =
            hook.needs_return ? decode_control_flow(NATIVE_INSTRUCTION_SET, TRY(read_function_code(read, range)))
                              : ControlFlow();
        if (!flow && !hook.tail_calls.empty() && find_elf_function(path, hook.tail_calls).ok()) continue;
        sites.push_back({hook.program, {range.offset}});
        if (!hook.needs_return) continue;
        uretprobes.offsets.push_back(range.offset);
        uretprobes.is_uretprobe |= !flow.ok();
        if (!flow) continue;
        for (const uint64_t offset : flow->returns)
            returns.offsets.push_back(range.offset + offset);
    }
    sites.insert(sites.begin(), uretprobes.is_uretprobe ? uretprobes : returns);
    return sites;
}

}  // namespace

std::vector<std::string> tls_programs() {
    std::vector<std::string> names = {OPENSSL_RETURN_PROGRAM, GO_RETURN_PROGRAM};
    for (const TlsHook& hook : OPENSSL_HOOKS)
        names.emplace_back(hook.program);
    for (const TlsHook& hook : GO_HOOKS)
        names.emplace_back(hook.program);
    return names;
}

Result<std::vector<ProbeSites>> find_go_tls_sites(InstructionSet set, const ReadAt& read) {
    constexpr size_t NAME_BYTES_MAX = 64;
    std::array<FunctionRange, GO_HOOKS.size()> ranges{};
    bool has_runtime = false;
    RecordReader names(read);
    read_elf_symbols(read).for_each([&](const SymbolIndex::Symbol& symbol) {
        std::string_view name = names.bytes(symbol.name_offset, NAME_BYTES_MAX);
        name = name.substr(0, name.find('\0'));
        has_runtime |= name == "runtime.main";
        for (size_t index = 0; index < GO_HOOKS.size(); ++index)
            if (name == GO_HOOKS[index].function) ranges[index] = {symbol.start, symbol.size};
    });
    if (!has_runtime) return make_error(Code::invalid, "it has no function table of Go 1.18 or later");

    ProbeSites returns{.program = GO_RETURN_PROGRAM};
    std::vector<ProbeSites> sites;
    for (size_t index = 0; index < GO_HOOKS.size(); ++index) {
        const TlsHook& hook = GO_HOOKS[index];
        const FunctionRange& range = ranges[index];
        if (range.size == 0) continue;
        const Result<ControlFlow> flow = decode_go_function(set, read, range);
        if (!flow) return make_error(Code::invalid, "cannot probe {} safely: {}", hook.function, flow.error().message);
        sites.push_back({hook.program, {range.offset + flow->after_first_branch.value_or(0)}});
        if (!hook.needs_return) continue;
        for (const uint64_t offset : flow->returns)
            returns.offsets.push_back(range.offset + offset);
    }
    if (returns.offsets.empty()) return std::vector<ProbeSites>();
    sites.insert(sites.begin(), returns);
    return sites;
}

Result<std::vector<ProbeSites>> find_tls_sites(const std::string& path) {
    const std::optional<ForeignFile> file = ForeignFile::open(path);
    if (!file) return make_error(Code::unavailable, "its executable or libssl cannot be read");
    const ReadAt read = file->reader();
    const std::optional<Elf64_Ehdr> header = RecordReader(read).at<Elf64_Ehdr>(0);
    if (!header || header->e_ident[EI_CLASS] != ELFCLASS64 || header->e_machine != NATIVE_ELF_MACHINE)
        return make_error(Code::invalid, "it is not a 64-bit program of this architecture");
    std::vector<ProbeSites> sites = TRY(find_openssl_sites(path, read));
    if (!is_go_file(path)) return sites;
    const std::vector<ProbeSites> go_sites = TRY(find_go_tls_sites(NATIVE_INSTRUCTION_SET, read));
    sites.insert(sites.end(), go_sites.begin(), go_sites.end());
    return sites;
}

}  // namespace belfry::capture
