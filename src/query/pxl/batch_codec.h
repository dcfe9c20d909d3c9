#pragma once

#include "query/pxl/row_selection.h"
#include "query/pxl/wire_fields.h"
#include "table/column.h"

#include <string>

namespace belfry::pxl {

// Rows on their way between nodes. The format is in docs/internals/fleet.md.

/// Bounds the work for a batch without columns, whose rows take no bytes.
inline constexpr size_t WIRE_BATCH_ROWS_MAX = 1 << 16;

/// Only the dictionary entries that the rows use are written.
void encode_column(const table::Column& column, UsedEntries& scratch, std::string& out);
[[nodiscard]] Result<table::ColumnPtr> decode_column(WireFields& in, table::Type type, size_t rows);

void encode_batch(const table::Batch& batch, UsedEntries& scratch, std::string& out);
[[nodiscard]] Result<table::Batch> decode_batch(std::string_view bytes, const table::Relation& relation);

}  // namespace belfry::pxl
