#pragma once

#include "capture/profile/foreign_file.h"
#include "capture/profile/symbol_index.h"

namespace belfry::capture {

/// Adds the lines "START SIZE name" of a JIT compiler's perf map that begin at `from` or later, and returns the offset
/// to continue at. One call reads at most 32 MiB.
[[nodiscard]] uint64_t read_perf_map(const ReadAt& read, uint64_t from, SymbolIndex& index);

/// The functions of /proc/kallsyms.
class KernelSymbols {
  public:
    KernelSymbols() = default;
    /// There are no symbols if the kernel hides their addresses.
    explicit KernelSymbols(const ReadAt& read);

    /// Empty if the address is unknown.
    [[nodiscard]] std::string_view find(uint64_t address) const;
    [[nodiscard]] bool empty() const { return names_.empty(); }
    [[nodiscard]] size_t memory_bytes() const { return index_.memory_bytes() + names_.capacity(); }

  private:
    SymbolIndex index_;
    std::string names_;  // each ends with a zero byte
};

/// A range of executable memory.
struct CodeMapping {
    uint64_t start = 0;
    uint64_t end = 0;
    uint64_t file_offset = 0;
    uint64_t inode = 0;  // 0 for anonymous memory
    std::string path;    // or a name such as [vdso]; without " (deleted)"

    [[nodiscard]] std::string_view file_name() const { return std::string_view(path).substr(path.rfind('/') + 1); }
    [[nodiscard]] bool is_anonymous() const { return path.empty(); }
};

/// Nothing if the line of /proc/PID/maps is malformed or the range is not executable.
[[nodiscard]] std::optional<CodeMapping> parse_code_mapping(std::string_view line);

}  // namespace belfry::capture
