#pragma once

#include <concepts>
#include <string>
#include <string_view>

namespace belfry {

/// "1 file", "2 files". Only for nouns whose plural adds an s.
template <std::integral Count>
[[nodiscard]] std::string plural(Count count, std::string_view noun) {
    std::string out = std::to_string(count);
    out.append(" ").append(noun);
    if (count != 1) out.push_back('s');
    return out;
}

}  // namespace belfry
