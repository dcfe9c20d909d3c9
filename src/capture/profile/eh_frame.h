#pragma once

#include "capture/profile/foreign_file.h"
#include "capture/profile/symbol_index.h"

#include <span>

namespace belfry::capture {

/// A value that is derived from a frame's registers.
struct UnwindValue {
    enum class Base : uint8_t {
        unchanged,    // the register still has the caller's value
        undefined,    // as a return address: this is the outermost frame
        unsupported,  // needs another register or a general DWARF expression
        cfa,
        sp,
        fp,
        plt,  // as a CFA: that of an x86-64 PLT entry, which depends on the position in the entry
    };
    Base base = Base::unchanged;
    bool is_loaded = false;  // the value is in memory at base + offset
    int16_t addend = 0;      // applied last
    int32_t offset = 0;

    bool operator==(const UnwindValue&) const = default;
};

/// How to find the caller's registers. The canonical frame address (CFA) is its stack pointer.
struct UnwindRule {
    UnwindValue cfa{.base = UnwindValue::Base::unsupported};
    UnwindValue fp;
    UnwindValue return_address;
    bool is_signal_frame = false;  // the return address is the interrupted instruction

    bool operator==(const UnwindRule&) const = default;
};

/// A rule applies up to the start of the next row.
struct UnwindRow {
    uint32_t start = 0;  // relative to the function
    UnwindRule rule;
};

/// The .eh_frame section of an x86-64 or arm64 ELF file: DWARF 5 section 6.4, with the changes of the Linux Standard
/// Base, "Exception Frames". Only an index is in memory. What is malformed is skipped.
class EhFrame {
  public:
    EhFrame() = default;
    explicit EhFrame(const ReadAt& read);

    /// The functions by file offset. Their `name_offset` identifies their frame description entry (FDE).
    [[nodiscard]] const SymbolIndex& functions() const { return functions_; }
    /// Empty if the entry is malformed.
    [[nodiscard]] std::vector<UnwindRow> read_rows(const ReadAt& read, uint64_t entry_offset) const;

  private:
    uint16_t machine_ = 0;
    SymbolIndex functions_;
};

/// `offset` is relative to the function.
[[nodiscard]] std::optional<UnwindRule> find_unwind_rule(std::span<const UnwindRow> rows, uint64_t offset);

}  // namespace belfry::capture
