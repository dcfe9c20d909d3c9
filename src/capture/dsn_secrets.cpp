#include "capture/dsn_secrets.h"

#include "capture/protocol/row_text.h"

namespace belfry::capture {
namespace {

/// The position in `word` of the byte before the password; `npos` if it has none. An `@` and `host` follow the word.
size_t find_password_separator(std::string_view word, std::string_view host) {
    if (const size_t oracle = word.find("jdbc:oracle:"); oracle != word.npos) return word.find('/', oracle);
    if (const size_t scheme = word.rfind("://"); scheme != word.npos) {
        const size_t colon = word.find_first_of(":/[", scheme + 3);
        if (colon == word.npos || word[colon] != ':') return word.npos;
        const size_t port_end = word.find_first_not_of("0123456789", colon + 1);
        const bool is_port =
            port_end != word.npos && port_end > colon + 1 && word.find_first_of("/?#\\", colon) == port_end;
        return is_port ? word.npos : colon;
    }
    const bool is_database =
        host.starts_with('(') || host.starts_with('/') || host.find(".snowflakecomputing.") != host.npos;
    return is_database ? word.find(':') : word.npos;
}

}  // namespace

std::optional<std::string> redact_dsn_passwords(std::string_view text) {
    constexpr std::string_view DELIMITERS = " \t\r\n\"',<>@";
    std::string out;
    size_t copied = 0;
    for (size_t at = 0; (at = text.find('@', at + 1)) != text.npos;) {
        const size_t begin = text.find_last_of(DELIMITERS, at - 1) + 1;
        const std::string_view word = text.substr(begin, at - begin);
        if (word.find(':') == word.npos || word.ends_with(REDACTED_VALUE)) continue;
        const std::string_view rest = text.substr(at + 1);
        const size_t separator = find_password_separator(word, rest.substr(0, rest.find_first_of(DELIMITERS)));
        if (separator >= word.size() - 1) continue;
        out.append(text.substr(copied, begin + separator + 1 - copied)).append(REDACTED_VALUE);
        copied = at;
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace belfry::capture
