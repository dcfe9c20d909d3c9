#include "base/setting_names.h"

#include "base/ascii.h"

#include <algorithm>
#include <string>

namespace belfry {

bool controls_data_flow(std::string_view name) {
    constexpr std::string_view PARTS[] = {"relabel", "proxy",  "tls",       "ssl",       "cert",    "tenant",
                                          "oauth",   "filter", "blacklist", "whitelist", "exclude", "redact"};
    // As parts, these would match `author` and `dropdown`.
    constexpr std::string_view WORDS[] = {"_auth_", "_authorization_", "_ca_", "_drop_", "_headers_"};
    const std::string text = "_" + lower(name) + "_";
    const auto occurs = [&](std::string_view part) { return text.find(part) != std::string::npos; };
    return std::ranges::any_of(PARTS, occurs) || std::ranges::any_of(WORDS, occurs);
}

}  // namespace belfry
