#include "capture/profile/elf_symbols.h"

#include <elf.h>

#include <algorithm>

namespace belfry::capture {
namespace {

// These bound the time that a malformed file can take.
constexpr uint64_t ELF_SEGMENTS_MAX = 64;
constexpr uint64_t ELF_SECTIONS_MAX = 1024;
constexpr uint64_t ELF_TABLE_ENTRIES_MAX = 4 << 20;
constexpr size_t SECTION_NAME_BYTES_MAX = 32;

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
    explicit ElfSymbolReader(const ReadAt& read) : read_(read), file_(read) {}

    SymbolIndex run() {
        const auto header = file_.at<Elf64_Ehdr>(0);
        if (!header || std::memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 || header->e_ident[EI_CLASS] != ELFCLASS64 ||
            header->e_ident[EI_DATA] != ELFDATA2LSB)
            return {};
        segments_ = read_table<Elf64_Phdr>(header->e_phoff, std::min<uint64_t>(header->e_phnum, ELF_SEGMENTS_MAX));
        std::erase_if(segments_, [](const Elf64_Phdr& s) { return s.p_type != PT_LOAD || (s.p_flags & PF_X) == 0; });
        sections_ = read_table<Elf64_Shdr>(header->e_shoff, std::min<uint64_t>(header->e_shnum, ELF_SECTIONS_MAX));
        if (header->e_shstrndx < sections_.size()) section_names_offset_ = sections_[header->e_shstrndx].sh_offset;
        if (!add_symbol_table(SHT_SYMTAB)) {
            add_symbol_table(SHT_DYNSYM);
            add_go_functions();
        }
        index_.sort();
        return std::move(index_);
    }

  private:
    template <typename T>
    std::vector<T> read_table(uint64_t offset, uint64_t count) {
        std::vector<T> table;
        for (uint64_t i = 0; i < count; ++i) {
            const std::optional<T> entry = file_.at<T>(offset + i * sizeof(T));
            if (!entry) break;
            table.push_back(*entry);
        }
        return table;
    }

    const Elf64_Shdr* find_section(std::string_view name) {
        for (const Elf64_Shdr& section : sections_) {
            const std::string_view text = file_.bytes(section_names_offset_ + section.sh_name, SECTION_NAME_BYTES_MAX);
            if (text.substr(0, text.find('\0')) == name) return &section;
        }
        return nullptr;
    }

    /// `symbol.start` is a virtual address.
    void add(SymbolIndex::Symbol symbol) {
        for (const Elf64_Phdr& segment : segments_) {
            if (symbol.start < segment.p_vaddr || symbol.start - segment.p_vaddr >= segment.p_filesz) continue;
            symbol.start = symbol.start - segment.p_vaddr + segment.p_offset;
            index_.add(symbol);
            return;
        }
    }

    bool add_symbol_table(uint32_t type) {
        const auto table = std::find_if(sections_.begin(), sections_.end(),
                                        [type](const Elf64_Shdr& section) { return section.sh_type == type; });
        if (table == sections_.end() || table->sh_link >= sections_.size()) return false;
        const Elf64_Shdr& names = sections_[table->sh_link];
        const uint64_t count = std::min<uint64_t>(table->sh_size / sizeof(Elf64_Sym), ELF_TABLE_ENTRIES_MAX);
        for (uint64_t i = 0; i < count; ++i) {
            const auto symbol = file_.at<Elf64_Sym>(table->sh_offset + i * sizeof(Elf64_Sym));
            if (!symbol) break;
            if (ELF64_ST_TYPE(symbol->st_info) == STT_FUNC && symbol->st_shndx != SHN_UNDEF &&
                symbol->st_name < names.sh_size)
                add({.start = symbol->st_value,
                     .size = symbol->st_size,
                     .name_offset = names.sh_offset + symbol->st_name});
        }
        return true;
    }

    /// With cgo, C code precedes Go's in .text, so the section's address is the last resort.
    uint64_t go_text_start(const GoTableHeader& header) {
        if (header.text_start != 0) return header.text_start;
        if (const Elf64_Shdr* module = find_section(".go.module")) {
            const uint64_t start = file_.at<uint64_t>(module->sh_offset + GO_MODULE_TEXT_OFFSET).value_or(0);
            if (start != 0) return start;
        }
        const Elf64_Shdr* text = find_section(".text");
        return text != nullptr ? text->sh_addr : 0;
    }

    void add_go_functions() {
        const Elf64_Shdr* table = find_section(".gopclntab");
        if (table == nullptr) table = find_section(".data.rel.ro.gopclntab");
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
    std::vector<Elf64_Phdr> segments_;  // the executable ones
    std::vector<Elf64_Shdr> sections_;
    uint64_t section_names_offset_ = 0;
    SymbolIndex index_;
};

}  // namespace

SymbolIndex read_elf_symbols(const ReadAt& read) {
    return ElfSymbolReader(read).run();
}

}  // namespace belfry::capture
