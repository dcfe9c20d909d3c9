#include "capture/profile/text_symbols.h"

#include "base/number.h"
#include "capture/probe/procfs.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr uint64_t PERF_MAP_READ_BYTES_MAX = 32 << 20;
constexpr size_t KERNEL_NAMES_BYTES_MAX = 6 << 20;        // a distribution's kernel has about 3 MiB
constexpr uint64_t KERNEL_FUNCTION_BYTES_MAX = 64 << 10;  // kallsyms has no sizes

/// Removes a field and the blanks after it.
std::string_view take_blank_separated(std::string_view& line) {
    const auto is_blank = [](char c) { return c == ' ' || c == '\t'; };
    const std::string_view field(line.begin(), std::ranges::find_if(line, is_blank));
    line = {std::find_if_not(line.begin() + field.size(), line.end(), is_blank), line.end()};
    return field;
}

uint64_t take_hex_field(std::string_view& line) {
    const std::string_view field = take_blank_separated(line);
    return procfs_hex(field.substr(field.starts_with("0x") ? 2 : 0));
}

}  // namespace

uint64_t read_perf_map(const ReadAt& read, uint64_t from, SymbolIndex& index) {
    const auto add = [&index](std::string_view line, uint64_t offset) {
        std::string_view rest = line;
        const uint64_t start = take_hex_field(rest);
        const uint64_t size = take_hex_field(rest);
        if (start != 0 && !rest.empty())
            index.add({.start = start, .size = size, .name_offset = offset + line.size() - rest.size()});
    };
    const uint64_t next = for_each_line(read, from, from + PERF_MAP_READ_BYTES_MAX, add);
    index.sort();
    return next;
}

KernelSymbols::KernelSymbols(const ReadAt& read) {
    for_each_line(read, 0, UINT64_MAX, [this](std::string_view line, uint64_t) {
        const uint64_t start = take_hex_field(line);
        const std::string_view type = take_blank_separated(line);
        const std::string_view name = take_blank_separated(line);
        const bool is_code = type == "t" || type == "T" || type == "w" || type == "W";
        // __pfx_ symbols mark the padding before functions.
        if (start == 0 || !is_code || name.starts_with("__pfx_") || names_.size() > KERNEL_NAMES_BYTES_MAX) return;
        index_.add({.start = start, .size = KERNEL_FUNCTION_BYTES_MAX, .name_offset = names_.size()});
        names_.append(name).push_back('\0');
    });
    index_.sort();
    names_.shrink_to_fit();
}

std::string_view KernelSymbols::find(uint64_t address) const {
    const std::optional<uint32_t> offset = index_.find(address);
    return offset ? std::string_view(names_.c_str() + *offset) : std::string_view();
}

std::optional<CodeMapping> parse_code_mapping(std::string_view line) {
    constexpr std::string_view deleted = " (deleted)";
    const std::string_view range = take_blank_separated(line);
    const std::string_view permissions = take_blank_separated(line);
    const size_t dash = range.find('-');
    if (dash == std::string_view::npos || permissions.size() < 3 || permissions[2] != 'x') return std::nullopt;
    CodeMapping mapping{.start = procfs_hex(range), .end = procfs_hex(range.substr(dash + 1))};
    mapping.file_offset = take_hex_field(line);
    take_blank_separated(line);  // the device
    mapping.inode = parse_uint(take_blank_separated(line)).value_or(0);
    if (line.ends_with(deleted)) line.remove_suffix(deleted.size());
    mapping.path = line;
    return mapping;
}

}  // namespace belfry::capture
