#include "capture/profile/elf_symbols.h"

#include "capture/profile/elf_headers.h"

#include <algorithm>

namespace belfry::capture {
namespace {

/// `pcHeader` in Go's runtime/symtab.go. Offsets are relative to it.
struct GoTableHeader {
    uint32_t magic;
    uint8_t padding[3];
    uint8_t pointer_bytes;
    uint64_t function_count;
    uint64_t file_count;
    uint64_t text_start;  // 0 since Go 1.26
    uint64_t names_offset;
    uint64_t unused_offsets[3];
    uint64_t functions_offset;
};

struct GoFunctionEntry {
    uint32_t start;          // relative to the start of the text
    uint32_t record_offset;  // relative to the first entry; the record's second word is the offset of the name
    uint32_t end;            // the `start` of the next entry
};

constexpr uint32_t GO_1_18_MAGIC = 0xFFFFFFF0;
constexpr uint32_t GO_1_20_MAGIC = 0xFFFFFFF1;
constexpr uint64_t GO_ENTRY_BYTES = 8;
constexpr uint64_t GO_MODULE_TEXT_OFFSET = 176;  // of `text` in `moduledata`

class ElfSymbolReader {
  public:
    explicit ElfSymbolReader(const ReadAt& read) : read_(read), file_(read), elf_(read) {}

    SymbolIndex run() {
        if (!add_symbol_table(SHT_SYMTAB)) {
            add_symbol_table(SHT_DYNSYM);
            add_go_functions();
        }
        index_.sort();
        return std::move(index_);
    }

  private:
    /// `symbol.start` is a virtual address.
    void add(SymbolIndex::Symbol symbol) {
        const std::optional<uint64_t> offset = elf_.code_offset(symbol.start);
        if (!offset) return;
        symbol.start = *offset;
        index_.add(symbol);
    }

    bool add_symbol_table(uint32_t type) {
        return elf_.for_each_symbol(type, [this](const Elf64_Sym& symbol, uint64_t name_offset) {
            if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC)
                add({.start = symbol.st_value, .size = symbol.st_size, .name_offset = name_offset});
        });
    }

    /// With cgo, C code precedes Go's in .text, so the section's address is the last resort.
    uint64_t go_text_start(const GoTableHeader& header) {
        if (header.text_start != 0) return header.text_start;
        if (const Elf64_Shdr* module = elf_.find_section(".go.module")) {
            const uint64_t start = file_.at<uint64_t>(module->sh_offset + GO_MODULE_TEXT_OFFSET).value_or(0);
            if (start != 0) return start;
        }
        const Elf64_Shdr* text = elf_.find_section(".text");
        return text != nullptr ? text->sh_addr : 0;
    }

    void add_go_functions() {
        const Elf64_Shdr* table = elf_.find_section(".gopclntab");
        if (table == nullptr) table = elf_.find_section(".data.rel.ro.gopclntab");
        if (table == nullptr) return;
        const auto header = file_.at<GoTableHeader>(table->sh_offset);
        if (!header || (header->magic != GO_1_18_MAGIC && header->magic != GO_1_20_MAGIC) || header->pointer_bytes != 8)
            return;
        const uint64_t text_start = go_text_start(*header);
        const uint64_t functions = table->sh_offset + header->functions_offset;
        RecordReader records(read_);
        for (uint64_t i = 0; i < std::min<uint64_t>(header->function_count, SymbolIndex::SYMBOLS_MAX + 1); ++i) {
            const auto entry = file_.at<GoFunctionEntry>(functions + i * GO_ENTRY_BYTES);
            if (!entry || entry->end < entry->start) return;
            const auto name = records.at<uint32_t>(functions + entry->record_offset + sizeof(uint32_t));
            if (!name) return;
            add({.start = text_start + entry->start,
                 .size = entry->end - entry->start,
                 .name_offset = table->sh_offset + header->names_offset + *name});
        }
    }

    const ReadAt& read_;
    RecordReader file_;
    ElfHeaders elf_;
    SymbolIndex index_;
};

}  // namespace

SymbolIndex read_elf_symbols(const ReadAt& read) {
    return ElfSymbolReader(read).run();
}

}  // namespace belfry::capture
