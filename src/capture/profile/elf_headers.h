#pragma once

#include "capture/profile/foreign_file.h"

#include <elf.h>

#include <vector>

namespace belfry::capture {

/// The code segments and the sections of a 64-bit little-endian ELF file. Any other file has none.
class ElfHeaders {
  public:
    explicit ElfHeaders(const ReadAt& read);

    [[nodiscard]] uint16_t machine() const { return machine_; }
    /// Null if there is none. Valid as long as this.
    [[nodiscard]] const Elf64_Shdr* find_section(std::string_view name);
    /// The file offset of a virtual address; nothing outside of the code segments.
    [[nodiscard]] std::optional<uint64_t> code_offset(uint64_t address) const;
    /// Visits the defined symbols of SHT_SYMTAB or SHT_DYNSYM, with the file offsets of their names. False if the file
    /// has no such table.
    bool for_each_symbol(uint32_t table_type, const std::function<void(const Elf64_Sym&, uint64_t name_offset)>& visit);

  private:
    RecordReader file_;
    uint16_t machine_ = EM_NONE;
    std::vector<Elf64_Phdr> segments_;
    std::vector<Elf64_Shdr> sections_;
    uint64_t section_names_offset_ = 0;
};

}  // namespace belfry::capture
