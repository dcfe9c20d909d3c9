#pragma once

#include <linux/bpf.h>

#include <cstdint>
#include <vector>

namespace belfry::pxtrace {

enum class Register : uint8_t {
    r0,  // results
    r1,  // r1 to r5 are the arguments of a call, which overwrites them
    r2,
    r3,
    r4,
    context = 6,
    process,  // the result of the scope filter: the PID plus 1
    event,    // the record that printf fills
    frame = 10,
};

struct Address {
    Register base = Register::frame;
    int offset = 0;

    [[nodiscard]] Address operator+(int bytes) const { return {base, offset + bytes}; }
};

/// Appends BPF instructions (RFC 9669). Jumps go forward only, so every program terminates.
class Assembler {
  public:
    /// The index of a jump whose destination is not set yet.
    using Jump = size_t;

    void compute(int operation, Register to, Register from) { emit(BPF_ALU64 | operation | BPF_X, to, from, 0, 0); }
    void compute(int operation, Register to, int value) { emit(BPF_ALU64 | operation | BPF_K, to, {}, 0, value); }
    void move(Register to, Register from) { compute(BPF_MOV, to, from); }
    void move(Register to, int value) { compute(BPF_MOV, to, value); }
    void move(Register to, Address address) {
        move(to, address.base);
        compute(BPF_ADD, to, address.offset);
    }
    void constant(Register to, uint64_t value) { wide(to, 0, value); }
    /// The loader replaces `map_index` with the map's descriptor.
    void map(Register to, size_t map_index) { wide(to, BPF_PSEUDO_MAP_FD, map_index); }
    void swap_bytes(Register value, int bytes) { emit(BPF_ALU | BPF_END | BPF_TO_BE, value, {}, 0, 8 * bytes); }

    void load(Register to, Address from, uint32_t bytes = 8) {
        const int size = bytes == 1 ? BPF_B : bytes == 2 ? BPF_H : bytes == 4 ? BPF_W : BPF_DW;
        emit(BPF_LDX | BPF_MEM | size, to, from.base, from.offset, 0);
    }
    void store(Address to, Register from) { emit(BPF_STX | BPF_MEM | BPF_DW, to.base, from, to.offset, 0); }
    void store(Address to, int value) { emit(BPF_ST | BPF_MEM | BPF_DW, to.base, {}, to.offset, value); }
    /// `bytes` is a multiple of 8.
    void clear(Address to, int bytes) {
        for (int done = 0; done < bytes; done += 8)
            store(to + done, 0);
    }
    /// `bytes` is a multiple of 8. Overwrites r1.
    void copy(Address to, Address from, int bytes) {
        for (int done = 0; done < bytes; done += 8) {
            load(Register::r1, from + done);
            store(to + done, Register::r1);
        }
    }
    /// Adds 1 to a counter in the value of an array map with one entry. Overwrites r1 and r2.
    void increment(size_t map_index, size_t offset) {
        wide(Register::r1, BPF_PSEUDO_MAP_VALUE, map_index | offset << 32);
        move(Register::r2, 1);
        emit(BPF_STX | BPF_ATOMIC | BPF_DW, Register::r1, Register::r2, 0, BPF_ADD);
    }

    void call(bpf_func_id helper) { emit(BPF_JMP | BPF_CALL, {}, {}, 0, helper); }
    /// Calls the function that begins `distance` instructions after the next one.
    void call_ahead(size_t distance) {
        emit(BPF_JMP | BPF_CALL, {}, Register{BPF_PSEUDO_CALL}, 0, static_cast<int>(distance));
    }
    void exit() { emit(BPF_JMP | BPF_EXIT, {}, {}, 0, 0); }

    [[nodiscard]] Jump jump() { return emit(BPF_JMP | BPF_JA, {}, {}, 0, 0); }
    [[nodiscard]] Jump jump_if(int condition, Register left, int right) {
        return emit(BPF_JMP | condition | BPF_K, left, {}, 0, right);
    }
    [[nodiscard]] Jump jump_if(int condition, Register left, Register right) {
        return emit(BPF_JMP | condition | BPF_X, left, right, 0, 0);
    }
    /// Makes the next instruction the destination.
    void land(Jump from) { code[from].off = static_cast<int16_t>(code.size() - from - 1); }

    std::vector<bpf_insn> code;

  private:
    size_t emit(int opcode, Register to, Register from, int offset, int immediate) {
        bpf_insn& instruction = code.emplace_back();
        instruction.code = static_cast<uint8_t>(opcode);
        instruction.dst_reg = static_cast<uint8_t>(to) & 0xFU;
        instruction.src_reg = static_cast<uint8_t>(from) & 0xFU;
        instruction.off = static_cast<int16_t>(offset);
        instruction.imm = immediate;
        return code.size() - 1;
    }

    void wide(Register to, uint8_t source, uint64_t value) {
        emit(BPF_LD | BPF_DW, to, Register{source}, 0, static_cast<int>(value));
        emit(0, {}, {}, 0, static_cast<int>(value >> 32));
    }
};

}  // namespace belfry::pxtrace
