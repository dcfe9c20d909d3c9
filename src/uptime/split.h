#pragma once

#include <algorithm>
#include <string_view>
#include <vector>

namespace belfry::uptime {

/// The non-empty parts between any of the separators. Valid as long as `text`.
[[nodiscard]] inline std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
    std::vector<std::string_view> out;
    for (size_t begin = 0; begin < text.size();) {
        const size_t end = std::min(text.find_first_of(separators, begin), text.size());
        if (end > begin) out.push_back(text.substr(begin, end - begin));
        begin = end + 1;
    }
    return out;
}

}  // namespace belfry::uptime
