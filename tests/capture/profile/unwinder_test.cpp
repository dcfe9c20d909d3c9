#include "capture/profile/unwinder.h"

#include "base/bytes.h"
#include "capture/profile/bpf/samples.h"

#include <doctest/doctest.h>
#include <elf.h>

#include <algorithm>

namespace belfry::unwinder_test {
namespace {

using std::string_view_literals::operator""sv;
using Addresses = std::vector<uint64_t>;

constexpr uint64_t STACK = 0x7000'0000;
constexpr uint64_t JIT = 0x9000;  // code without call frame information
constexpr std::string_view OUTERMOST = "\x07\x10"sv;

/// An ELF file whose functions have 0x100 bytes each, from the file offset 0x1000 and the address 0x401000.
std::string file_with(uint16_t machine,
                      const std::vector<std::string_view>& functions,
                      std::string_view augmentation = "zR") {
    constexpr uint64_t section_address = 0x500000;
    std::string section;
    const auto add_entry = [&](const std::string& body) {
        put_le(section, static_cast<uint32_t>(body.size()));
        section += body;
    };
    // As compilers emit it: the CFA is rsp + 8 with the return address below it, or sp with the return address in x30.
    add_entry(std::string("\0\0\0\0\1"sv)
                  .append(augmentation)
                  .append(machine == EM_X86_64 ? "\0\x01\x78\x10\x01\x1B\x0C\x07\x08\x90\x01"sv
                                               : "\0\x04\x78\x1E\x01\x1B\x0C\x1F\x00"sv));
    for (size_t i = 0; i < functions.size(); ++i) {
        std::string body;
        put_le(body, static_cast<uint32_t>(section.size() + 4));
        put_le(body, static_cast<uint32_t>(0x401000 + i * 0x100 - (section_address + section.size() + 8)));
        put_le(body, uint32_t{0x100});
        add_entry(body.append("\0"sv).append(functions[i]));
    }
    const std::string_view names = "\0.eh_frame\0"sv;
    const uint64_t names_at = sizeof(Elf64_Ehdr) + sizeof(Elf64_Phdr) + 2 * sizeof(Elf64_Shdr);
    std::string file;
    put_le(file, Elf64_Ehdr{.e_ident = {0x7F, 'E', 'L', 'F', ELFCLASS64, ELFDATA2LSB},
                            .e_machine = machine,
                            .e_phoff = sizeof(Elf64_Ehdr),
                            .e_shoff = sizeof(Elf64_Ehdr) + sizeof(Elf64_Phdr),
                            .e_phnum = 1,
                            .e_shnum = 2});
    put_le(file,
           Elf64_Phdr{.p_type = PT_LOAD, .p_flags = PF_X, .p_offset = 0x1000, .p_vaddr = 0x401000, .p_filesz = 0x1000});
    put_le(file, Elf64_Shdr{.sh_offset = names_at});
    put_le(
        file,
        Elf64_Shdr{
            .sh_name = 1, .sh_addr = section_address, .sh_offset = names_at + names.size(), .sh_size = section.size()});
    return file.append(names).append(section);
}

/// The file is mapped at its offsets, and `words` are the stack from the address STACK.
capture::UnwoundStack unwind(const std::string& file,
                             capture::UnwindRegisters registers,
                             const Addresses& words,
                             Addresses chain = {}) {
    const capture::ReadAt read = [&](uint64_t offset, size_t count) {
        return file.substr(std::min<uint64_t>(offset, file.size()), count);
    };
    const capture::EhFrame frames(read);
    std::string memory;
    for (const uint64_t word : words)
        put_le(memory, word);
    if (chain.empty()) chain = {registers.pc};
    const bool is_arm64 = file.size() > sizeof(Elf64_Ehdr) && get_le<Elf64_Ehdr>(file.data()).e_machine == EM_AARCH64;
    return capture::unwind_stack({is_arm64, registers, STACK, memory, chain}, [&](uint64_t address) {
        capture::CodeLocation code{.is_code = address >= 0x1000 && address < 0xA000};
        if (const auto function = frames.functions().symbol_at(address))
            code.rule =
                capture::find_unwind_rule(frames.read_rows(read, function->name_offset), address - function->start);
        return code;
    });
}

}  // namespace

TEST_CASE("callers are found at every instruction of a function without a frame pointer") {
    // sub rsp, 16; an early return at 0x14, in a remembered state
    const std::string file = file_with(EM_X86_64, {"\x44\x0E\x18\x50\x0A\x0E\x08\x41\x0B"sv, OUTERMOST});
    for (const auto& [pc, sp] :
         {std::pair<uint64_t, uint64_t>{0x1003, 16}, {0x1004, 0}, {0x1013, 0}, {0x1014, 16}, {0x1015, 0}}) {
        const auto stack = unwind(file, {.pc = pc, .sp = STACK + sp}, {0x1001, 0x1002, 0x1200, 0x1003});
        CHECK(stack.addresses == Addresses{pc, 0x1200});  // the call is the last instruction of its function
        CHECK(stack.stack_pointers == Addresses{STACK + sp, STACK + 24});
        CHECK_FALSE(stack.truncated);
    }
}

TEST_CASE("JIT code is unwound with the frame pointer that its callee saved") {
    const std::string file = file_with(EM_X86_64, {"\x41\x0E\x10\x86\x02"sv, OUTERMOST});
    CHECK(unwind(file, {.pc = 0x1008, .sp = STACK, .fp = 42}, {STACK + 24, JIT, 7, 0, 0x1110}).addresses ==
          Addresses{0x1008, JIT, 0x1110});
}

TEST_CASE("the kernel's frame pointer chain continues a stack beyond the copy") {
    const std::string file = file_with(EM_X86_64, {""sv});
    const Addresses chain = {0x1000, JIT + 2, JIT + 3, JIT + 4};
    const auto stack =
        unwind(file, {.pc = 0x1000, .sp = STACK, .fp = STACK + 8}, {JIT + 1, STACK + 999, JIT + 2}, chain);
    CHECK(stack.addresses == Addresses{0x1000, JIT + 1, JIT + 2, JIT + 3, JIT + 4});
    CHECK_FALSE(stack.truncated);
    CHECK(unwind(file, {}, {}, chain).addresses == chain);
    CHECK(unwind(file, {}, {}, Addresses(ebpf::USER_FRAMES_MAX, JIT)).truncated);
}

TEST_CASE("a stack is truncated where its copy or the frame limit ends") {
    const std::string file = file_with(EM_X86_64, {""sv});
    CHECK(unwind(file, {.pc = 0x1000, .sp = STACK}, {0x1001}).truncated);
    const auto deep = unwind(file, {.pc = 0x1000, .sp = STACK}, Addresses(1000, 0x1001));
    CHECK(deep.truncated);
    CHECK(deep.addresses.size() == capture::UNWOUND_FRAMES_MAX);
}

TEST_CASE("stack contents that are not code addresses never become frames") {
    const std::string file = file_with(EM_X86_64, {""sv});
    CHECK(unwind(file, {.pc = 0x1000, .sp = STACK}, {0x5EC2E7}).addresses == Addresses{0x1000});
    CHECK(unwind(file, {}, {}, {0x1000, 0x5EC2E7}).addresses == Addresses{0x1000});
}

TEST_CASE("PLT entries and signal frames are unwound") {
    const std::string plt = file_with(EM_X86_64, {"\x0F\x0B\x77\x08\x80\x00\x3F\x1A\x3B\x2A\x33\x24\x22"sv, OUTERMOST});
    CHECK(unwind(plt, {.pc = 0x101A, .sp = STACK}, {0x1101, 0x1102}).addresses == Addresses{0x101A, 0x1101});
    CHECK(unwind(plt, {.pc = 0x101B, .sp = STACK}, {0x1101, 0x1102}).addresses == Addresses{0x101B, 0x1102});
    // The interrupted stack pointer and instruction are at rsp + 8 and rsp + 16.
    const std::string signal = file_with(EM_X86_64, {"\x0F\x03\x77\x08\x06\x10\x10\x02\x77\x10"sv, OUTERMOST}, "zRS");
    const auto stack = unwind(signal, {.pc = 0x1000, .sp = STACK}, {0, STACK - 4096, 0x1100});
    CHECK(capture::instruction_address(stack.addresses, 1) == 0x1100);
    CHECK(stack.stack_pointers == Addresses{STACK, STACK - 4096});
}

TEST_CASE("arm64 stacks have a leaf in the link register, signed addresses and frame records") {
    // paciasp; stp x29, x30, [sp, -32]!
    const std::string file = file_with(EM_AARCH64, {""sv, "\x41\x2D\x41\x0E\x20\x9D\x04\x9E\x03"sv, "\x07\x1E"sv});
    CHECK(unwind(file, {.pc = 0x1004, .sp = STACK, .lr = 0x1110}, {0, 0x002A'0000'0000'1210, 0, 0}).addresses ==
          Addresses{0x1004, 0x1110, 0x1210});
    // The JIT frame has 16 bytes above its record, so the caller's stack pointer is not known.
    CHECK(unwind(file, {.pc = JIT, .sp = STACK, .fp = STACK}, {STACK + 32, 0x1110, 1, 2, 0, 0x1210}).addresses ==
          Addresses{JIT, 0x1110, 0x1210});
    CHECK(unwind(file, {.pc = 0x1004, .sp = STACK, .lr = 0x1008}, {}).addresses == Addresses{0x1004, 0x1008});
}

TEST_CASE("corrupt call frame information yields no frame that is not on the stack") {
    const std::string whole = file_with(EM_X86_64, {"\x44\x0E\x18\x50\x0A\x0E\x08\x41\x0B"sv, OUTERMOST});
    for (size_t i = 0; i < whole.size(); ++i) {
        std::string corrupt = whole;
        corrupt[i] = '\xFF';
        for (const std::string& file : {whole.substr(0, i), corrupt}) {
            const Addresses found = unwind(file, {.pc = 0x1015, .sp = STACK}, {1, 2, 0x1110}).addresses;
            CHECK((found == Addresses{0x1015} || found == Addresses{0x1015, 0x1110}));
        }
    }
}

}  // namespace belfry::unwinder_test
