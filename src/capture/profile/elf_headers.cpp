#include "capture/profile/elf_headers.h"

#include <algorithm>

namespace belfry::capture {
namespace {

// These bound the time that a malformed file can take.
constexpr uint64_t ELF_SEGMENTS_MAX = 64;
constexpr uint64_t ELF_SECTIONS_MAX = 1024;
constexpr uint64_t ELF_TABLE_ENTRIES_MAX = 4 << 20;
constexpr size_t SECTION_NAME_BYTES_MAX = 32;

template <typename T>
std::vector<T> read_header_table(RecordReader& file, uint64_t offset, uint64_t count) {
    std::vector<T> table;
    for (uint64_t i = 0; i < count; ++i) {
        const std::optional<T> entry = file.at<T>(offset + i * sizeof(T));
        if (!entry) break;
        table.push_back(*entry);
    }
    return table;
}

}  // namespace

ElfHeaders::ElfHeaders(const ReadAt& read) : file_(read) {
    const auto header = file_.at<Elf64_Ehdr>(0);
    if (!header || std::memcmp(header->e_ident, ELFMAG, SELFMAG) != 0 || header->e_ident[EI_CLASS] != ELFCLASS64 ||
        header->e_ident[EI_DATA] != ELFDATA2LSB)
        return;
    machine_ = header->e_machine;
    segments_ =
        read_header_table<Elf64_Phdr>(file_, header->e_phoff, std::min<uint64_t>(header->e_phnum, ELF_SEGMENTS_MAX));
    std::erase_if(segments_, [](const Elf64_Phdr& s) { return s.p_type != PT_LOAD || (s.p_flags & PF_X) == 0; });
    sections_ =
        read_header_table<Elf64_Shdr>(file_, header->e_shoff, std::min<uint64_t>(header->e_shnum, ELF_SECTIONS_MAX));
    if (header->e_shstrndx < sections_.size()) section_names_offset_ = sections_[header->e_shstrndx].sh_offset;
}

const Elf64_Shdr* ElfHeaders::find_section(std::string_view name) {
    for (const Elf64_Shdr& section : sections_) {
        const std::string_view text = file_.bytes(section_names_offset_ + section.sh_name, SECTION_NAME_BYTES_MAX);
        if (text.substr(0, text.find('\0')) == name) return &section;
    }
    return nullptr;
}

std::optional<uint64_t> ElfHeaders::code_offset(uint64_t address) const {
    for (const Elf64_Phdr& segment : segments_) {
        if (address >= segment.p_vaddr && address - segment.p_vaddr < segment.p_filesz)
            return address - segment.p_vaddr + segment.p_offset;
    }
    return std::nullopt;
}

bool ElfHeaders::for_each_symbol(uint32_t table_type,
                                 const std::function<void(const Elf64_Sym&, uint64_t name_offset)>& visit) {
    const auto table = std::find_if(sections_.begin(), sections_.end(),
                                    [table_type](const Elf64_Shdr& section) { return section.sh_type == table_type; });
    if (table == sections_.end() || table->sh_link >= sections_.size()) return false;
    const Elf64_Shdr& names = sections_[table->sh_link];
    const uint64_t count = std::min<uint64_t>(table->sh_size / sizeof(Elf64_Sym), ELF_TABLE_ENTRIES_MAX);
    for (uint64_t i = 0; i < count; ++i) {
        const auto symbol = file_.at<Elf64_Sym>(table->sh_offset + i * sizeof(Elf64_Sym));
        if (!symbol) break;
        if (symbol->st_shndx != SHN_UNDEF && symbol->st_name < names.sh_size)
            visit(*symbol, names.sh_offset + symbol->st_name);
    }
    return true;
}

}  // namespace belfry::capture
