#pragma once

#include "capture/pxtrace/ast.h"

#include <string_view>

namespace belfry::pxtrace {

struct Token {
    enum class Kind : uint8_t { end, attach_point, word, variable, map, integer, string, symbol };
    Kind kind = Kind::end;
    Position position;
    std::string text;  // of a string: without quotes and escapes
    uint64_t number = 0;
};

/// Skips comments and `#include` lines. The last token is `end`.
[[nodiscard]] Result<std::vector<Token>> tokenize(std::string_view program);

}  // namespace belfry::pxtrace
