#include "capture/profile/symbol_index.h"

#include <algorithm>

namespace belfry::capture {

void SymbolIndex::add(const Symbol& symbol) {
    if (symbol.size == 0 || symbol.size > UINT32_MAX || symbol.name_offset > UINT32_MAX) return;
    if (entries_.size() == SYMBOLS_MAX) {
        truncated_ = true;
        return;
    }
    entries_.push_back({symbol.start, static_cast<uint32_t>(symbol.size), static_cast<uint32_t>(symbol.name_offset)});
}

void SymbolIndex::sort() {
    if (sorted_count_ == entries_.size()) return;
    const auto by_start = [](const Entry& a, const Entry& b) { return a.start < b.start; };
    const auto added = entries_.begin() + static_cast<ptrdiff_t>(sorted_count_);
    std::stable_sort(added, entries_.end(), by_start);
    std::inplace_merge(entries_.begin(), added, entries_.end(), by_start);
    const auto same_start = [](const Entry& a, const Entry& b) { return a.start == b.start; };
    entries_.erase(entries_.begin(), std::unique(entries_.rbegin(), entries_.rend(), same_start).base());
    entries_.shrink_to_fit();
    sorted_count_ = entries_.size();
}

std::optional<SymbolIndex::Symbol> SymbolIndex::symbol_at(uint64_t address) const {
    const auto after = std::upper_bound(entries_.begin(), entries_.end(), address,
                                        [](uint64_t value, const Entry& entry) { return value < entry.start; });
    if (after == entries_.begin()) return std::nullopt;
    const Entry& entry = *std::prev(after);
    if (address - entry.start >= entry.size) return std::nullopt;
    return Symbol{.start = entry.start, .size = entry.size, .name_offset = entry.name_offset};
}

std::optional<uint32_t> SymbolIndex::find(uint64_t address) const {
    const std::optional<Symbol> symbol = symbol_at(address);
    return symbol ? std::optional(static_cast<uint32_t>(symbol->name_offset)) : std::nullopt;
}

}  // namespace belfry::capture
