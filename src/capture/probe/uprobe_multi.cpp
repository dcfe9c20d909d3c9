#include "capture/probe/uprobe_multi.h"

#include <bpf/bpf.h>
#include <bpf/libbpf.h>
#include <fcntl.h>
#include <gelf.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>

namespace belfry::capture {
namespace {

constexpr uint32_t UPROBE_MULTI_RETURN = 1;  // BPF_F_UPROBE_MULTI_RETURN

/// `bpf_attr.link_create` with its member `uprobe_multi`.
struct UprobeMultiAttributes {
    uint32_t program_fd = 0;
    uint32_t target_fd = 0;
    uint32_t attach_type = UPROBE_MULTI_ATTACH_TYPE;
    uint32_t link_flags = 0;
    uint64_t path = 0;
    uint64_t offsets = 0;
    uint64_t reference_counter_offsets = 0;
    uint64_t cookies = 0;
    uint32_t count = 0;
    uint32_t flags = 0;
    uint32_t pid = 0;
    uint32_t padding = 0;
};

/// A descriptor, or -1 with errno set.
int create_uprobe_multi_link(int program_fd, const UprobeTarget& target, std::span<const uint64_t> offsets) {
    const UprobeMultiAttributes attributes{.program_fd = static_cast<uint32_t>(program_fd),
                                           .path = reinterpret_cast<uint64_t>(target.path.c_str()),
                                           .offsets = reinterpret_cast<uint64_t>(offsets.data()),
                                           .count = static_cast<uint32_t>(offsets.size()),
                                           .flags = target.on_return ? UPROBE_MULTI_RETURN : 0,
                                           .pid = target.pid};
    return static_cast<int>(::syscall(SYS_bpf, BPF_LINK_CREATE, &attributes, sizeof(attributes)));
}

Elf_Scn* find_elf_section(Elf* elf, uint32_t type, GElf_Shdr& header) {
    for (Elf_Scn* section = nullptr; (section = elf_nextscn(elf, section)) != nullptr;)
        if (gelf_getshdr(section, &header) != nullptr && header.sh_type == type) return section;
    return nullptr;
}

/// Of several versions, the default one, which newly linked programs call.
std::optional<GElf_Sym> find_function_symbol(Elf* elf, uint32_t table_type, std::string_view function) {
    constexpr GElf_Versym HIDDEN_VERSION = 0x8000;
    GElf_Shdr table{};
    Elf_Data* versions =
        table_type == SHT_DYNSYM ? elf_getdata(find_elf_section(elf, SHT_GNU_versym, table), nullptr) : nullptr;
    Elf_Data* symbols = elf_getdata(find_elf_section(elf, table_type, table), nullptr);
    std::optional<GElf_Sym> found;
    GElf_Sym symbol{};
    for (int index = 0; gelf_getsym(symbols, index, &symbol) != nullptr; ++index) {
        const int type = GELF_ST_TYPE(symbol.st_info);
        if ((type != STT_FUNC && type != STT_GNU_IFUNC) || symbol.st_shndx == SHN_UNDEF) continue;
        const char* name = elf_strptr(elf, table.sh_link, symbol.st_name);
        if (name == nullptr || name != function) continue;
        found = symbol;
        GElf_Versym version = 0;
        if (gelf_getversym(versions, index, &version) == nullptr || (version & HIDDEN_VERSION) == 0) break;
    }
    return found;
}

}  // namespace

Result<FunctionRange> find_elf_function(const std::string& path, std::string_view function) {
    const UniqueFd file(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    if (file.get() < 0) return errno_error("open the file to probe", errno);
    elf_version(EV_CURRENT);
    const std::unique_ptr<Elf, int (*)(Elf*)> elf(elf_begin(file.get(), ELF_C_READ, nullptr), elf_end);
    std::optional<GElf_Sym> symbol = find_function_symbol(elf.get(), SHT_DYNSYM, function);
    if (!symbol) symbol = find_function_symbol(elf.get(), SHT_SYMTAB, function);
    GElf_Shdr code{};
    if (!symbol || gelf_getshdr(elf_getscn(elf.get(), symbol->st_shndx), &code) == nullptr)
        return make_error(Code::not_found, "{} does not define {}", path, function);
    if (GELF_ST_TYPE(symbol->st_info) == STT_GNU_IFUNC)
        return make_error(Code::invalid, "{} is an indirect function (IFUNC); probe one of its implementations instead",
                          function);
    return FunctionRange{symbol->st_value - code.sh_addr + code.sh_offset, symbol->st_size};
}

Result<uint64_t> uprobe_file_offset(const UprobeTarget& target) {
    if (target.function.empty()) return target.offset;
    const FunctionRange range = TRY(find_elf_function(target.path, target.function));
    return range.offset;
}

/// Attaches nothing, because the path is a directory. Before Linux 6.10, a link observed only one thread of its
/// process. The fix for that also made a negative PID an EINVAL.
bool kernel_supports_uprobe_multi() {
    constexpr std::array<bpf_insn, 2> RETURN_ZERO = {
        {{BPF_ALU64 | BPF_MOV | BPF_K, 0, 0, 0, 0}, {BPF_JMP | BPF_EXIT, 0, 0, 0, 0}}};
    bpf_prog_load_opts options{};
    options.sz = sizeof(options);
    options.expected_attach_type = static_cast<bpf_attach_type>(UPROBE_MULTI_ATTACH_TYPE);
    const UniqueFd program(
        bpf_prog_load(BPF_PROG_TYPE_KPROBE, nullptr, "GPL", RETURN_ZERO.data(), RETURN_ZERO.size(), &options));
    const uint64_t offset = 0;
    const auto fails_with = [&](uint32_t pid, int error) {
        return create_uprobe_multi_link(program.get(), {.pid = pid, .path = "/"}, {&offset, 1}) < 0 && errno == error;
    };
    return program.get() >= 0 && fails_with(static_cast<uint32_t>(::getpid()), EBADF) && fails_with(UINT32_MAX, EINVAL);
}

bool prepare_uprobe_multi(bpf_object* object) {
    std::vector<bpf_program*> uprobes;
    for (bpf_program* program = nullptr; (program = bpf_object__next_program(object, program)) != nullptr;) {
        const std::string_view section = bpf_program__section_name(program);
        if (bpf_program__autoload(program) && (section == "uprobe" || section == "uretprobe"))
            uprobes.push_back(program);
    }
    if (uprobes.empty() || !kernel_supports_uprobe_multi()) return false;
    for (bpf_program* program : uprobes)
        bpf_program__set_expected_attach_type(program, static_cast<bpf_attach_type>(UPROBE_MULTI_ATTACH_TYPE));
    return true;
}

Result<UniqueFd> attach_uprobe_multi(int program_fd, const UprobeTarget& target) {
    const uint64_t offset = TRY(uprobe_file_offset(target));
    return attach_uprobe_multi(program_fd, target, {&offset, 1});
}

Result<UniqueFd> attach_uprobe_multi(int program_fd, const UprobeTarget& target, std::span<const uint64_t> offsets) {
    const int link = create_uprobe_multi_link(program_fd, target, offsets);
    if (link >= 0) return UniqueFd(link);
    return errno_error("attach the uprobe", errno);
}

}  // namespace belfry::capture
