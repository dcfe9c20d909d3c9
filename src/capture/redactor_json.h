#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace belfry::redact {
class Scanner;
}

namespace belfry::capture {

/// Follows "..." in the database parsers. It is set aside during redaction, because an open value would absorb it.
inline constexpr std::string_view TRUNCATED_LABEL = " [TRUNCATED]";

[[nodiscard]] inline std::string_view without_truncated_label(std::string_view text) {
    while (text.ends_with(TRUNCATED_LABEL))
        text.remove_suffix(TRUNCATED_LABEL.size());
    return text;
}
inline void append_truncated_label(std::string& text) {
    text.append(text.ends_with("...") ? "" : "...").append(TRUNCATED_LABEL);
}

/// Applies the scanner, and adds the structure that captured data has: JSON, as a whole or within other text, and SQL.
[[nodiscard]] std::optional<std::string> redact_captured_text(const redact::Scanner& scanner,
                                                              std::string_view text,
                                                              bool is_truncated);

/// Decodes the content of a JSON string, which may be truncated. Unpaired surrogates become invalid UTF-8.
[[nodiscard]] std::string unescape_json_string(std::string_view content);

}  // namespace belfry::capture
