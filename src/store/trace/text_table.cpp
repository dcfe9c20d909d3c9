#include "store/trace/text_table.h"

#include "base/prefetch.h"

namespace belfry::store {
namespace {

constexpr size_t ARENA_BYTES = 64UL << 10;
constexpr size_t SLOTS_MIN = 1024;

uint32_t tag_of(uint64_t hash) {
    return static_cast<uint32_t>(hash >> 32);
}

}  // namespace

void TextTable::clear() {
    texts_.assign(1, std::string_view());
    hashes_.assign(1, hash64({}));
    slots_.assign(std::max(SLOTS_MIN, slots_.size()), {});
    arena_.clear();
    free_ = nullptr;
    free_bytes_ = 0;
    arena_bytes_ = 0;
}

size_t TextTable::slot_of(std::string_view text, uint64_t hash) const {
    const size_t mask = slots_.size() - 1;
    const uint32_t tag = tag_of(hash);
    size_t at = tag & mask;
    while (slots_[at].id != 0 && (slots_[at].tag != tag || texts_[slots_[at].id] != text))
        at = (at + 1) & mask;
    return at;
}

std::optional<uint32_t> TextTable::find(std::string_view text) const {
    if (text.empty()) return 0;
    const uint32_t id = slots_[slot_of(text, hash64(text))].id;
    return id == 0 ? std::nullopt : std::optional(id);
}

// Each loop asks for the memory that the next one reads: the slots, the texts of those that seem equal, their bytes.
void TextTable::add_all(std::span<Lookup> lookups) {
    const size_t mask = slots_.size() - 1;
    for (Lookup& l : lookups) {
        l.hash = hash64(l.text);
        prefetch_line(&slots_[tag_of(l.hash) & mask]);
    }
    const auto for_equal_tags = [&](const auto& use) {
        for (const Lookup& l : lookups) {
            const Slot slot = slots_[tag_of(l.hash) & mask];
            if (slot.tag == tag_of(l.hash)) use(texts_[slot.id]);
        }
    };
    for_equal_tags([](const std::string_view& text) { prefetch_line(&text); });
    for_equal_tags([](const std::string_view& text) { prefetch_line(text.data()); });
    for (Lookup& l : lookups)
        l.number = add(l.text, l.hash);
}

uint32_t TextTable::add(std::string_view text, uint64_t hash) {
    if (text.empty()) return 0;
    size_t at = slot_of(text, hash);
    if (slots_[at].id != 0) return slots_[at].id;
    if (texts_.size() * 2 > slots_.size()) {
        double_slots();
        at = slot_of(text, hash);
    }
    const auto id = static_cast<uint32_t>(texts_.size());
    slots_[at] = {tag_of(hash), id};
    texts_.push_back(keep(text));
    hashes_.push_back(hash);
    return id;
}

// In the order of the old slots: both halves of the new ones are written from begin to end, and no other memory is read.
void TextTable::double_slots() {
    std::vector<Slot> more(slots_.size() * 2);
    for (const Slot& slot : slots_) {
        if (slot.id == 0) continue;
        size_t place = slot.tag & (more.size() - 1);
        while (more[place].id != 0)
            place = (place + 1) & (more.size() - 1);
        more[place] = slot;
    }
    slots_ = std::move(more);
}

std::string_view TextTable::keep(std::string_view text) {
    if (text.size() > free_bytes_) {
        const size_t bytes = std::max(text.size(), ARENA_BYTES);
        arena_.push_back(std::make_unique_for_overwrite<char[]>(bytes));
        arena_bytes_ += bytes;
        free_ = arena_.back().get();
        free_bytes_ = bytes;
    }
    std::memcpy(free_, text.data(), text.size());
    const std::string_view kept(free_, text.size());
    free_ += text.size();
    free_bytes_ -= text.size();
    return kept;
}

}  // namespace belfry::store
