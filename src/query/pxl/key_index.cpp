#include "query/pxl/key_index.h"

#include "base/hash.h"
#include "query/pxl/row_buffer.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <limits>

namespace belfry::pxl {
namespace {

constexpr size_t INITIAL_KEY_SLOTS = 64;
constexpr size_t SLOTS_PER_KEY_MIN = 4;  // collisions cost a branch misprediction, and a slot is only four bytes
constexpr size_t PAIR_TABLE_ENTRIES_MAX = 1 << 17;  // fits in the L2 cache

size_t hash_key_words(const uint64_t* words, size_t count) {
    uint64_t hash = 0;
    for (size_t index = 0; index < count; ++index) {
        hash = (hash ^ words[index]) * 0x9e3779b97f4a7c15;
        hash ^= hash >> 32;
    }
    return (hash * 0xd6e8feb86659fd93) >> 32;
}

/// Doubles an open-addressing table of the numbers `[0, count)` if it is too full.
template <typename Hash>
void grow_key_slots(std::vector<uint32_t>& slots, size_t count, const Hash& hash_of) {
    if (count * SLOTS_PER_KEY_MIN <= slots.size()) return;
    slots.assign(slots.size() * 2, KeyIndex::ABSENT);
    const size_t mask = slots.size() - 1;
    for (uint32_t number = 0; number < count; ++number) {
        size_t slot = hash_of(number) & mask;
        while (slots[slot] != KeyIndex::ABSENT)
            slot = (slot + 1) & mask;
        slots[slot] = number;
    }
}

/// Both zeros are one key, and so are all NaNs.
uint64_t key_word_of(double value) {
    if (std::isnan(value)) value = std::numeric_limits<double>::quiet_NaN();
    return value == 0 ? 0 : std::bit_cast<uint64_t>(value);
}

}  // namespace

/// Numbers the distinct values of a STRING or UINT128 column.
class KeyIndex::Interner {
  public:
    explicit Interner(table::Type type) { values_->type = type; }

    /// Writes the number of each row's value, or `ABSENT`.
    Status encode(const table::Column& column, bool add, UsedEntries& used, std::span<uint32_t> numbers) {
        if (!column.dictionary) {
            for (size_t row = 0; row < numbers.size(); ++row)
                numbers[row] = TRY(number_of(column, row, add));
            return {};
        }
        if (column.dictionary->size() <= numbers.size()) return encode_small_dictionary(column, add, numbers);
        used.find(column);
        entry_numbers_.clear();
        for (const uint32_t code : used.codes())
            entry_numbers_.push_back(TRY(number_of(*column.dictionary, code, add)));
        uint32_t* number = numbers.data();
        for (const uint32_t position : used.positions())
            *number++ = entry_numbers_[position];
        return {};
    }
    [[nodiscard]] table::ColumnPtr values() const { return values_; }
    [[nodiscard]] size_t size() const { return hashes_.size(); }
    [[nodiscard]] size_t memory_bytes() const {
        return values_->memory_bytes() + (slots_.capacity() + hashes_.capacity()) * sizeof(uint32_t);
    }

  private:
    /// One pass over the rows, which interns each entry at its first use.
    Status encode_small_dictionary(const table::Column& column, bool add, std::span<uint32_t> numbers) {
        constexpr uint32_t unset = ABSENT - 1;
        entry_numbers_.assign(column.dictionary->size(), unset);
        uint32_t* by_code = entry_numbers_.data();
        uint32_t* number = numbers.data();
        for (const uint32_t code : column.codes) {
            if (by_code[code] == unset) [[unlikely]]
                by_code[code] = TRY(number_of(*column.dictionary, code, add));
            *number++ = by_code[code];
        }
        return {};
    }

    static std::string_view bytes_of(const table::Column& plain, size_t row) {
        if (plain.type == table::Type::string) return plain.strings[row];
        return {reinterpret_cast<const char*>(&plain.uint128s[row]), sizeof(table::Uint128)};
    }

    Result<uint32_t> number_of(const table::Column& plain, size_t row, bool add) {
        const std::string_view bytes = bytes_of(plain, row);
        const auto hash = static_cast<uint32_t>(hash64(bytes));
        const size_t mask = slots_.size() - 1;
        size_t slot = hash & mask;
        for (; slots_[slot] != ABSENT; slot = (slot + 1) & mask) {
            const uint32_t number = slots_[slot];
            if (hashes_[number] == hash && bytes_of(*values_, number) == bytes) return number;
        }
        if (!add) return ABSENT;
        TRY(append_entry(plain, row, *values_));
        const auto number = static_cast<uint32_t>(size());
        slots_[slot] = number;
        hashes_.push_back(hash);
        grow_key_slots(slots_, size(), [&](uint32_t known) { return hashes_[known]; });
        return number;
    }

    std::shared_ptr<table::Column> values_ = std::make_shared<table::Column>();
    std::vector<uint32_t> hashes_;
    std::vector<uint32_t> slots_ = std::vector<uint32_t>(INITIAL_KEY_SLOTS, ABSENT);
    std::vector<uint32_t> entry_numbers_;
};

KeyIndex::KeyIndex(const table::Relation& relation, std::span<const size_t> keys, RunContext& run)
    : run_(run), charge_(run.query), slots_(INITIAL_KEY_SLOTS, ABSENT) {
    for (const size_t key : keys) {
        const table::Type type = relation[key].type;
        types_.push_back(type);
        interners_.push_back(has_dictionary_form(type) ? std::make_unique<Interner>(type) : nullptr);
    }
}

KeyIndex::~KeyIndex() = default;

Result<std::span<const uint32_t>> KeyIndex::insert(const table::Batch& batch, std::span<const size_t> keys) {
    TRY(check_retained_rows(size_ + batch.rows));
    return look_up(batch, keys, true);
}

Result<std::span<const uint32_t>> KeyIndex::find(const table::Batch& batch, std::span<const size_t> keys) {
    return look_up(batch, keys, false);
}

Result<std::span<const uint32_t>> KeyIndex::look_up(const table::Batch& batch, std::span<const size_t> keys, bool add) {
    if (!keys.empty() && narrow_keys_.analyze(batch, keys)) {
        table::Batch distinct{narrow_keys_.first_rows().size(), std::vector<table::ColumnPtr>(batch.columns.size())};
        for (const size_t key : keys)
            distinct.columns[key] = take_rows(batch.columns[key], narrow_keys_.first_rows());
        TRY(hash_rows(distinct, keys, add));
        narrow_keys_.expand(batch_numbers_);
    } else {
        TRY(hash_rows(batch, keys, add));
    }
    TRY(charge_.set(memory_bytes()));
    return std::span<const uint32_t>(batch_numbers_);
}

Status KeyIndex::hash_rows(const table::Batch& batch, std::span<const size_t> keys, bool add) {
    const size_t width = keys.size();
    batch_numbers_.resize(batch.rows);
    if (width == 0) {
        if (add && batch.rows > 0) size_ = 1;
        std::fill(batch_numbers_.begin(), batch_numbers_.end(), size_ == 0 ? ABSENT : 0);
    } else if (is_direct()) {
        TRY(interners_[0]->encode(*batch.columns[keys[0]], add, run_.used_entries, batch_numbers_));
        size_ = interners_[0]->size();
    } else if (width == 2 && interners_[0] && interners_[1]) {
        first_numbers_.resize(batch.rows);
        TRY(interners_[0]->encode(*batch.columns[keys[0]], add, run_.used_entries, first_numbers_));
        TRY(charge_.set(memory_bytes()));
        TRY(interners_[1]->encode(*batch.columns[keys[1]], add, run_.used_entries, batch_numbers_));
        probe_pairs(add);
    } else {
        batch_words_.resize(batch.rows * width);
        for (size_t key = 0; key < width; ++key) {
            const table::Column& column = *batch.columns[keys[key]];
            if (!interners_[key]) {
                encode_numbers(column, key);
                continue;
            }
            TRY(interners_[key]->encode(column, add, run_.used_entries, batch_numbers_));
            TRY(charge_.set(memory_bytes()));
            uint64_t* words = batch_words_.data() + key;
            const uint32_t* numbers = batch_numbers_.data();
#pragma GCC unroll 4
            for (size_t row = 0, rows = batch.rows; row < rows; ++row)
                words[row * width] = numbers[row];
        }
        if (width == 1)
            probe<1>(add);
        else if (width == 2)
            probe<2>(add);
        else
            probe<0>(add);
    }
    return {};
}

void KeyIndex::encode_numbers(const table::Column& column, size_t key) {
    const size_t width = types_.size();
    uint64_t* words = batch_words_.data();
    for (const int64_t value : column.integers)
        words[std::exchange(key, key + width)] = static_cast<uint64_t>(value);
    for (const double value : column.floats)
        words[std::exchange(key, key + width)] = key_word_of(value);
}

template <size_t Width>
[[gnu::always_inline]] inline uint32_t KeyIndex::number_of(const uint64_t* key, bool add) {
    const size_t width = Width == 0 ? types_.size() : Width;
    const auto matches = [&](uint32_t number) {
        const uint64_t* known = keys_.data() + number * width;
        uint64_t difference = 0;
        for (size_t index = 0; index < width; ++index)
            difference |= known[index] ^ key[index];
        return difference == 0;
    };
    const size_t mask = slots_.size() - 1;
    size_t slot = hash_key_words(key, width) & mask;
    while (slots_[slot] != ABSENT && !matches(slots_[slot]))
        slot = (slot + 1) & mask;
    return slots_[slot] == ABSENT && add ? add_key(key, slot) : slots_[slot];
}

template <size_t Width>
void KeyIndex::probe(bool add) {
    const size_t width = Width == 0 ? types_.size() : Width;
    const uint64_t* key = batch_words_.data();
    for (uint32_t& number : batch_numbers_) {
        number = number_of<Width>(key, add);
        key += width;
    }
}

bool KeyIndex::fit_pair_table() {
    const size_t stride = std::bit_ceil(interners_[1]->size());
    const size_t entries = std::bit_ceil(interners_[0]->size()) * stride;
    if (entries > PAIR_TABLE_ENTRIES_MAX) return false;
    // Both factors only grow, so the same size means the same layout.
    if (entries != pair_table_.size()) pair_table_.assign(entries, ABSENT);
    return true;
}

void KeyIndex::probe_pairs(bool add) {
    const uint32_t* first = first_numbers_.data();
    if (!add || !fit_pair_table()) {
        for (uint32_t& number : batch_numbers_)
            number = number_of<2>(std::array<uint64_t, 2>{*first++, number}.data(), add);
        return;
    }
    const size_t stride = std::bit_ceil(interners_[1]->size());
    uint32_t* pairs = pair_table_.data();
    for (uint32_t& number : batch_numbers_) {
        uint32_t& cached = pairs[*first * stride + number];
        if (cached == ABSENT) [[unlikely]]
            cached = number_of<2>(std::array<uint64_t, 2>{*first, number}.data(), true);
        number = cached;
        ++first;
    }
}

uint32_t KeyIndex::add_key(const uint64_t* key, size_t slot) {
    const size_t width = types_.size();
    const auto number = static_cast<uint32_t>(size_++);
    slots_[slot] = number;
    keys_.insert(keys_.end(), key, key + width);
    grow_key_slots(slots_, size_, [&](uint32_t known) { return hash_key_words(&keys_[known * width], width); });
    return number;
}

std::vector<table::ColumnPtr> KeyIndex::key_columns(size_t first, size_t count) const {
    std::vector<table::ColumnPtr> columns;
    for (size_t key = 0; key < types_.size(); ++key) {
        table::Column column{.type = types_[key]};
        if (interners_[key]) column.dictionary = interners_[key]->values();
        for (size_t number = first; number < first + count; ++number) {
            const uint64_t word = is_direct() ? number : keys_[number * types_.size() + key];
            if (column.dictionary)
                column.codes.push_back(static_cast<uint32_t>(word));
            else if (column.type == table::Type::float64)
                column.floats.push_back(std::bit_cast<double>(word));
            else
                column.integers.push_back(static_cast<int64_t>(word));
        }
        columns.push_back(std::make_shared<const table::Column>(std::move(column)));
    }
    return columns;
}

size_t KeyIndex::memory_bytes() const {
    size_t bytes =
        (keys_.capacity() + batch_words_.capacity()) * sizeof(uint64_t) +
        (slots_.capacity() + pair_table_.capacity() + first_numbers_.capacity() + batch_numbers_.capacity()) *
            sizeof(uint32_t);
    for (const auto& interner : interners_)
        if (interner) bytes += interner->memory_bytes();
    return bytes;
}

}  // namespace belfry::pxl
