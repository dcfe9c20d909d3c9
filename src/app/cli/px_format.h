#pragma once

#include "base/json.h"

#include <string>
#include <string_view>
#include <vector>

// The values of PxL results as text. Captured text comes from the network, so none of these lets it control a terminal.

namespace belfry::app {

struct PxColumn {
    std::string name;
    std::string type;      // "INT64"
    std::string semantic;  // "ST_BYTES"
};

[[nodiscard]] std::vector<PxColumn> read_px_columns(const JsonView& columns);

/// A longer table cell is shortened and ends with "...".
inline constexpr size_t PX_CELL_CHARACTERS_MAX = 100;

[[nodiscard]] size_t character_count(std::string_view text);
/// The characters [skipped, skipped + count) of a UTF-8 text.
[[nodiscard]] std::string_view character_range(std::string_view text, size_t skipped, size_t count);

/// For people: with the unit of its semantic type, such as "1.5 ms" or "12 KiB".
[[nodiscard]] std::string px_table_cell(const PxColumn& column, const JsonView& value);
/// A header line and one line per row, aligned, without line feeds. Columns are at least as wide as `widths`, which grows.
[[nodiscard]] std::vector<std::string> px_table_lines(const std::vector<PxColumn>& columns,
                                                      const std::vector<JsonView>& rows,
                                                      std::vector<size_t>& widths);

/// Numbers stay exact and times are RFC 3339. Text that a spreadsheet would run as a formula gets a leading apostrophe.
[[nodiscard]] std::string px_csv_header(const std::vector<PxColumn>& columns);
[[nodiscard]] std::string px_csv_row(const std::vector<PxColumn>& columns, const JsonView& row);
/// One object, with the table's name in `_tableName_`.
[[nodiscard]] std::string px_json_row(std::string_view table,
                                      const std::vector<PxColumn>& columns,
                                      const JsonView& row);

}  // namespace belfry::app
