#include "capture/profile/eh_frame.h"

#include "base/bytes.h"
#include "capture/profile/elf_headers.h"
#include "capture/protocol/field_reader.h"

#include <algorithm>
#include <map>

namespace belfry::capture {
namespace {

// These bound the time and memory that a malformed file can take.
constexpr uint64_t CFI_ENTRIES_MAX = 2 * SymbolIndex::SYMBOLS_MAX;
constexpr uint32_t CFI_ENTRY_BYTES_MAX = 64 << 10;
constexpr size_t CFI_COMMON_ENTRIES_MAX = 4096;  // linkers merge equal ones, and leave about five
constexpr size_t CFI_SAVED_STATES_MAX = 32;

constexpr uint8_t POINTER_FORMAT_MASK = 0x0F;
constexpr uint8_t POINTER_PC_RELATIVE = 0x10;
constexpr size_t CFI_HEADER_BYTES = 8;  // the length, and the distance to the common entry
constexpr size_t CFI_RANGE_BYTES_MAX = 20;

using UnwindBase = UnwindValue::Base;

/// Signed values wrap around.
class CfiReader : public FieldReader {
  public:
    using FieldReader::FieldReader;

    /// Consumes `expected` if it is next.
    bool skip(uint8_t expected) { return rest().starts_with(static_cast<char>(expected)) && !bytes(1).empty(); }

    template <typename T>
    uint64_t fixed() {
        return static_cast<uint64_t>(static_cast<T>(le(sizeof(T))));
    }
    uint64_t uleb() { return leb(false); }
    uint64_t sleb() { return leb(true); }

    /// A DW_EH_PE value, without its base.
    uint64_t pointer(uint8_t encoding) {
        switch (encoding & POINTER_FORMAT_MASK) {
            case 0x0:
            case 0x4:
            case 0xC: return fixed<uint64_t>();
            case 0x1: return uleb();
            case 0x2: return fixed<uint16_t>();
            case 0x3: return fixed<uint32_t>();
            case 0x9: return sleb();
            case 0xA: return fixed<int16_t>();
            case 0xB: return fixed<int32_t>();
            default: fail(); return 0;
        }
    }

  private:
    uint64_t leb(bool is_signed) {
        uint64_t value = 0;
        for (unsigned shift = 0; shift < 64; shift += 7) {
            const uint64_t part = u8();
            value |= (part & 0x7F) << shift;
            if (part >= 0x80) continue;
            return is_signed && (part & 0x40) != 0 && shift < 57 ? value | (UINT64_MAX << (shift + 7)) : value;
        }
        fail();
        return 0;
    }
};

struct CfiHeader {
    uint32_t length;           // of what follows this field
    uint32_t common_distance;  // back from this field; 0 in a common entry
};

/// A common information entry (CIE).
struct CfiCommon {
    uint64_t code_factor = 0;
    uint64_t data_factor = 0;
    uint64_t return_register = 0;
    uint8_t pointer_encoding = 0;
    bool has_augmentation = false;
    bool is_signal_frame = false;
    std::string instructions;
};

/// An entry with its header; empty if it is too short or too long.
std::string read_cfi_entry(const ReadAt& read, uint64_t offset) {
    const uint64_t length = CfiReader(read(offset, sizeof(uint32_t))).fixed<uint32_t>();
    if (length < sizeof(uint32_t) || length > CFI_ENTRY_BYTES_MAX) return "";
    std::string entry = read(offset, sizeof(uint32_t) + length);
    return entry.size() == sizeof(uint32_t) + length ? entry : "";
}

std::optional<CfiCommon> read_cfi_common(const ReadAt& read, uint64_t offset) {
    const std::string entry = read_cfi_entry(read, offset);
    if (entry.empty() || get_le<CfiHeader>(entry.data()).common_distance != 0) return std::nullopt;
    CfiReader in(std::string_view(entry).substr(CFI_HEADER_BYTES));
    const uint8_t version = in.u8();
    const std::string_view augmentation = in.c_string();
    CfiCommon common;
    common.code_factor = in.uleb();
    common.data_factor = in.sleb();
    common.return_register = version == 1 ? in.u8() : in.uleb();
    common.has_augmentation = augmentation.starts_with('z');
    if ((version != 1 && version != 3) || (!augmentation.empty() && !common.has_augmentation)) return std::nullopt;
    CfiReader arguments(common.has_augmentation ? in.bytes(in.uleb()) : "");
    for (const char letter : augmentation) {
        if (letter == 'R') common.pointer_encoding = arguments.u8();
        if (letter == 'P') arguments.pointer(arguments.u8());
        if (letter == 'L') arguments.u8();
        if (letter == 'S') common.is_signal_frame = true;
    }
    if (!in.ok() || !arguments.ok()) return std::nullopt;
    common.instructions = in.rest();
    return common;
}

/// Runs call frame instructions, and tracks only the registers that unwinding needs.
class CfiInterpreter {
  public:
    CfiInterpreter(const CfiCommon& common, uint16_t machine)
        : common_(common), sp_register_(machine == EM_X86_64 ? 7 : 31), fp_register_(machine == EM_X86_64 ? 6 : 29) {
        rule_.is_signal_frame = common.is_signal_frame;
    }

    std::vector<UnwindRow> run(std::string_view instructions) {
        if (!execute_all(common_.instructions)) return {};
        initial_ = rule_;
        if (!execute_all(instructions)) return {};
        advance(0);
        rows_.shrink_to_fit();
        return std::move(rows_);
    }

  private:
    enum Opcode : uint8_t {
        nop = 0x00,
        advance_loc1 = 0x02,
        advance_loc2,
        advance_loc4,
        offset_extended,
        restore_extended,
        undefined,
        same_value,
        in_register,
        remember_state,
        restore_state,
        def_cfa,
        def_cfa_register,
        def_cfa_offset,
        def_cfa_expression,
        expression,
        offset_extended_sf,
        def_cfa_sf,
        def_cfa_offset_sf,
        val_offset,
        val_offset_sf,
        val_expression,
        aarch64_negate_ra_state = 0x2D,
        gnu_args_size,
        // These have an operand in their low six bits.
        advance_loc = 0x40,
        offset = 0x80,
        restore = 0xC0,
    };

    bool execute_all(std::string_view instructions) {
        CfiReader in(instructions);
        while (!in.rest().empty())
            execute(in);
        return in.ok();
    }

    void execute(CfiReader& in) {
        const uint8_t first = in.u8();
        const uint8_t operand = first & 0x3F;
        const auto opcode = static_cast<uint8_t>(first < advance_loc ? first : first - operand);
        switch (opcode) {
            case nop:
            case aarch64_negate_ra_state: return;  // the unwinder strips pointer authentication from every address
            case gnu_args_size: in.uleb(); return;
            case advance_loc: return advance(operand);
            case advance_loc1: return advance(in.fixed<uint8_t>());
            case advance_loc2: return advance(in.fixed<uint16_t>());
            case advance_loc4: return advance(in.fixed<uint32_t>());
            case remember_state:
                if (saved_.size() == CFI_SAVED_STATES_MAX) return in.fail();
                return saved_.push_back(rule_);
            case restore_state:
                if (saved_.empty()) return in.fail();
                rule_ = saved_.back();
                return saved_.pop_back();
            case def_cfa:
            case def_cfa_sf: {
                const UnwindBase base = base_of(in.uleb());
                rule_.cfa = relative_to(base, opcode == def_cfa ? in.uleb() : in.sleb() * common_.data_factor);
                return;
            }
            case def_cfa_register: rule_.cfa = {.base = base_of(in.uleb()), .offset = rule_.cfa.offset}; return;
            case def_cfa_offset: rule_.cfa = relative_to(rule_.cfa.base, in.uleb()); return;
            case def_cfa_offset_sf: rule_.cfa = relative_to(rule_.cfa.base, in.sleb() * common_.data_factor); return;
            case def_cfa_expression: rule_.cfa = parse_expression(in.bytes(in.uleb())); return;
            default: break;
        }
        const uint64_t number = first < advance_loc ? in.uleb() : operand;
        const UnwindValue value = register_value(opcode, number, in);
        if (number == fp_register_) rule_.fp = value;
        if (number == common_.return_register) rule_.return_address = value;
    }

    UnwindValue register_value(uint8_t opcode, uint64_t number, CfiReader& in) const {
        switch (opcode) {
            case offset:
            case offset_extended: return loaded(relative_to(UnwindBase::cfa, in.uleb() * common_.data_factor));
            case offset_extended_sf: return loaded(relative_to(UnwindBase::cfa, in.sleb() * common_.data_factor));
            case val_offset: return relative_to(UnwindBase::cfa, in.uleb() * common_.data_factor);
            case val_offset_sf: return relative_to(UnwindBase::cfa, in.sleb() * common_.data_factor);
            case expression: return loaded(parse_expression(in.bytes(in.uleb())));
            case val_expression: return parse_expression(in.bytes(in.uleb()));
            case in_register: return {.base = base_of(in.uleb())};
            case restore:
            case restore_extended: return number == fp_register_ ? initial_.fp : initial_.return_address;
            case undefined: return {.base = UnwindBase::undefined};
            case same_value: return {};
            default: in.fail(); return {};
        }
    }

    /// Knows the expressions of PLTs, signal frames, realigned stacks and OpenSSL's assembly code.
    [[nodiscard]] UnwindValue parse_expression(std::string_view bytes) const {
        constexpr uint8_t breg0 = 0x70;
        constexpr uint8_t deref = 0x06;
        constexpr uint8_t plus_uconst = 0x23;
        // rsp + 8 + ((rip & 15) >= 11 ? 8 : 0)
        constexpr std::string_view plt("\x77\x08\x80\x00\x3F\x1A\x3B\x2A\x33\x24\x22", 11);
        if (bytes == plt) return {.base = UnwindBase::plt};
        CfiReader in(bytes);
        const UnwindBase base = base_of(static_cast<uint8_t>(in.u8() - breg0));
        UnwindValue value = relative_to(base, in.sleb());
        value.is_loaded = in.skip(deref);
        const uint64_t addend = in.skip(plus_uconst) ? in.uleb() : 0;
        value.addend = static_cast<int16_t>(addend);
        if (!in.ok() || !in.rest().empty() || addend > INT16_MAX) value.base = UnwindBase::unsupported;
        return value;
    }

    [[nodiscard]] UnwindBase base_of(uint64_t number) const {
        if (number == sp_register_) return UnwindBase::sp;
        return number == fp_register_ ? UnwindBase::fp : UnwindBase::unsupported;
    }

    static UnwindValue relative_to(UnwindBase base, uint64_t distance) {
        const auto narrowed = static_cast<int32_t>(distance);
        return {.base = narrowed == static_cast<int64_t>(distance) ? base : UnwindBase::unsupported,
                .offset = narrowed};
    }

    static UnwindValue loaded(UnwindValue address) {
        if (address.is_loaded || address.addend != 0) address.base = UnwindBase::unsupported;
        address.is_loaded = true;
        return address;
    }

    void advance(uint64_t distance) {
        if (rows_.empty() || rows_.back().rule != rule_) rows_.push_back({location_, rule_});
        const uint64_t bytes = std::min<uint64_t>(distance * common_.code_factor, UINT32_MAX - location_);
        location_ += static_cast<uint32_t>(bytes);
    }

    const CfiCommon& common_;
    const uint64_t sp_register_;
    const uint64_t fp_register_;
    UnwindRule rule_;
    UnwindRule initial_;
    std::vector<UnwindRule> saved_;
    uint32_t location_ = 0;
    std::vector<UnwindRow> rows_;
};

}  // namespace

/// Scans the section itself, because static executables can lack the sorted table in .eh_frame_hdr.
EhFrame::EhFrame(const ReadAt& read) {
    ElfHeaders elf(read);
    machine_ = elf.machine();
    const Elf64_Shdr* section = elf.find_section(".eh_frame");
    if (section == nullptr || (machine_ != EM_X86_64 && machine_ != EM_AARCH64)) return;
    RecordReader file(read);
    std::map<uint64_t, uint8_t> encodings;  // by the position of the common entry
    size_t common_entries = 0;
    uint64_t next = 0;
    for (uint64_t i = 0; i < CFI_ENTRIES_MAX && next < section->sh_size; ++i) {
        const uint64_t position = next;
        const uint64_t offset = section->sh_offset + position;
        const auto header = file.at<CfiHeader>(offset);
        if (!header || header->length == 0) break;
        next += sizeof(uint32_t) + header->length;
        if (header->common_distance == 0) {
            if (++common_entries > CFI_COMMON_ENTRIES_MAX) break;
            if (const auto common = read_cfi_common(read, offset)) encodings[position] = common->pointer_encoding;
            continue;
        }
        const auto found = encodings.find(position + sizeof(uint32_t) - header->common_distance);
        if (found == encodings.end()) continue;
        const uint8_t encoding = found->second;
        CfiReader in(file.bytes(offset + CFI_HEADER_BYTES, CFI_RANGE_BYTES_MAX));
        const uint64_t base =
            (encoding & POINTER_PC_RELATIVE) != 0 ? section->sh_addr + position + CFI_HEADER_BYTES : 0;
        const std::optional<uint64_t> start = elf.code_offset(base + in.pointer(encoding));
        const uint64_t size = in.pointer(encoding);
        if (start && in.ok() && encoding <= (POINTER_PC_RELATIVE | POINTER_FORMAT_MASK))
            functions_.add({.start = *start, .size = size, .name_offset = offset});
    }
    functions_.sort();
}

std::vector<UnwindRow> EhFrame::read_rows(const ReadAt& read, uint64_t entry_offset) const {
    const std::string entry = read_cfi_entry(read, entry_offset);
    if (entry.empty()) return {};
    const uint32_t distance = get_le<CfiHeader>(entry.data()).common_distance;
    const std::optional<CfiCommon> common = read_cfi_common(read, entry_offset + sizeof(uint32_t) - distance);
    if (!common) return {};
    CfiReader in(std::string_view(entry).substr(CFI_HEADER_BYTES));
    in.pointer(common->pointer_encoding);  // the start
    in.pointer(common->pointer_encoding);  // the size
    if (common->has_augmentation) in.bytes(in.uleb());
    return in.ok() ? CfiInterpreter(*common, machine_).run(in.rest()) : std::vector<UnwindRow>();
}

std::optional<UnwindRule> find_unwind_rule(std::span<const UnwindRow> rows, uint64_t offset) {
    const auto after =
        std::partition_point(rows.begin(), rows.end(), [offset](const UnwindRow& row) { return row.start <= offset; });
    if (after == rows.begin()) return std::nullopt;
    return std::prev(after)->rule;
}

}  // namespace belfry::capture
