#pragma once

#include "base/result.h"
#include "query/pxl/compiler.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::pxl {

struct Token {
    /// A `setting` is a `#px:set` line; its text is what follows those words.
    enum class Kind : uint8_t { name, number, string, symbol, setting, newline, indent, dedent, end };

    Kind kind = Kind::end;
    std::string text;  // of a string: its value
    SourcePosition position;
    bool starts_line = false;
};

/// Splits a script by Python's rules. The last token is `end`.
[[nodiscard]] Result<std::vector<Token>> tokenize(std::string_view script, SourcePosition& error_position);

}  // namespace belfry::pxl
