#include "capture/probe/control_flow.h"

#include "base/bytes.h"
#include "capture/probe/procfs.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using ReturnOffsets = std::vector<uint64_t>;

Result<ControlFlow> x86_flow(std::string_view hex) {
    std::string code;
    for (const std::string_view byte : split_nonempty(hex, ' '))
        code += static_cast<char>(procfs_hex(byte));
    return decode_control_flow(InstructionSet::x86_64, code);
}

Result<ControlFlow> arm64_flow(std::initializer_list<uint32_t> words) {
    std::string code;
    for (const uint32_t word : words)
        put_le(code, word);
    return decode_control_flow(InstructionSet::arm64, code);
}

TEST_CASE("x86-64: the byte of a return inside another instruction is not a return") {
    for (const std::string instruction : {
             "48 89 c3",                             // mov rbx, rax
             "b8 c3 c3 c3 c3",                       // mov eax, imm32
             "66 b8 c3 c3",                          // mov ax, imm16
             "48 b8 c3 c3 c3 c3 c3 c3 c3 c3",        // mov rax, imm64
             "48 c7 84 c3 c3 c3 c3 c3 c3 c3 c3 c3",  // mov [rbx+rax*8+disp32], imm32
             "64 48 8b 04 25 c3 c3 c3 c3",           // mov rax, fs:[disp32]
             "80 3d c3 c3 c3 c3 c3",                 // cmp byte [rip+disp32], imm8
             "f6 c3 c3",                             // test bl, imm8
             "f7 db",                                // neg ebx
             "e8 c3 c3 c3 c3",                       // call
             "66 0f 3a 0f c3 c3",                    // palignr
             "c5 f9 70 c3 c3",                       // vpshufd
             "c4 e2 79 00 c3",                       // vpshufb
             "f3 0f 1e fa",                          // endbr64
         }) {
        CAPTURE(instruction);
        CHECK(x86_flow(instruction + " c3").value().returns == ReturnOffsets{(instruction.size() + 1) / 3});
    }
}

TEST_CASE("x86-64: the stack check of a Go function") {
    const ControlFlow flow = x86_flow("49 3b 66 10 76 03 55 5d c3 e8 00 00 00 00 eb f0 cc cc").value();
    CHECK(flow.returns == ReturnOffsets{8});
    CHECK(flow.after_first_branch == 6);
    CHECK(flow.jumps_to_start);
}

TEST_CASE("x86-64: a function is rejected if any return may be missed or misplaced") {
    CHECK(x86_flow("74 01 c3 ff e0").error().message == "indirect jump at offset 3");
    CHECK(x86_flow("74 01 c3 e9 00 01 00 00").error().message == "jump out of the function");
    CHECK(x86_flow("74 f0 c3").error().message == "jump out of the function");
    CHECK(x86_flow("74 02 48 89 c3 c3").error().message == "jump into an instruction at offset 4");
    CHECK(x86_flow("c3 62 f1 7c 48 10 c3").error().message == "unknown instruction at offset 1");
    CHECK(x86_flow("c3 b8 00").error().message == "unknown instruction at offset 1");
    CHECK(x86_flow("").error().message == "no return instruction");
}

TEST_CASE("arm64: returns are found, but not in a literal pool or behind a tail call") {
    constexpr uint32_t RET = 0xd65f03c0;
    // ldr x16, [x28, #16]; b.ls +12; ldr w0, +16; ret; bl; b start; a literal
    const ControlFlow flow = arm64_flow({0xf9400b90, 0x54000069, 0x18000080, RET, 0x94000100, 0x17fffffb, RET}).value();
    CHECK(flow.returns == ReturnOffsets{12});
    CHECK(flow.after_first_branch == 8);
    CHECK(flow.jumps_to_start);
    CHECK(arm64_flow({0xd63f0020, RET}).ok());  // blr x1
    CHECK(arm64_flow({RET, 0xd61f0020}).error().message == "indirect jump at offset 4");
    CHECK(arm64_flow({RET, 0x14000100}).error().message == "jump out of the function");
}

}  // namespace
}  // namespace belfry::capture
