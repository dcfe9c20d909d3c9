// Any bytes as an .eh_frame section, and as the stack that it unwinds.
#include "base/bytes.h"
#include "capture/profile/unwinder.h"

#include <elf.h>

using namespace belfry;

namespace {

std::string file_around(std::string_view section, bool is_arm64) {
    const std::string_view names(".eh_frame\0", 10);
    const uint64_t names_at = sizeof(Elf64_Ehdr) + sizeof(Elf64_Phdr) + 2 * sizeof(Elf64_Shdr);
    std::string file;
    put_le(file, Elf64_Ehdr{.e_ident = {0x7F, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB},
                            .e_machine = static_cast<uint16_t>(is_arm64 ? EM_AARCH64 : EM_X86_64),
                            .e_phoff = sizeof(Elf64_Ehdr),
                            .e_shoff = sizeof(Elf64_Ehdr) + sizeof(Elf64_Phdr),
                            .e_phnum = 1,
                            .e_shnum = 2});
    put_le(file, Elf64_Phdr{.p_type = PT_LOAD, .p_flags = PF_X, .p_filesz = UINT64_MAX});
    put_le(file, Elf64_Shdr{.sh_name = 1, .sh_offset = names_at});
    put_le(file, Elf64_Shdr{.sh_offset = names_at + names.size(), .sh_size = section.size()});
    return file.append(names).append(section);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view input(reinterpret_cast<const char*>(bytes), count);
    const bool is_arm64 = count % 2 != 0;
    const std::string file = file_around(input, is_arm64);
    const capture::ReadAt read = [&file](uint64_t offset, size_t length) {
        return file.substr(std::min<uint64_t>(offset, file.size()), length);
    };
    const capture::EhFrame frames(read);
    const uint64_t chain[] = {1, 2, 3};
    const capture::ThreadSnapshot thread{
        is_arm64, {.pc = 8, .sp = 16, .fp = 32, .lr = is_arm64 ? 4U : 0U}, 0, input, chain};
    const capture::UnwoundStack stack = capture::unwind_stack(thread, [&](uint64_t address) {
        capture::CodeLocation code{.is_code = true};
        if (const auto function = frames.functions().symbol_at(address))
            code.rule =
                capture::find_unwind_rule(frames.read_rows(read, function->name_offset), address - function->start);
        return code;
    });
    INVARIANT(stack.addresses.size() <= capture::UNWOUND_FRAMES_MAX, "unwinding ends");
    return 0;
}
