#include "capture/field_secrets.h"

#include "base/ascii.h"
#include "capture/protocol/row_text.h"
#include "ingest/traces/secret_prefilter.h"

#include <algorithm>

namespace belfry::capture {
namespace {

bool is_field_name_byte(char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '-' || c == '.' || c == '[' ||
           c == ']' || c == '%';
}

std::string_view after_marker(std::string_view text, std::string_view marker) {
    const size_t at = text.find(marker);
    return at == text.npos ? text.substr(text.size()) : text.substr(at + marker.size());
}

std::string_view without_leading(std::string_view text, std::string_view bytes) {
    return text.substr(std::min(text.size(), text.find_first_not_of(bytes)));
}

/// What the quote or bracket at the start of `text` encloses. The text may be truncated.
std::string_view enclosed_text(std::string_view text) {
    char quote = 0;
    int depth = 0;
    for (size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (c == '\\')
            ++at;
        else if (quote != 0)
            quote = c == quote ? '\0' : quote;
        else if (c == '"' || c == '\'')
            quote = c;
        else
            depth += static_cast<int>(c == '[' || c == '{') - static_cast<int>(c == ']' || c == '}');
        if (quote == 0 && depth == 0) return text.substr(1, at - 1);
    }
    return text.substr(1);
}

/// The rest of the line, and the lines that are nested in it.
std::string_view yaml_value(std::string_view text, size_t indentation) {
    size_t end = text.find('\n');
    for (; end != text.npos; end = text.find('\n', end + 1)) {
        const size_t first = text.find_first_not_of(" \r\n", end);
        if (first == text.npos) break;
        const size_t line = text.rfind('\n', first);
        if (first - line - (text[first] == '-' ? 0 : 1) <= indentation) break;
        end = line;
    }
    return without_leading(text.substr(0, end), " \r\n");
}

std::string_view value_of_field(std::string_view before, std::string_view name, std::string_view after) {
    if ((before.ends_with('"') || before.ends_with('\'')) && after.starts_with(before.back())) {
        const bool may_be_json = after.starts_with("\":");
        before.remove_suffix(1);
        after.remove_prefix(1);
        if (may_be_json && !before.empty() && !before.ends_with('\n')) return {};
    }
    if (before.ends_with("; name=") || before.ends_with(";name=")) {
        after = after_marker(after, "\r\n\r\n");
        return after.substr(0, after.find("\r\n--"));
    }
    std::string_view opening = before;
    if (opening.ends_with(':'))  // an XML namespace
        opening.remove_suffix(1 + trailing_field_name(opening.substr(0, opening.size() - 1)).size());
    if (opening.ends_with('<') && (after.starts_with('>') || after.starts_with(' '))) {
        if (after.substr(0, after.find('>')).ends_with('/')) return {};
        after = after_marker(after, ">");
        const size_t end = after.find(std::string("</").append(before.substr(opening.size())).append(name));
        // The text may be truncated, but in "use <password> here", no element begins.
        const size_t previous = opening.substr(0, opening.size() - 1).find_last_not_of(" \t\r\n");
        const bool is_element = end != after.npos || previous == opening.npos || opening[previous] == '>';
        return is_element ? after.substr(0, end) : std::string_view();
    }
    const size_t line = before.find_last_not_of(" -") + 1;
    const bool has_colon = after.starts_with(": ") || after.starts_with(":\n") || after.starts_with(":\r");
    if (has_colon && (line == 0 || before[line - 1] == '\n')) return yaml_value(after.substr(1), before.size() - line);
    after = without_leading(after, " ");
    if (!after.starts_with(':') && !after.starts_with('=')) return {};
    after = without_leading(after, ":=> ");
    const bool is_enclosed = after.substr(0, 1).find_first_of("\"'[{") == 0 && !after.starts_with(REDACTED_VALUE);
    return is_enclosed ? enclosed_text(after) : std::string_view();
}

}  // namespace

bool is_secret_field(std::string_view name) {
    std::string_view last = name.substr(0, name.find_last_not_of(']') + 1);
    for (size_t end = 0; (end = last.find_first_of(".[%")) != last.npos;) {
        if (is_secret_name(last.substr(0, end))) return true;
        last.remove_prefix(std::min(last.size(), end + (last[end] == '%' ? 3 : 1)));
    }
    if (!is_secret_name(last) && !is_secret_path(name)) return false;
    const std::string plain = lower(last);
    if (plain.ends_with('s')) return !plain.ends_with("allow-credentials");  // of CORS
    if (plain.ends_with("secret_id")) return true;                           // of Vault
    // For these words, the rules for spans tell a secret from `SecretId` and from the shell's directory.
    return last != "PWD" && std::ranges::none_of(std::array{"token", "secret", "pass"},
                                                 [&](const char* word) { return plain.find(word) != plain.npos; });
}

std::string_view trailing_field_name(std::string_view text) {
    return {std::find_if_not(text.rbegin(), text.rend(), is_field_name_byte).base(), text.end()};
}

std::optional<std::string> redact_secret_fields(std::string_view text,
                                                const std::function<bool(std::string_view name)>& is_secret) {
    std::string out;
    size_t copied = 0;
    for (size_t at = 0; (at = text.find_first_of(":=>\"' \r", at)) != text.npos; at = std::max(at + 1, copied)) {
        const std::string_view name = trailing_field_name(text.substr(0, at));
        if (!ingest::may_contain_secret(text.substr(at - name.size(), name.size() + 1)) || name == "PASS" ||
            !is_secret(name))
            continue;
        const std::string_view value = value_of_field(text.substr(0, at - name.size()), name, text.substr(at));
        const std::string_view content = without_leading(value, "'\"");
        const bool is_redacted = content.starts_with(REDACTED_VALUE) && content.size() <= REDACTED_VALUE.size() + 1;
        if (value.empty() || is_redacted) continue;
        const auto begin = static_cast<size_t>(value.data() - text.data());
        out.append(text.substr(copied, begin - copied)).append(REDACTED_VALUE);
        copied = begin + value.size();
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace belfry::capture
