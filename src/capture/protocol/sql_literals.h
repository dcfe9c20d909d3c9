#pragma once

#include "model/sql_lexer.h"

#include <string>
#include <string_view>

namespace belfry::capture {

struct StatementShape {
    std::string text;
    bool had_strings = false;
    bool is_truncated = false;
};

/// The statement without comments, and with `'?'` for each literal. Unlike `?`, that cannot be mistaken for a parameter.
/// It ends early at a password, and at the first string if the quoting is broken.
[[nodiscard]] StatementShape without_literals(std::string_view sql, bool truncated, model::SqlDialect dialect);

}  // namespace belfry::capture
