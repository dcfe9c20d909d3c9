#pragma once

#include <cstdint>
#include <string_view>

namespace belfry::model {

enum class SqlDialect : uint8_t { pgsql, mysql, cql };

struct SqlToken {
    enum class Kind : uint8_t { end, word, quoted_name, string, number, placeholder, comment, symbol };

    Kind kind = Kind::end;
    std::string_view text;  // with its quotes

    [[nodiscard]] bool is(char symbol) const { return kind == Kind::symbol && text[0] == symbol; }
};

/// Removes the next token and the white space before it from `rest`. A string or comment that is not closed extends
/// to the end, as in a truncated statement.
[[nodiscard]] SqlToken next_sql_token(std::string_view& rest, SqlDialect dialect);

}  // namespace belfry::model
