#include "capture/url_secrets.h"

#include "base/ascii.h"
#include "capture/field_secrets.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr std::string_view SECRET_PARAMETERS[] = {"pass",
                                                  "pw",
                                                  "jwt",
                                                  "auth",
                                                  "otp",
                                                  "pin",
                                                  "cvv",
                                                  "cvc",
                                                  "samlresponse",
                                                  "ticket",
                                                  "_xsrf",
                                                  "credentials",
                                                  "client_assertion",
                                                  "code_verifier",
                                                  "sid",
                                                  "session",
                                                  "sessid",
                                                  "sessionid",
                                                  "session_id",
                                                  "jsessionid",
                                                  "phpsessid",
                                                  "subscription-key",
                                                  "oauth_signature"};
/// At the start of a text, where a form's first field is, these are more likely ordinary: `code=404`.
constexpr std::string_view AMBIGUOUS_PARAMETERS[] = {"key", "code"};
constexpr std::string_view PARAMETER_VALUE_ENDS = "&;#\"'<\\ \t\r\n";
constexpr std::string_view ESCAPED_AMPERSAND = "\\u0026";  // in Go's JSON

/// Whether `before`, the text before a `=`, ends with the name of a secret parameter.
bool ends_with_secret_parameter(std::string_view before) {
    // `user[pass]`, also percent-encoded
    const size_t bracket_bytes = before.ends_with(']') ? 1 : before.ends_with("%5D") || before.ends_with("%5d") ? 3 : 0;
    before.remove_suffix(bracket_bytes);
    if (before.empty()) return false;
    const auto is_name = [&](std::string_view name, bool may_be_first) {
        if ((before.back() | 0x20) != name.back() || before.size() < name.size()) return false;
        const std::string_view rest = before.substr(0, before.size() - name.size());
        if (!equals_ignoring_case(before.substr(rest.size()), name)) return false;
        if (bracket_bytes > 0)
            return may_be_first && (rest.ends_with('[') || rest.ends_with("%5B") || rest.ends_with("%5b"));
        if (rest.empty()) return may_be_first;
        return rest.back() == '?' || rest.back() == '&' || rest.back() == ';' || rest.ends_with(ESCAPED_AMPERSAND);
    };
    return std::ranges::any_of(SECRET_PARAMETERS, [&](std::string_view name) { return is_name(name, true); }) ||
           std::ranges::any_of(AMBIGUOUS_PARAMETERS, [&](std::string_view name) { return is_name(name, false); });
}

bool ends_with_secret_field(std::string_view before) {
    const std::string_view name = trailing_field_name(before);
    before.remove_suffix(name.size());
    return (before.empty() || before.ends_with('?') || before.ends_with('&') || before.ends_with('\\')) &&
           is_secret_field(name);
}

}  // namespace

std::optional<std::string> redact_secret_parameters(std::string_view text) {
    std::string out;
    size_t copied = 0;
    // InfluxDB and Subsonic name their credentials `u` and `p`.
    auto has_user = [text, found = std::optional<bool>()]() mutable {
        if (!found) found = text.starts_with("u=") || text.find("?u=") != text.npos || text.find("&u=") != text.npos;
        return *found;
    };
    for (size_t at = text.find('='); at != text.npos; at = text.find('=', std::max(at + 1, copied))) {
        const std::string_view before = text.substr(0, at);
        const bool is_login_link = before.ends_with("/#t");  // of `belfry open`
        const bool is_short_login = (before.ends_with("&p") || before.ends_with("?p")) && has_user();
        if (!is_login_link && !is_short_login && !ends_with_secret_parameter(before) && !ends_with_secret_field(before))
            continue;
        std::string_view value = text.substr(at + 1);
        value = value.substr(0, value.find_first_of(PARAMETER_VALUE_ENDS));
        if (value.ends_with("...")) value.remove_suffix(3);  // the truncation marker
        if (value.empty() || value == "[token]") continue;
        out.append(text.substr(copied, at + 1 - copied)).append("[token]");
        copied = at + 1 + value.size();
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace belfry::capture
