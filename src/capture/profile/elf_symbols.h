#pragma once

#include "capture/profile/foreign_file.h"
#include "capture/profile/symbol_index.h"

namespace belfry::capture {

/// The functions of a 64-bit little-endian ELF file, from .dynsym, .symtab and, without .symtab, the .gopclntab of
/// Go 1.18 or later. Addresses are file offsets, so they do not depend on where the file is loaded. What is malformed
/// is skipped.
[[nodiscard]] SymbolIndex read_elf_symbols(const ReadAt& read);

}  // namespace belfry::capture
