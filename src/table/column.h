#pragma once

#include "table/types.h"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::table {

/// Strings, stored back to back. Holds less than 4 GiB.
class StringPool {
  public:
    StringPool() = default;
    /// `ends` holds the ascending end offset of each string in `bytes`.
    StringPool(std::string bytes, std::vector<uint32_t> ends) : bytes_(std::move(bytes)), ends_(std::move(ends)) {}

    void push_back(std::string_view text) {
        bytes_.append(text);
        ends_.push_back(static_cast<uint32_t>(bytes_.size()));
    }
    [[nodiscard]] std::string_view operator[](size_t index) const {
        const uint32_t begin = index == 0 ? 0 : ends_[index - 1];
        return {bytes_.data() + begin, ends_[index] - begin};
    }
    [[nodiscard]] size_t size() const { return ends_.size(); }
    [[nodiscard]] size_t memory_bytes() const { return bytes_.capacity() + ends_.capacity() * sizeof(uint32_t); }

  private:
    std::string bytes_;
    std::vector<uint32_t> ends_;
};

/// The values of one column for a batch of rows. Only the member that matches `type` is used.
struct Column {
    Type type = Type::int64;
    std::vector<int64_t> integers;  // BOOLEAN (0 or 1), INT64 and TIME64NS
    std::vector<double> floats;
    std::vector<Uint128> uint128s;
    StringPool strings;
    /// When set, the column is dictionary-encoded: row `i` is entry `codes[i]` of this plain STRING or UINT128 column.
    /// Entries need not be distinct or used.
    std::shared_ptr<const Column> dictionary;
    std::vector<uint32_t> codes;

    [[nodiscard]] size_t size() const;
    [[nodiscard]] std::string_view string_at(size_t row) const {
        return dictionary ? dictionary->strings[codes[row]] : strings[row];
    }
    [[nodiscard]] Uint128 uint128_at(size_t row) const {
        return dictionary ? dictionary->uint128s[codes[row]] : uint128s[row];
    }
    /// Text is valid until the column changes.
    [[nodiscard]] Cell cell_at(size_t row) const;
    /// The cell must match `type`, and the column must have no dictionary.
    void append(const Cell& cell);
    [[nodiscard]] size_t memory_bytes() const;
};

using ColumnPtr = std::shared_ptr<const Column>;

/// Rows in columnar form. Columns are immutable, so copies share them.
struct Batch {
    size_t rows = 0;
    std::vector<ColumnPtr> columns;
};

/// Builds a batch row by row.
class BatchBuilder {
  public:
    explicit BatchBuilder(const Relation& relation);
    /// One cell per field of the relation.
    void append(std::span<const Cell> row);
    void append(std::initializer_list<Cell> row) { append(std::span(row.begin(), row.size())); }
    [[nodiscard]] size_t rows() const { return rows_; }
    /// Returns the rows and leaves the builder empty.
    [[nodiscard]] Batch take();

  private:
    std::vector<Column> columns_;
    size_t rows_ = 0;
};

}  // namespace belfry::table
