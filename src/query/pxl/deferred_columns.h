#pragma once

#include "base/result.h"
#include "query/pxl/row_selection.h"
#include "query/pxl/source.h"

#include <memory>
#include <numeric>
#include <vector>

namespace belfry::pxl {

/// Late materialization of the scan batch that is being pushed through the operators. A column that its source has deferred
/// travels as a placeholder: a dictionary column whose codes are row numbers and whose dictionary is empty. Its rows can be
/// gathered as usual, but its values must be loaded before they are read. One thread.
class DeferredColumns {
  public:
    /// Replaces the null columns of `batch` with placeholders. `loader` stays valid until `clear`.
    void defer(table::Batch& batch, const ColumnLoader& loader) {
        loader_ = &loader;
        for (size_t position = 0; position < batch.columns.size(); ++position) {
            if (batch.columns[position]) continue;
            table::Column placeholder{.type = table::Type::string,
                                      .dictionary = std::make_shared<const table::Column>(),
                                      .codes = std::vector<uint32_t>(batch.rows)};
            std::iota(placeholder.codes.begin(), placeholder.codes.end(), 0);
            batch.columns[position] = std::make_shared<const table::Column>(std::move(placeholder));
            entries_.push_back({.position = position, .placeholder = batch.columns[position]});
        }
    }
    void clear() { entries_.clear(); }
    [[nodiscard]] bool empty() const { return entries_.empty(); }

    /// The values of a placeholder, or any other column as it is. A source column is decoded at most once.
    [[nodiscard]] Result<table::ColumnPtr> load(const table::ColumnPtr& column) {
        for (Entry& entry : entries_) {
            if (column->dictionary != entry.placeholder->dictionary) continue;
            if (!entry.values) entry.values = TRY((*loader_)(entry.position));
            return column == entry.placeholder ? entry.values : take_rows(entry.values, column->codes);
        }
        return column;
    }
    [[nodiscard]] Result<table::Batch> load(table::Batch batch) {
        for (table::ColumnPtr& column : batch.columns)
            column = TRY(load(column));
        return batch;
    }

  private:
    struct Entry {
        size_t position = 0;
        table::ColumnPtr placeholder;
        table::ColumnPtr values;  // null until loaded
    };

    const ColumnLoader* loader_ = nullptr;
    std::vector<Entry> entries_;
};

}  // namespace belfry::pxl
