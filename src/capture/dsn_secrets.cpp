#include "capture/dsn_secrets.h"

#include "capture/protocol/row_text.h"

#include <algorithm>

namespace belfry::capture {
namespace {

/// `(host:3306)/db` or `/db`. JSON may escape the slash.
bool is_mysql_address(std::string_view host) {
    host = host.substr(0, host.find('?'));
    std::string_view address = host.substr(0, host.find('/'));
    if (address.ends_with('\\')) address.remove_suffix(1);
    return std::ranges::count(host, '/') == 1 &&
           (address.empty() || (address.starts_with('(') && address.ends_with(')')));
}

/// The colon after the user name in a URL, whose authority begins at `from`.
size_t find_user_colon(std::string_view url, size_t from) {
    const size_t colon = url.find_first_of(":/[", from);
    if (colon == url.npos || url[colon] != ':' || url.find("file:") < from) return url.npos;
    const size_t port_end = url.find_first_not_of("0123456789", colon + 1);
    const bool is_port = port_end != url.npos && port_end > colon + 1 && url.find_first_of("/?#\\", colon) == port_end;
    return is_port || url.substr(colon).starts_with(":${") ? url.npos : colon;
}

/// The position in `word` of the byte before the password; `npos` if it has none. An `@` and `host` follow the word.
size_t find_password_separator(std::string_view word, std::string_view host) {
    if (const size_t oracle = word.find("jdbc:oracle:"); oracle != word.npos) return word.find('/', oracle);
    for (const std::string_view slashes : {"://", R"(:\/\/)"})
        if (const size_t at = word.rfind(slashes); at != word.npos) return find_user_colon(word, at + slashes.size());
    const bool is_regex = word.ends_with("(/") || word.ends_with(":/");
    return (is_mysql_address(host) && !is_regex) || host.find(".snowflakecomputing.") != host.npos ? word.find(':')
                                                                                                   : word.npos;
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
