#include "capture/binary_secrets.h"

#include "base/hex.h"
#include "capture/protocol/byte_search.h"
#include "capture/protocol/row_text.h"
#include "redact/text.h"

#include <algorithm>
#include <tuple>

namespace belfry::capture {
namespace {

constexpr std::string_view HEX_PREFIXES[] = {"\\x", R"($binary":")"};

size_t next_hex_prefix(std::string_view text, size_t at) {
    if (text.size() < sizeof(ByteVector)) return text.size();  // too short for a name and a value
    return find_byte(text, at, [](ByteVector bytes) { return (bytes == '\\') | (bytes == '$'); });
}

/// Also in UTF-16.
bool has_binary_secret_name(std::string_view bytes) {
    if (contains_secret_name(bytes)) return true;
    if (4 * std::ranges::count(bytes, '\0') <= std::ssize(bytes)) return false;
    std::string narrow(bytes);
    std::erase(narrow, '\0');
    return contains_secret_name(narrow);
}

}  // namespace

bool begins_like_binary(std::string_view text) {
    if (text.size() < 4) return false;
    const auto first = static_cast<uint8_t>(text[0]);
    return first < '\t' || text[3] == '\0' || (first == 'b' && text.starts_with("bplist")) ||
           (first >= 0x80 && text.starts_with("\uFFFD"));
}

std::optional<std::string> redact_binary_secrets(std::string_view text,
                                                 const std::function<bool(std::string_view)>& has_secret) {
    if (begins_like_binary(text) && has_binary_secret_name(text)) return std::string(REDACTED_VALUE);
    redact::Replacements out(text);
    for (size_t at = next_hex_prefix(text, 0); at < text.size(); at = next_hex_prefix(text, at + 1)) {
        for (const std::string_view prefix : HEX_PREFIXES) {
            if (!text.substr(at).starts_with(prefix)) continue;
            const size_t begin = at + prefix.size();
            const std::string_view digits =
                text.substr(begin, text.find_first_not_of("0123456789abcdefABCDEF", begin) - begin);
            std::string bytes(digits.size() / 2, '\0');
            std::ignore = hex_decode(digits, bytes.data());  // truncation can leave an unpaired digit
            if (has_binary_secret_name(bytes) || has_secret(bytes)) out.add(begin, begin + digits.size());
        }
    }
    return out.apply();
}

}  // namespace belfry::capture
