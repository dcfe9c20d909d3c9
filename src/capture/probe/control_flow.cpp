#include "capture/probe/control_flow.h"

#include "capture/protocol/field_reader.h"

#include <algorithm>

namespace belfry::capture {
namespace {

struct MachineInstruction {
    enum class Kind : uint8_t { unknown, plain, ret, branch, jump, indirect_jump, literal_load };

    Kind kind = Kind::unknown;
    size_t size = 0;
    int64_t target = 0;  // relative to the start of the instruction
};
using InstructionKind = MachineInstruction::Kind;

// The operands of each opcode in 64-bit mode (Intel SDM, volume 2, appendix A), sixteen opcodes per group:
//   .  none          m  ModRM             b  imm8      B  ModRM and imm8    z  imm16 or imm32    Z  ModRM and z
//   v  z or imm64    g  group 3 (TEST)    f  group 5   r  return            c  call              p  prefix
//   j  short branch  J  near branch       k  short jump                     K  near jump         x  not accepted
// clang-format off
constexpr std::string_view X86_ONE_BYTE_OPCODES =
    "mmmmbzxxmmmmbzxx" "mmmmbzxxmmmmbzxx" "mmmmbzpxmmmmbzpx" "mmmmbzpxmmmmbzpx"
    "xxxxxxxxxxxxxxxx" "................" "xxxmpppxzZbBxxxx" "jjjjjjjjjjjjjjjj"
    "BZxBmmmmmmmmmmmx" "..........x....." "xxxx....bz......" "bbbbbbbbvvvvvvvv"
    "BBxrxxBZx.xx.bxx" "mmmmxxxxmmmmmmmm" "jjjjxxxxcKxkxxxx" "pxpp..gg..xx..mf";
constexpr std::string_view X86_TWO_BYTE_OPCODES =
    "xxxxx.xxxxx.xmxx" "mmmmmmmmmmmmmmmm" "xxxxxxxxmmmmmmmm" "x.xxxxxxxxxxxxxx"
    "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "BBBBmmm.xxxxmmmm"
    "JJJJJJJJJJJJJJJJ" "mmmmmmmmmmmmmmmm" "xx.mBmxxxxxmBmmm" "mmmmmmmmmxBmmmmm"
    "mmBmBBBm........" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmm" "mmmmmmmmmmmmmmmx";
// clang-format on
static_assert(X86_ONE_BYTE_OPCODES.size() == 256 && X86_TWO_BYTE_OPCODES.size() == 256);
constexpr size_t X86_INSTRUCTION_BYTES_MAX = 15;

/// Consumes the escape bytes or the VEX prefix that `opcode` may begin, and returns the letter of the operands.
char read_x86_operand_form(uint8_t opcode, FieldReader& code) {
    const bool is_vex = opcode == 0xc4 || opcode == 0xc5;
    if (opcode != 0x0f && !is_vex) return X86_ONE_BYTE_OPCODES[opcode];
    int map = opcode == 0xc4 ? code.u8() & 0x1f : 1;
    if (is_vex) code.u8();
    opcode = code.u8();
    if (!is_vex && (opcode == 0x38 || opcode == 0x3a)) {
        map = opcode == 0x38 ? 2 : 3;
        code.u8();
    }
    if (map == 1) return is_vex && X86_TWO_BYTE_OPCODES[opcode] == 'J' ? 'x' : X86_TWO_BYTE_OPCODES[opcode];
    if (map == 2) return 'm';
    return map == 3 ? 'B' : 'x';
}

/// Consumes ModRM, SIB and the displacement, and returns the `reg` field.
int read_x86_modrm(FieldReader& code) {
    const uint8_t modrm = code.u8();
    const int mode = modrm >> 6;
    const int base = (mode != 3 && (modrm & 7) == 4 ? code.u8() : modrm) & 7;
    if (mode == 1) code.bytes(1);
    if (mode == 2 || (mode == 0 && base == 5)) code.bytes(4);
    return modrm >> 3 & 7;
}

MachineInstruction decode_x86_instruction(std::string_view bytes) {
    bytes = bytes.substr(0, X86_INSTRUCTION_BYTES_MAX);
    FieldReader code(bytes);
    bool has_size_prefix = false;
    uint8_t opcode = code.u8();
    for (; X86_ONE_BYTE_OPCODES[opcode] == 'p'; opcode = code.u8())
        has_size_prefix |= opcode == 0x66;
    const bool is_wide = (opcode & 0xf8) == 0x48;
    if ((opcode & 0xf0) == 0x40) opcode = code.u8();  // REX
    const size_t word_bytes = has_size_prefix && !is_wide ? 2 : 4;

    const char form = read_x86_operand_form(opcode, code);
    const auto is_one_of = [form](std::string_view forms) { return forms.find(form) != forms.npos; };
    // Processors disagree about branches with 16-bit operands.
    if (is_one_of("xp") || (is_one_of("rcjJkK") && word_bytes == 2)) return {};
    const int extension = is_one_of("mBZgf") ? read_x86_modrm(code) : 0;
    if ((opcode == 0xc6 || opcode == 0xc7) && extension != 0) return {};  // XABORT and XBEGIN
    if (is_one_of("bB")) code.bytes(1);
    if (is_one_of("zZc")) code.bytes(word_bytes);
    if (form == 'v') code.bytes(is_wide ? 8 : word_bytes);
    if (form == 'g' && extension < 2) code.bytes(opcode == 0xf6 ? 1 : word_bytes);
    const int64_t displacement = is_one_of("jJkK") ? code.signed_le(is_one_of("jk") ? 1 : 4) : 0;
    if (!code.ok()) return {};

    MachineInstruction out{.kind = InstructionKind::plain, .size = bytes.size() - code.rest().size()};
    out.target = static_cast<int64_t>(out.size) + displacement;
    if (form == 'r') out.kind = InstructionKind::ret;
    if (is_one_of("jJ")) out.kind = InstructionKind::branch;
    if (is_one_of("kK")) out.kind = InstructionKind::jump;
    if (form == 'f' && (extension == 4 || extension == 5)) out.kind = InstructionKind::indirect_jump;
    return out;
}

/// Arm Architecture Reference Manual, section C4.1.
MachineInstruction decode_arm64_instruction(std::string_view bytes) {
    constexpr size_t SIZE = 4;
    if (bytes.size() < SIZE) return {};
    const uint64_t word = FieldReader(bytes).le(SIZE);
    const auto relative = [word](InstructionKind kind, int lowest_bit, int bits) {
        const int64_t words = static_cast<int64_t>(word >> lowest_bit << (64 - bits)) >> (64 - bits);
        return MachineInstruction{kind, SIZE, words * 4};
    };
    if (word == 0xd65f03c0) return {InstructionKind::ret, SIZE};
    if ((word & 0xfc000000) == 0x14000000) return relative(InstructionKind::jump, 0, 26);
    if ((word & 0xff000000) == 0x54000000) return relative(InstructionKind::branch, 5, 19);  // B.cond
    if ((word & 0x7e000000) == 0x34000000) return relative(InstructionKind::branch, 5, 19);  // CBZ and CBNZ
    if ((word & 0x7e000000) == 0x36000000) return relative(InstructionKind::branch, 5, 14);  // TBZ and TBNZ
    if ((word & 0x3b000000) == 0x18000000) return relative(InstructionKind::literal_load, 5, 19);
    // Branches to a register, except calls. They include returns with pointer authentication.
    if ((word & 0xfe200000) == 0xd6000000) return {InstructionKind::indirect_jump, SIZE};
    return {InstructionKind::plain, SIZE};
}

}  // namespace

Result<ControlFlow> decode_control_flow(InstructionSet set, std::string_view code) {
    ControlFlow flow;
    std::vector<uint64_t> starts;
    std::vector<uint64_t> targets;
    for (uint64_t at = 0; at < code.size();) {
        const MachineInstruction instruction =
            (set == InstructionSet::x86_64 ? decode_x86_instruction : decode_arm64_instruction)(code.substr(at));
        const uint64_t target = at + static_cast<uint64_t>(instruction.target);
        switch (instruction.kind) {
            case InstructionKind::unknown: return make_error(Code::invalid, "unknown instruction at offset {}", at);
            case InstructionKind::indirect_jump: return make_error(Code::invalid, "indirect jump at offset {}", at);
            case InstructionKind::ret: flow.returns.push_back(at); break;
            case InstructionKind::literal_load:
                if (target <= at) return make_error(Code::invalid, "data among the instructions at offset {}", at);
                code = code.substr(0, target);  // the literal pool follows the instructions
                break;
            case InstructionKind::branch:
                if (!flow.after_first_branch) flow.after_first_branch = at + instruction.size;
                [[fallthrough]];
            case InstructionKind::jump: targets.push_back(target); break;
            case InstructionKind::plain: break;
        }
        starts.push_back(at);
        at += instruction.size;
    }
    for (const uint64_t target : targets) {
        if (target >= code.size()) return make_error(Code::invalid, "jump out of the function");
        if (!std::ranges::binary_search(starts, target))
            return make_error(Code::invalid, "jump into an instruction at offset {}", target);
        flow.jumps_to_start |= target == 0;
    }
    if (flow.returns.empty()) return make_error(Code::invalid, "no return instruction");
    if (flow.after_first_branch == code.size()) flow.after_first_branch.reset();
    return flow;
}

}  // namespace belfry::capture
