#pragma once

#include <string_view>

namespace belfry {

/// Whether `text[at]` ends an ANSI color sequence such as `\x1b[1;31m`. That `m` is not part of the word that follows.
[[nodiscard]] inline bool ends_color(std::string_view text, size_t at) {
    if (text[at] != 'm') return false;
    while (at > 0 && ((text[at - 1] >= '0' && text[at - 1] <= '9') || text[at - 1] == ';'))
        --at;
    return text.substr(0, at).ends_with("\x1b[");
}

}  // namespace belfry
