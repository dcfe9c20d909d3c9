#include "capture/pxtrace/kernel_types.h"

#include "base/ascii.h"
#include "base/number.h"
#include "capture/probe/procfs.h"

#include <bpf/btf.h>
#include <sys/socket.h>

#include <algorithm>

namespace belfry::pxtrace {
namespace {

struct IntegerType {
    std::string_view name;
    uint32_t bytes;
    bool is_signed;
};

constexpr IntegerType INTEGER_TYPES[] = {
    {"int8", 1, true},
    {"uint8", 1, false},
    {"int16", 2, true},
    {"uint16", 2, false},
    {"int32", 4, true},
    {"uint32", 4, false},
    {"int64", 8, true},
    {"uint64", 8, false},
    {"char", 1, true},
    {"unsigned char", 1, false},
    {"short", 2, true},
    {"unsigned short", 2, false},
    {"int", 4, true},
    {"unsigned int", 4, false},
    {"unsigned", 4, false},
    {"long", 8, true},
    {"unsigned long", 8, false},
    {"void", 1, false},
};

const IntegerType* find_integer_type(std::string_view name) {
    const auto* found = std::ranges::find(INTEGER_TYPES, name, &IntegerType::name);
    return found == std::end(INTEGER_TYPES) ? nullptr : found;
}

ValueType array_of(const ValueType& element, uint32_t bytes) {
    return {.kind = ValueType::Kind::array, .bytes = bytes, .element = std::make_shared<ValueType>(element)};
}

/// The value of `key` in "field:int fd;\toffset:16;\tsize:8;\tsigned:0;".
std::string_view format_value(std::string_view line, std::string_view key) {
    const size_t found = line.find(key);
    if (found == std::string_view::npos) return {};
    line.remove_prefix(found + key.size());
    return line.substr(0, line.find(';'));
}

uint32_t format_number(std::string_view line, std::string_view key) {
    return static_cast<uint32_t>(parse_uint(format_value(line, key)).value_or(0));
}

}  // namespace

ValueType pointer_to(const ValueType& element) {
    return {.kind = ValueType::Kind::pointer, .is_signed = false, .element = std::make_shared<ValueType>(element)};
}

bool begins_type_name(std::string_view word) {
    return word == "struct" || word == "union" || word == "const" || word.ends_with("_t") ||
           find_integer_type(word) != nullptr;
}

KernelTypes::~KernelTypes() {
    btf__free(btf_);
}

bool KernelTypes::load() {
    if (btf_ == nullptr && !btf_path_.empty()) btf_ = btf__parse_raw(btf_path_.c_str());
    return btf_ != nullptr;
}

ValueType KernelTypes::describe(uint32_t id) const {
    const int resolved = btf__resolve_type(btf_, id);
    if (resolved <= 0) return {.bytes = 1, .is_signed = false};  // void, or a struct that is only declared
    id = static_cast<uint32_t>(resolved);
    const btf_type* type = btf__type_by_id(btf_, id);
    const auto bytes = static_cast<uint32_t>(std::max<int64_t>(btf__resolve_size(btf_, id), 0));
    if (btf_is_ptr(type)) return pointer_to(describe(type->type));
    if (btf_is_array(type)) return array_of(describe(btf_array(type)->type), bytes);
    if (btf_is_composite(type)) return {.kind = ValueType::Kind::record, .bytes = bytes, .btf_id = id};
    return {.bytes = bytes, .is_signed = !btf_is_int(type) || (btf_int_encoding(type) & BTF_INT_SIGNED) != 0};
}

Result<ValueType> KernelTypes::find(std::string_view name, uint64_t asterisks) {
    if (asterisks > 0) return pointer_to(TRY(find(name, asterisks - 1)));
    if (name.starts_with("const ")) name.remove_prefix(name.find(' ') + 1);
    if (const IntegerType* integer = find_integer_type(name))
        return ValueType{.bytes = integer->bytes, .is_signed = integer->is_signed};
    if (!load()) return make_error(Code::invalid, "the type '{}' needs the kernel's BTF, which is unreadable", name);
    const uint32_t kind = name.starts_with("struct ")  ? BTF_KIND_STRUCT
                          : name.starts_with("union ") ? BTF_KIND_UNION
                                                       : BTF_KIND_TYPEDEF;
    const int id = btf__find_by_name_kind(btf_, std::string(name.substr(name.find(' ') + 1)).c_str(), kind);
    if (id <= 0) return make_error(Code::invalid, "the kernel has no type '{}'", name);
    return describe(static_cast<uint32_t>(id));
}

Result<Member> KernelTypes::member(const ValueType& record, std::string_view name) {
    const btf_type* type = btf__type_by_id(btf_, record.btf_id);
    for (uint32_t index = 0; index < btf_vlen(type); ++index) {
        const btf_member& declared = btf_members(type)[index];
        const std::string_view declared_name = btf__name_by_offset(btf_, declared.name_off);
        if (!declared_name.empty() && declared_name != name) continue;
        const Member found{.offset = btf_member_bit_offset(type, index) / 8, .type = describe(declared.type)};
        if (declared_name == name) {
            if (btf_member_bitfield_size(type, index) == 0) return found;
            return make_error(Code::invalid, "the bit field '{}' is not supported", name);
        }
        if (found.type.kind != ValueType::Kind::record) continue;
        Result<Member> inner = member(found.type, name);  // of an anonymous struct or union
        if (inner.ok()) inner->offset += found.offset;
        if (inner.ok() || inner.error().code != Code::not_found) return inner;
    }
    return make_error(Code::not_found, "'{}' has no member '{}'", btf__name_by_offset(btf_, type->name_off), name);
}

Result<Member> KernelTypes::tracepoint_field(std::string_view format, std::string_view name) {
    std::string known;
    for (const std::string_view line : capture::split_nonempty(format, '\n')) {
        const std::string_view declaration = format_value(line, "field:");
        const size_t name_start = declaration.find_last_of(" *") + 1;
        const std::string_view declarator = declaration.substr(name_start);
        const std::string_view field = declarator.substr(0, declarator.find('['));
        if (field.empty() || field.starts_with("common_")) continue;
        known.append(known.empty() ? "" : ", ").append(field);
        if (field != name) continue;

        const uint32_t offset = format_number(line, "offset:");
        const uint32_t bytes = format_number(line, "size:");
        if (declaration.starts_with("__data_loc"))
            return Member{offset, pointer_to({.bytes = 1}), /*is_data_loc=*/true};
        // The size of a system call's argument is always 8, so the declared type takes precedence.
        const auto asterisks = static_cast<uint64_t>(std::ranges::count(declaration, '*'));
        const Result<ValueType> declared =
            find(trim_blanks(declaration.substr(0, std::min(name_start, declaration.find('*')))), asterisks);
        if (field != declarator) return Member{offset, array_of(declared ? *declared : ValueType{.bytes = 1}, bytes)};
        if (declared && declared->is_scalar() && declared->bytes <= bytes) return Member{offset, *declared};
        return Member{offset, {.bytes = bytes, .is_signed = format_number(line, "signed:") == 1}};
    }
    return make_error(Code::invalid, "the tracepoint has no field '{}'; its fields are: {}", name, known);
}

std::optional<int64_t> KernelTypes::constant(std::string_view name) {
    if (name == "AF_INET") return AF_INET;
    if (name == "AF_INET6") return AF_INET6;
    for (uint32_t id = 1; load() && id < btf__type_cnt(btf_); ++id) {
        const btf_type* type = btf__type_by_id(btf_, id);
        for (uint32_t index = 0; btf_is_enum(type) && index < btf_vlen(type); ++index)
            if (btf__name_by_offset(btf_, btf_enum(type)[index].name_off) == name) return btf_enum(type)[index].val;
    }
    return std::nullopt;
}

}  // namespace belfry::pxtrace
