#include "store/table/hot_batch.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "table/short_text.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace belfry::store {
namespace {

constexpr uint32_t SLOT_CODE_BITS = 16;
constexpr uint32_t SLOT_CODE_MASK = (1U << SLOT_CODE_BITS) - 1;
static_assert(SealedBatch::ROWS_MAX * 4 <= SLOT_CODE_MASK, "16 bits of the hash address every slot");

constexpr size_t CACHE_LINE_BYTES = 64;
constexpr size_t PREFETCH_BYTES_MAX = 1024;

/// A batch is larger than the CPU's own cache, and a row appends to more buffers than the hardware prefetcher follows.
void prefetch_for_append(const void* end, size_t bytes) {
    for (size_t at = 0; at < std::min(bytes, PREFETCH_BYTES_MAX); at += CACHE_LINE_BYTES)
        __builtin_prefetch(static_cast<const char*>(end) + CACHE_LINE_BYTES + at, 1);
}

std::string_view entry_bytes_of(const table::Cell& cell, table::Type type) {
    if (type == table::Type::string) return std::get<std::string_view>(cell);
    return {reinterpret_cast<const char*>(&std::get<table::Uint128>(cell)), sizeof(table::Uint128)};
}

}  // namespace

std::string_view HotBatch::HotColumn::entry(size_t code) const {
    const uint32_t begin = code == 0 ? 0 : entries.ends[code - 1];
    return {entries.bytes.data() + begin, entries.ends[code] - begin};
}

void HotBatch::HotColumn::prefetch(std::string_view text) {
    if (entries.ends.size() * 2 >= slots.size()) grow_slots();
    hash = static_cast<uint32_t>(hash64(text)) & SLOT_CODE_MASK;
    __builtin_prefetch(&slots[hash & (slots.size() - 1)], 1);
}

int64_t HotBatch::HotColumn::code_of(std::string_view text) {
    const size_t mask = slots.size() - 1;
    size_t index = hash & mask;
    for (; slots[index] != 0; index = (index + 1) & mask) {
        const uint32_t code = (slots[index] & SLOT_CODE_MASK) - 1;
        if (slots[index] >> SLOT_CODE_BITS == hash && entry(code) == text) return code;
    }
    entries.bytes.append(text);
    prefetch_for_append(entries.bytes.data() + entries.bytes.size(), text.size());
    entries.ends.push_back(narrow<uint32_t>(entries.bytes.size()));
    const auto count = static_cast<uint32_t>(entries.ends.size());
    slots[index] = (hash << SLOT_CODE_BITS) | count;
    return count - 1;
}

void HotBatch::HotColumn::grow_slots() {
    const std::vector<uint32_t> old =
        std::exchange(slots, std::vector<uint32_t>(std::max<size_t>(8, slots.size() * 2)));
    const size_t mask = slots.size() - 1;
    for (const uint32_t slot : old) {
        if (slot == 0) continue;
        size_t index = (slot >> SLOT_CODE_BITS) & mask;
        while (slots[index] != 0)
            index = (index + 1) & mask;
        slots[index] = slot;
    }
}

void HotBatch::HotColumn::clear() {
    // A buffer that was mostly unused is released, so that one large value does not permanently occupy the budget.
    const bool oversized = entries.bytes.size() < entries.bytes.capacity() / 4;
    values.clear();
    entries.bytes.clear();
    entries.ends.clear();
    if (oversized) entries.bytes.shrink_to_fit();
    std::fill(slots.begin(), slots.end(), 0);
}

size_t HotBatch::HotColumn::dictionary_bytes() const {
    return entries.bytes.capacity() + (entries.ends.capacity() + slots.capacity()) * sizeof(uint32_t);
}

HotBatch::HotBatch(const table::Relation& relation) : memory_bytes_(relation.size() * sizeof(HotColumn)) {
    columns_.reserve(relation.size());
    for (const table::Field& field : relation)
        columns_.push_back({.type = field.type});
}

void HotBatch::put(HotColumn& column, int64_t value) {
    if (value == column.last_value && extent_.rows > 0) return;
    std::vector<int64_t>& values = column.values;
    if (values.capacity() <= extent_.rows) {
        memory_bytes_ -= values.capacity() * sizeof(int64_t);
        values.reserve(std::bit_ceil(size_t{extent_.rows} + 1));
        memory_bytes_ += values.capacity() * sizeof(int64_t);
    }
    while (values.size() < extent_.rows)
        values.push_back(column.last_value);
    values.push_back(column.last_value = value);
    prefetch_for_append(values.data() + values.size(), CACHE_LINE_BYTES);
}

[[gnu::flatten]] void HotBatch::append(std::span<const table::Cell> row) {
    INVARIANT(row.size() == columns_.size(), "a row has one cell per column");
    const size_t rows = extent_.rows;
    pending_.clear();
    for (const table::Cell* cell = row.data(); HotColumn & target : columns_) {
        if (!uses_dictionary(target.type)) {
            put(target, target.type == table::Type::float64 ? std::bit_cast<int64_t>(std::get<double>(*cell))
                                                            : std::get<int64_t>(*cell));
        } else if (const std::string_view text = entry_bytes_of(*cell, target.type);
                   rows == 0 || !table::same_text(target.last, text)) {
            memory_bytes_ -= target.dictionary_bytes();
            used_bytes_ -= target.entries.bytes.size();
            target.prefetch(text);
            pending_.emplace_back(&target, text);
        }
        ++cell;
    }
    for (const auto& [target, text] : pending_) {
        const int64_t code = target->code_of(text);
        put(*target, code);
        target->last = target->entry(static_cast<size_t>(code));
        memory_bytes_ += target->dictionary_bytes();
        used_bytes_ += target->entries.bytes.size();
    }
    used_bytes_ += row.size() * sizeof(int64_t);
    const int64_t time_ns = columns_[0].last_value;
    extent_ = {extent_.rows + 1, std::min(extent_.min_ns, time_ns), std::max(extent_.max_ns, time_ns)};
}

table::Column HotBatch::column(size_t index) const {
    const HotColumn& source = columns_[index];
    if (!uses_dictionary(source.type)) {
        std::vector<int64_t> values(extent_.rows, source.last_value);
        std::ranges::copy(source.values, values.begin());
        return make_number_column(source.type, std::move(values));
    }
    std::vector<uint32_t> codes(extent_.rows, static_cast<uint32_t>(source.last_value));
    for (size_t row = 0; row < source.values.size(); ++row)
        codes[row] = static_cast<uint32_t>(source.values[row]);
    return make_dictionary_column(source.type, source.entries, std::move(codes));
}

SealedBatch HotBatch::seal() {
    SealedBatch out{.extent = std::exchange(extent_, {})};
    out.column_ends.reserve(columns_.size());
    used_bytes_ = 0;
    memory_bytes_ = 0;
    for (HotColumn& source : columns_) {
        // A constant has the same encoding for any number of rows.
        if (source.values.size() > 1) source.values.resize(out.extent.rows, source.last_value);
        if (uses_dictionary(source.type))
            encode_dictionary_column(source.values, source.entries, out.bytes);
        else
            encode_integer_column(source.values, out.bytes);
        out.column_ends.push_back(narrow<uint32_t>(out.bytes.size()));
        source.clear();
        memory_bytes_ += sizeof source + source.values.capacity() * sizeof(int64_t) + source.dictionary_bytes();
    }
    out.bytes.shrink_to_fit();
    return out;
}

}  // namespace belfry::store
