#include "capture/pxtrace/generator.h"

#include <sys/socket.h>

#include <algorithm>
#include <array>

namespace belfry::pxtrace {
namespace {

// Offsets in struct pt_regs, by the C calling convention.
#if defined(__aarch64__)
constexpr std::array<int, 6> ARGUMENT_OFFSETS = {0, 8, 16, 24, 32, 40};
constexpr int RETURN_VALUE_OFFSET = 0;
#else
constexpr std::array<int, 6> ARGUMENT_OFFSETS = {112, 104, 96, 88, 72, 64};
constexpr int RETURN_VALUE_OFFSET = 80;
#endif

struct HelperBuiltin {
    std::string_view name;
    bpf_func_id helper;
    int shift_bits = 0;
    uint32_t bytes = 8;
};

constexpr HelperBuiltin HELPER_BUILTINS[] = {
    {"nsecs", BPF_FUNC_ktime_get_ns},
    {"cgroup", BPF_FUNC_get_current_cgroup_id},
    {"tid", BPF_FUNC_get_current_pid_tgid, 0, 4},
    {"uid", BPF_FUNC_get_current_uid_gid, 0, 4},
    {"gid", BPF_FUNC_get_current_uid_gid, 32, 4},
    {"cpu", BPF_FUNC_get_smp_processor_id, 0, 4},
};

Status check_argument_count(const Node& call, size_t most) {
    if (!call.children.empty() && call.children.size() <= most) return {};
    return error_at(call.position, fmt::format("wrong number of arguments for {}()", call.text));
}

Status check_width(const Node& node, const ValueType& type) {
    if (type.bytes == 1 || type.bytes == 2 || type.bytes == 4 || type.bytes == 8) return {};
    return error_at(node.position, fmt::format("values of {} bytes are not supported", type.bytes));
}

}  // namespace

Generator::Typed Generator::builtin(const Node& node) {
    const std::string& name = node.text;
    if (const auto* simple = std::ranges::find(HELPER_BUILTINS, name, &HelperBuiltin::name);
        simple != std::end(HELPER_BUILTINS)) {
        out_.call(simple->helper);
        if (simple->shift_bits != 0) out_.compute(BPF_RSH, r0, simple->shift_bits);
        narrow({.bytes = simple->bytes, .is_signed = false});
        return ValueType();
    }
    if (name == "pid") {
        out_.move(r0, Address{process, -1});
        return ValueType();
    }
    if (name == "comm") {
        const Address text = temporary(STRING_BYTES);
        out_.clear(text, STRING_BYTES);
        out_.move(r1, text);
        out_.move(r2, 16);  // TASK_COMM_LEN
        out_.call(BPF_FUNC_get_current_comm);
        out_.move(r0, text);
        return ValueType{.kind = ValueType::Kind::string};
    }
    if (name == "curtask") {
        out_.call(BPF_FUNC_get_current_task);
        return located(node.position, types_.find("struct task_struct", 1));
    }
    if (name == "probe") return string_literal(node, site_.point.text().substr(0, STRING_BYTES - 1));
    if (name == "args") return error_at(node.position, "'args' must be followed by a field, as in args->fd");
    if (name == "retval" || (name.size() == 4 && name.starts_with("arg"))) return probe_argument(node);
    const std::optional<int64_t> constant = types_.constant(name);
    if (!constant) return error_at(node.position, fmt::format("the builtin or constant '{}' is not supported", name));
    out_.constant(r0, static_cast<uint64_t>(*constant));
    return ValueType();
}

Generator::Typed Generator::probe_argument(const Node& node) {
    const AttachPoint& point = site_.point;
    const auto index = static_cast<size_t>(node.text.back() - '0');
    const bool is_result = node.text == "retval";
    if (point.kind == ProbeKind::tracepoint || is_result != point.is_return())
        return error_at(node.position, fmt::format("'{}' is not available in a {}", node.text, point.provider));
    if (!is_result && index >= ARGUMENT_OFFSETS.size())
        return error_at(node.position, fmt::format("'{}' is not supported; the last argument is arg5", node.text));
    if (point.kind == ProbeKind::raw_tracepoint)
        out_.load(r0, {context, 8 * static_cast<int>(index)});
    else
        out_.load(r0, {context, is_result ? RETURN_VALUE_OFFSET : ARGUMENT_OFFSETS[index]});
    return ValueType();
}

Generator::Typed Generator::function(const Node& node) {
    if (node.text == "str") {
        const Address text = temporary(STRING_BYTES);
        out_.clear(text, STRING_BYTES);
        TRY(read_string(node, text, STRING_BYTES));
        out_.move(r0, text);
        return ValueType{.kind = ValueType::Kind::string};
    }
    if (node.text == "ntop") return ip_address(node);
    if (node.text == "bswap") {
        TRY(check_argument_count(node, 1));
        const uint32_t bytes = TRY(scalar(node.children[0])).bytes;
        if (bytes > 1) out_.swap_bytes(r0, static_cast<int>(bytes));
        return ValueType{.bytes = bytes, .is_signed = false};
    }
    if (node.text == "printf" || node.text == "delete")
        return error_at(node.position, fmt::format("{}() has no value", node.text));
    return error_at(node.position, fmt::format("the function {}() is not supported", node.text));
}

/// The family follows from the size of the address, so the optional first argument is only checked.
Generator::Typed Generator::ip_address(const Node& node) {
    TRY(check_argument_count(node, 2));
    if (node.children.size() == 2) (void)TRY(scalar(node.children[0]));
    const ValueType type = TRY(evaluate(node.children.back()));
    const bool is_array = type.kind == ValueType::Kind::array && (type.bytes == 4 || type.bytes == 16);
    if (!is_array && type.kind != ValueType::Kind::integer)
        return error_at(node.position, "ntop() needs an integer, or an array of 4 or 16 bytes");
    const Address address = temporary(STRING_BYTES);
    out_.clear(address, STRING_BYTES);
    out_.store(address, is_array && type.bytes == 16 ? AF_INET6 : AF_INET);
    if (is_array) {
        out_.move(r2, static_cast<int>(type.bytes));
        read_memory(address + 8, /*is_string=*/false);
    } else {
        narrow({.bytes = 4, .is_signed = false});
        out_.store(address + 8, r0);
    }
    out_.move(r0, address);
    return ValueType{.kind = ValueType::Kind::ip_address};
}

Generator::Typed Generator::member(const Node& node) {
    const Node& object = node.children[0];
    if (object.kind == Node::Kind::name && object.text == "args") return tracepoint_field(node);
    const ValueType type = TRY(evaluate(object));
    const ValueType& record = type.kind == ValueType::Kind::pointer ? *type.element : type;
    if (record.kind != ValueType::Kind::record)
        return error_at(node.position, fmt::format("the member '{}' needs a struct or a pointer to one", node.text));
    const Member found = TRY(located(node.position, types_.member(record, node.text)));
    out_.compute(BPF_ADD, r0, static_cast<int>(found.offset));
    return dereference(node, found.type);
}

Generator::Typed Generator::tracepoint_field(const Node& node) {
    if (site_.point.kind != ProbeKind::tracepoint)
        return error_at(node.children[0].position,
                        fmt::format("'args' is not available in a {}", site_.point.provider));
    const Member field = TRY(located(node.position, types_.tracepoint_field(site_.format, node.text)));
    const Address address{context, static_cast<int>(field.offset)};
    if (field.is_data_loc) {
        out_.load(r0, address, 2);
        out_.compute(BPF_ADD, r0, context);
    } else if (field.type.is_scalar()) {
        TRY(check_width(node, field.type));
        out_.load(r0, address, field.type.bytes);
        narrow(field.type);
    } else {
        out_.move(r0, address);
    }
    if (field.is_data_loc || !field.type.is_scalar()) {
        // The verifier restricts arithmetic on a pointer into the context. A copy that a helper makes is a plain number.
        out_.move(r0, save({}));
        (void)TRY(dereference(node, {}));
    }
    return field.type;
}

Generator::Typed Generator::element(const Node& node) {
    const ValueType sequence = TRY(evaluate(node.children[0]));
    if (!sequence.element) return error_at(node.position, "only an array or a pointer can be indexed");
    const Address base = save(sequence);
    (void)TRY(scalar(node.children[1]));
    out_.compute(BPF_MUL, r0, static_cast<int>(sequence.element->bytes));
    out_.load(r1, base);
    out_.compute(BPF_ADD, r0, r1);
    return dereference(node, *sequence.element);
}

/// Replaces the address in r0 with the scalar there. Unreadable memory gives 0.
Generator::Typed Generator::dereference(const Node& node, const ValueType& type) {
    if (!type.is_scalar()) return type;
    TRY(check_width(node, type));
    const Address copy = temporary(8);
    out_.move(r2, static_cast<int>(type.bytes));
    read_memory(copy, /*is_string=*/false);
    out_.load(r0, copy, type.bytes);
    narrow(type);
    temporary_bytes_ -= 8;
    return type;
}

/// str(address) or str(address, length), into a buffer of `bytes`.
Status Generator::read_string(const Node& call, Address to, int bytes) {
    TRY(check_argument_count(call, 2));
    const ValueType source = TRY(evaluate(call.children[0]));
    if (!source.is_scalar() && !source.is_char_array())
        return error_at(call.children[0].position, "str() needs an address");
    if (call.children.size() == 2) {
        const Address address = save(source);
        (void)TRY(scalar(call.children[1]));
        out_.move(r2, r0);
        const Assembler::Jump positive = out_.jump_if(BPF_JSGE, r2, 0);
        out_.move(r2, 0);
        out_.land(positive);
        const Assembler::Jump fits = out_.jump_if(BPF_JLT, r2, bytes);
        out_.move(r2, bytes - 1);
        out_.land(fits);
        out_.compute(BPF_ADD, r2, 1);
        out_.load(r0, address);
    } else {
        out_.move(r2, bytes);
    }
    read_memory(to, /*is_string=*/true);
    return {};
}

/// Copies r2 bytes from the address in r0. Kernel addresses have their highest bit set on x86-64 and arm64.
void Generator::read_memory(Address to, bool is_string) {
    out_.move(r1, to);
    out_.move(r3, r0);
    const Assembler::Jump in_kernel = out_.jump_if(BPF_JSLT, r0, 0);
    out_.call(is_string ? BPF_FUNC_probe_read_user_str : BPF_FUNC_probe_read_user);
    const Assembler::Jump done = out_.jump();
    out_.land(in_kernel);
    out_.call(is_string ? BPF_FUNC_probe_read_kernel_str : BPF_FUNC_probe_read_kernel);
    out_.land(done);
}

}  // namespace belfry::pxtrace
