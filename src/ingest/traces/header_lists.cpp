#include "ingest/traces/header_lists.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::ingest {
namespace {

constexpr std::string_view SPACE = " \t\r\n";
constexpr std::string_view QUOTES = "\"'`";

/// From such a name on, a list is taken for headers. ["password", "email"] is more likely a list of field names.
bool is_header_name(std::string_view name) {
    static constexpr std::string_view PREFIXES[] = {"x-", ":", "content-", "accept-", "proxy-"};
    static constexpr std::string_view NAMES[] = {"authorization", "cookie",     "set-cookie", "api-key",
                                                 "user-agent",    "connection", "accept"};
    return name == "Host" || name == "Date" ||
           std::ranges::any_of(NAMES, [&](std::string_view one) { return equals_ignoring_case(name, one); }) ||
           std::ranges::any_of(
               PREFIXES, [&](std::string_view one) { return equals_ignoring_case(name.substr(0, one.size()), one); });
}

/// Also skips the `\n` of a multiline list within a JSON string.
void skip_space(std::string_view& rest) {
    while (!rest.empty()) {
        const size_t size = rest.starts_with("\\n") ? 2 : SPACE.find(rest[0]) != SPACE.npos ? 1 : 0;
        if (size == 0) return;
        rest.remove_prefix(size);
    }
}

/// Consumes a quoted string and the comma after it, and returns its content. In a list within a JSON string, the quotes
/// are escaped. A truncated string ends with the text.
std::optional<std::string_view> take_element(std::string_view& rest) {
    skip_space(rest);
    const bool is_nested = rest.starts_with("\\\"");
    if (!is_nested && (rest.empty() || QUOTES.find(rest[0]) == QUOTES.npos)) return std::nullopt;
    const std::string_view quote = rest.substr(0, is_nested ? 2 : 1);
    const std::string_view escape = is_nested ? "\\\\" : "\\";
    rest.remove_prefix(quote.size());
    size_t end = 0;
    while (end < rest.size() && !rest.substr(end).starts_with(quote)) {
        if (rest.substr(end).starts_with(escape)) end += escape.size();
        end += is_nested && end < rest.size() && rest[end] == '\\' ? 2U : 1U;
    }
    const std::string_view content = rest.substr(0, end);
    rest.remove_prefix(std::min(rest.size(), end + quote.size()));
    skip_space(rest);
    if (rest.starts_with(',')) rest.remove_prefix(1);
    return content;
}

}  // namespace

std::optional<std::string> redact_header_lists(std::string_view text, const model::Pattern& secret_name) {
    std::string out;
    size_t copied = 0;
    for (size_t open = text.find('['); open != text.npos; open = text.find('[', open + 1)) {
        std::string_view rest = text.substr(open + 1);
        bool has_headers = false;
        while (const auto name = take_element(rest)) {
            if (name->find('[') != name->npos) break;  // no header name; this also keeps the scan linear
            const auto value = take_element(rest);
            if (!value) break;
            has_headers = has_headers || is_header_name(*name);
            const auto begin = static_cast<size_t>(value->data() - text.data());
            if (!has_headers && value->find('[') != value->npos) break;
            if (!has_headers) continue;
            open = begin + value->size();
            if (value->empty() || !secret_name.found_in(*name)) continue;
            out.append(text.substr(copied, begin - copied)).append("[token]");
            copied = begin + value->size();
        }
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace belfry::ingest
