#include "capture/pxtrace/generator.h"

#include <algorithm>
#include <cstring>

namespace belfry::pxtrace {
namespace {

struct BinaryOperator {
    std::string_view symbol;
    int if_signed;
    int if_unsigned;
    bool is_comparison = false;
};

constexpr BinaryOperator BINARY_OPERATORS[] = {
    {"+", BPF_ADD, BPF_ADD},         {"-", BPF_SUB, BPF_SUB},        {"*", BPF_MUL, BPF_MUL},
    {"/", BPF_DIV, BPF_DIV},         {"%", BPF_MOD, BPF_MOD},        {"&", BPF_AND, BPF_AND},
    {"|", BPF_OR, BPF_OR},           {"^", BPF_XOR, BPF_XOR},        {"<<", BPF_LSH, BPF_LSH},
    {">>", BPF_ARSH, BPF_RSH},       {"==", BPF_JEQ, BPF_JEQ, true}, {"!=", BPF_JNE, BPF_JNE, true},
    {"<", BPF_JSLT, BPF_JLT, true},  {">", BPF_JSGT, BPF_JGT, true}, {"<=", BPF_JSLE, BPF_JLE, true},
    {">=", BPF_JSGE, BPF_JGE, true},
};

/// Narrower integers are extended to signed 64-bit values.
bool is_unsigned_word(const ValueType& type) {
    return !type.is_signed && type.bytes == 8;
}

}  // namespace

Generator::Typed Generator::evaluate(const Node& node) {
    switch (node.kind) {
        case Node::Kind::integer: out_.constant(r0, node.number); return ValueType();
        case Node::Kind::string: return string_literal(node, node.text);
        case Node::Kind::name: return builtin(node);
        case Node::Kind::variable: return read_variable(node);
        case Node::Kind::map: return read_map(node);
        case Node::Kind::call: return function(node);
        case Node::Kind::binary: return node.text == "&&" || node.text == "||" ? logical(node) : binary(node);
        case Node::Kind::conditional: return conditional(node);
        case Node::Kind::member: return member(node);
        case Node::Kind::index: return element(node);
        default: return unary(node);  // or a cast; the parser puts no statement into an expression
    }
}

Generator::Typed Generator::scalar(const Node& node) {
    ValueType type = TRY(evaluate(node));
    if (!type.is_scalar()) return error_at(node.position, "expected an integer or a pointer");
    return type;
}

/// A scalar or a buffer. An array of characters becomes a string.
Generator::Typed Generator::storable(const Node& node) {
    ValueType type = TRY(evaluate(node));
    if (type.is_scalar() || type.is_buffer()) return type;
    if (!type.is_char_array()) return error_at(node.position, "a struct or an array cannot be used as a value");
    const Address text = temporary(STRING_BYTES);
    out_.clear(text, STRING_BYTES);
    out_.move(r2, type.bytes == 0 ? STRING_BYTES : static_cast<int>(std::min<uint32_t>(type.bytes + 1, STRING_BYTES)));
    read_memory(text, /*is_string=*/true);
    out_.move(r0, text);
    return ValueType{.kind = ValueType::Kind::string};
}

Generator::Typed Generator::string_literal(const Node& node, std::string text) {
    if (text.size() >= STRING_BYTES)
        return error_at(node.position, fmt::format("the string exceeds the limit of {} bytes", STRING_BYTES - 1));
    text.resize(STRING_BYTES);
    const Address address = temporary(STRING_BYTES);
    for (int offset = 0; offset < STRING_BYTES; offset += 8) {
        uint64_t word = 0;
        std::memcpy(&word, text.data() + offset, sizeof(word));
        out_.constant(r0, word);
        out_.store(address + offset, r0);
    }
    out_.move(r0, address);
    return ValueType{.kind = ValueType::Kind::string};
}

Generator::Typed Generator::unary(const Node& node) {
    const ValueType operand = TRY(scalar(node.children[0]));
    if (node.kind == Node::Kind::cast) {
        ValueType type = TRY(located(node.position, types_.find(node.text, node.number)));
        if (!type.is_scalar()) return error_at(node.position, "only casts to integers and pointers are supported");
        narrow(type);
        return type;
    }
    if (node.text == "*") {
        if (operand.element) return dereference(node, *operand.element);
        return error_at(node.position, "'*' needs a pointer; use a cast such as (int32 *)");
    }
    if (node.text == "!") {
        out_.move(r1, 0);
        compare(BPF_JEQ);
        return ValueType();
    }
    out_.compute(node.text == "-" ? BPF_MUL : BPF_XOR, r0, -1);
    return ValueType{.is_signed = !is_unsigned_word(operand)};
}

Generator::Typed Generator::binary(const Node& node) {
    const BinaryOperator& operation = *std::ranges::find(BINARY_OPERATORS, node.text, &BinaryOperator::symbol);
    const int before = temporary_bytes_;
    const ValueType left = TRY(storable(node.children[0]));
    temporary_bytes_ = before;
    const Address saved = save(left);
    const ValueType right = TRY(storable(node.children[1]));
    temporary_bytes_ = before;
    if (left.is_buffer() || right.is_buffer()) {
        if (left.kind != right.kind || (node.text != "==" && node.text != "!="))
            return error_at(node.position, "a string can only be compared with another string, by == or !=");
        out_.move(r1, 0);
        for (int offset = 0; offset < STRING_BYTES; offset += 8) {
            out_.load(r2, saved + offset);
            out_.load(r3, {r0, offset});
            out_.compute(BPF_XOR, r2, r3);
            out_.compute(BPF_OR, r1, r2);
        }
        out_.move(r0, 0);
        compare(operation.if_signed);
        return ValueType();
    }

    out_.move(r1, r0);
    out_.load(r0, saved);
    const bool is_shift = node.text == "<<" || node.text == ">>";
    const bool is_signed = !is_unsigned_word(left) && (is_shift || !is_unsigned_word(right));
    const int opcode = is_signed ? operation.if_signed : operation.if_unsigned;
    if (operation.is_comparison) {
        compare(opcode);
        return ValueType();
    }
    const bool moves_pointer = left.element && !right.element && (opcode == BPF_ADD || opcode == BPF_SUB);
    if (moves_pointer) out_.compute(BPF_MUL, r1, static_cast<int>(left.element->bytes));
    if (is_shift) out_.compute(BPF_AND, r1, 63);
    if (is_signed && (opcode == BPF_DIV || opcode == BPF_MOD))
        divide_signed(opcode);
    else
        out_.compute(opcode, r0, r1);
    return moves_pointer ? left : ValueType{.is_signed = is_signed};
}

Generator::Typed Generator::logical(const Node& node) {
    (void)TRY(scalar(node.children[0]));
    const Assembler::Jump decided = out_.jump_if(node.text == "&&" ? BPF_JEQ : BPF_JNE, r0, 0);
    (void)TRY(scalar(node.children[1]));
    out_.land(decided);
    out_.move(r1, 0);
    compare(BPF_JNE);
    return ValueType();
}

Generator::Typed Generator::conditional(const Node& node) {
    (void)TRY(scalar(node.children[0]));
    const Assembler::Jump otherwise = out_.jump_if(BPF_JEQ, r0, 0);
    ValueType yes = TRY(storable(node.children[1]));
    const Assembler::Jump done = out_.jump();
    out_.land(otherwise);
    const ValueType no = TRY(storable(node.children[2]));
    out_.land(done);
    if (yes.kind == no.kind || (yes.is_scalar() && no.is_scalar())) return yes;
    return error_at(node.position, "the two results of '?' have different types");
}

/// r0 = r0 `condition` r1
void Generator::compare(int condition) {
    out_.move(r2, 1);
    const Assembler::Jump holds = out_.jump_if(condition, r0, r1);
    out_.move(r2, 0);
    out_.land(holds);
    out_.move(r0, r2);
}

/// Before Linux 6.6, BPF divides only unsigned numbers. This divides the magnitudes of r0 and r1, and restores the sign.
void Generator::divide_signed(int operation) {
    const auto negate_if = [&](Register number, Register mask) {
        out_.compute(BPF_XOR, number, mask);
        out_.compute(BPF_SUB, number, mask);
    };
    for (const auto& [number, mask] : {std::pair(r0, r2), std::pair(r1, r3)}) {
        out_.move(mask, number);
        out_.compute(BPF_ARSH, mask, 63);
        negate_if(number, mask);
    }
    out_.compute(operation, r0, r1);
    if (operation == BPF_DIV) out_.compute(BPF_XOR, r2, r3);
    negate_if(r0, r2);
}

/// Truncates r0 to the type, and extends it to 64 bits again.
void Generator::narrow(const ValueType& type) {
    if (type.bytes == 0 || type.bytes >= 8) return;
    const int unused_bits = 64 - 8 * static_cast<int>(type.bytes);
    out_.compute(BPF_LSH, r0, unused_bits);
    out_.compute(type.is_signed ? BPF_ARSH : BPF_RSH, r0, unused_bits);
}

}  // namespace belfry::pxtrace
