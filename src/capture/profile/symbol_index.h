#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace belfry::capture {

/// Maps address ranges to the offsets of their names. The names stay in their file, so a symbol takes 16 bytes.
class SymbolIndex {
  public:
    struct Symbol {
        uint64_t start = 0;
        uint64_t size = 0;
        uint64_t name_offset = 0;
    };

    /// Ignores an empty range, and a size or offset of 4 GiB or more.
    void add(const Symbol& symbol);
    /// Call between `add` and `find`. Of symbols with the same start, the one that was added last remains.
    void sort();
    /// The symbol that contains the address.
    [[nodiscard]] std::optional<Symbol> symbol_at(uint64_t address) const;
    /// The name offset of the symbol that contains the address.
    [[nodiscard]] std::optional<uint32_t> find(uint64_t address) const;

    template <typename Visit>
    void for_each(Visit visit) const {
        for (const Entry& entry : entries_)
            visit(Symbol{entry.start, entry.size, entry.name_offset});
    }

    /// Whether symbols were dropped because of SYMBOLS_MAX.
    [[nodiscard]] bool truncated() const { return truncated_; }
    [[nodiscard]] size_t memory_bytes() const { return entries_.capacity() * sizeof(Entry); }

    static constexpr size_t SYMBOLS_MAX = 512 << 10;

  private:
    struct Entry {
        uint64_t start;
        uint32_t size;
        uint32_t name_offset;
    };

    std::vector<Entry> entries_;
    size_t sorted_count_ = 0;
    bool truncated_ = false;
};

}  // namespace belfry::capture
