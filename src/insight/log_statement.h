#pragma once

#include <string>
#include <string_view>

namespace belfry::insight {

/// The part of a line that identifies the statement that logged it: the message and the error of a JSON or logfmt line,
/// or else the first line and the exception at the end of a stack trace. Valid as long as `line` and `buffer`.
[[nodiscard]] std::string_view log_statement_of(std::string_view line, std::string& buffer);

/// LogQL line filters that accept every line whose statement has this pattern.
[[nodiscard]] std::string log_pattern_filters(std::string_view pattern);
/// The pattern, shortened for a sentence.
[[nodiscard]] std::string log_pattern_excerpt(std::string_view pattern);

}  // namespace belfry::insight
