#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace belfry::query {

/// The longest text that stands in every line in which a regular expression (of RE2) is found, as far as it is easily seen:
/// what is in groups is not looked at. "" when there is none of some length.
[[nodiscard]] std::string text_in_all_matches(std::string_view regex);

/// Every line in which the expression is found contains one of these in some letter case. Empty if none are known.
[[nodiscard]] std::vector<std::string> required_alternatives(std::string_view regex);

}  // namespace belfry::query
