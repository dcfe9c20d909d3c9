#include "capture/probe/uretprobe_safety.h"

#include "capture/probe/privileges.h"
#include "capture/probe/procfs.h"
#include "ingest/host/proc_file.h"

#include <fcntl.h>
#include <gelf.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <array>

namespace belfry::capture {
namespace {

constexpr uint32_t URETPROBE_SYSCALL = 335;
constexpr uint32_t UPROBE_SYSCALL = 336;

bool has_go_section(Elf* elf) {
    size_t names = 0;
    if (elf_getshdrstrndx(elf, &names) != 0) return false;
    for (Elf_Scn* section = nullptr; (section = elf_nextscn(elf, section)) != nullptr;) {
        GElf_Shdr header{};
        const char* text = gelf_getshdr(section, &header) != nullptr ? elf_strptr(elf, names, header.sh_name) : nullptr;
        const std::string_view name = text != nullptr ? text : "";
        if (name == ".go.buildinfo" || name == ".note.go.buildid" || name.ends_with(".gopclntab")) return true;
    }
    return false;
}

bool has_exception_symbol(Elf* elf) {
    for (Elf_Scn* section = nullptr; (section = elf_nextscn(elf, section)) != nullptr;) {
        GElf_Shdr header{};
        if (gelf_getshdr(section, &header) == nullptr || header.sh_type != SHT_STRTAB) continue;
        // A larger table is not read into memory; such a file counts as unsafe.
        constexpr uint64_t NAMES_BYTES_MAX = 32 << 20;
        if (header.sh_size > NAMES_BYTES_MAX) return true;
        const Elf_Data* data = elf_getdata(section, nullptr);
        if (data == nullptr || data->d_buf == nullptr) continue;
        const std::string_view names(static_cast<const char*>(data->d_buf), data->d_size);
        if (names.find("__gxx_personality") != names.npos || names.find("__cxa_throw") != names.npos) return true;
    }
    return false;
}

struct UretprobeHazards {
    bool go = false;
    bool exceptions = false;
};

Result<UretprobeHazards> find_hazards(const std::string& path, bool checks_exceptions) {
    const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
    if (fd < 0) return errno_error("open the executable", errno);
    elf_version(EV_CURRENT);
    Elf* elf = elf_begin(fd, ELF_C_READ, nullptr);
    const bool readable = elf != nullptr && elf_kind(elf) == ELF_K_ELF;
    UretprobeHazards found{.go = readable && has_go_section(elf)};
    found.exceptions = readable && checks_exceptions && !found.go && has_exception_symbol(elf);
    elf_end(elf);
    ::close(fd);
    if (!readable) return make_error(Code::invalid, "the executable is not a readable ELF file");
    return found;
}

Status reject_hazards(const UretprobeHazards& found) {
    if (found.go) return make_error(Code::invalid, "it is a Go program, which a uretprobe would crash");
    if (!found.exceptions) return {};
    return make_error(Code::invalid,
                      "the file uses C++ exceptions, and one that passed a uretprobe would abort the process");
}

[[gnu::noinline]] void uretprobe_canary() {
    asm volatile("");
}

void call_canary_under_seccomp() {
    std::array<sock_filter, 5> instructions = {{
        {BPF_LD | BPF_W | BPF_ABS, 0, 0, offsetof(seccomp_data, nr)},
        {BPF_JMP | BPF_JEQ | BPF_K, 2, 0, URETPROBE_SYSCALL},
        {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, UPROBE_SYSCALL},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW},
        {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_KILL_PROCESS},
    }};
    const sock_fprog filter{.len = instructions.size(), .filter = instructions.data()};
    ::prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    ::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter);
    void (*const volatile canary)() = uretprobe_canary;  // the probed address, not a clone made by the optimizer
    canary();
}

Result<uint64_t> canary_file_offset() {
    const auto address = reinterpret_cast<uint64_t>(&uretprobe_canary);
    const std::string maps = ingest::host::read_small_file("/proc/self/maps");
    for (const std::string_view line : split_nonempty(maps, '\n')) {
        const auto fields = split_nonempty(line, ' ');  // start-end, permissions, offset, ...
        const uint64_t start = procfs_hex(line);
        const uint64_t end = procfs_hex(line.substr(line.find('-') + 1));
        if (fields.size() > 2 && start <= address && address < end) return address - start + procfs_hex(fields[2]);
    }
    return make_error(Code::unavailable, "/proc/self/maps does not list Belfry's own code");
}

}  // namespace

Status check_process_allows_uretprobes(uint32_t pid) {
    return reject_hazards(TRY(find_hazards(fmt::format("/proc/{}/exe", pid), false)));
}

Status check_file_allows_uretprobes(const std::string& path) {
    return reject_hazards(TRY(find_hazards(path, true)));
}

bool is_go_file(const std::string& path) {
    const Result<UretprobeHazards> found = find_hazards(path, false);
    return found.ok() && found->go;
}

Status check_kernel_allows_uretprobes(const BpfObject& object, const char* program) {
    const uint64_t offset = TRY(canary_file_offset());
    UprobeLink link;
    const auto attach = [&](int pid) -> Status {
        const UprobeTarget target{
            .pid = static_cast<uint32_t>(pid), .path = "/proc/self/exe", .offset = offset, .on_return = true};
        link = TRY(object.attach_uprobe(program, target));
        return {};
    };
    if (TRY(child_survives(attach, call_canary_under_seccomp))) return {};
    return make_error(Code::conflict, "on this kernel, a uretprobe kills processes that have a seccomp filter");
}

}  // namespace belfry::capture
