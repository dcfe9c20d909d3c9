#pragma once

#include "base/result.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/narrow_keys.h"
#include "query/pxl/run_context.h"
#include "table/column.h"

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

namespace belfry::pxl {

/// Numbers the distinct keys of a group-by or join from 0, in the order of their first appearance.
///
/// Each key column is reduced to one 64-bit word per row: a number is its own word, and a STRING or UINT128 is interned, once
/// per used dictionary entry. The hash table then compares words only. Without key columns, all rows have the same key.
class KeyIndex {
  public:
    static constexpr uint32_t ABSENT = UINT32_MAX;

    /// `keys` are indexes in `relation`.
    KeyIndex(const table::Relation& relation, std::span<const size_t> keys, RunContext& run);
    ~KeyIndex();

    /// The number of each row's key, valid until the next call. Unknown keys are added.
    [[nodiscard]] Result<std::span<const uint32_t>> insert(const table::Batch& batch, std::span<const size_t> keys);
    /// The same, but an unknown key is `ABSENT`.
    [[nodiscard]] Result<std::span<const uint32_t>> find(const table::Batch& batch, std::span<const size_t> keys);
    [[nodiscard]] size_t size() const { return size_; }
    /// The key columns of the keys `[first, first + count)`.
    [[nodiscard]] std::vector<table::ColumnPtr> key_columns(size_t first, size_t count) const;

  private:
    class Interner;

    [[nodiscard]] Result<std::span<const uint32_t>> look_up(const table::Batch& batch,
                                                            std::span<const size_t> keys,
                                                            bool add);
    [[nodiscard]] Status hash_rows(const table::Batch& batch, std::span<const size_t> keys, bool add);
    void encode_numbers(const table::Column& column, size_t key);
    /// `Width` is the number of key columns, or 0 for any number.
    template <size_t Width>
    void probe(bool add);
    template <size_t Width>
    uint32_t number_of(const uint64_t* key, bool add);
    /// False if two interned columns have too many combinations for `pair_table_`.
    [[nodiscard]] bool fit_pair_table();
    /// For a key of two interned columns, whose numbers are in `first_numbers_` and `batch_numbers_`.
    void probe_pairs(bool add);
    uint32_t add_key(const uint64_t* key, size_t slot);
    /// A single interned column needs no second table: its interned numbers are the key numbers.
    [[nodiscard]] bool is_direct() const { return interners_.size() == 1 && interners_[0]; }
    [[nodiscard]] size_t memory_bytes() const;

    RunContext& run_;
    MemoryCharge charge_;
    std::vector<table::Type> types_;
    std::vector<std::unique_ptr<Interner>> interners_;  // per key column; null for numbers
    std::vector<uint64_t> keys_;                        // the words of each key, back to back
    std::vector<uint32_t> slots_;                       // open addressing; the size is a power of two
    std::vector<uint32_t> pair_table_;                  // a cache of key numbers, indexed by the two interned numbers
    size_t size_ = 0;
    NarrowKeys narrow_keys_;
    std::vector<uint64_t> batch_words_;
    std::vector<uint32_t> first_numbers_;
    std::vector<uint32_t> batch_numbers_;
};

}  // namespace belfry::pxl
