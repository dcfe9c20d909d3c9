#pragma once

#include "model/sql_lexer.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Replaces the string literals that are credentials, for statements within other text: a result row, a command line or a body.
/// Empty if there is none.
[[nodiscard]] std::optional<std::string> redact_embedded_sql(std::string_view text);

/// Whether a string or comment holds such a statement, as the body of a function can.
[[nodiscard]] bool has_nested_sql_secret(const model::SqlToken& token);

}  // namespace belfry::capture
