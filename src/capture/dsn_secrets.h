#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Redacts the passwords of connection strings that are not valid URLs: those of Oracle, Snowflake and Go's MySQL driver,
/// and a database URL with an unescaped `/` in its password. Returns nothing if the text has none.
[[nodiscard]] std::optional<std::string> redact_dsn_passwords(std::string_view text);

}  // namespace belfry::capture
