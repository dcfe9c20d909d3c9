#include "capture/url_secrets.h"

#include "base/ascii.h"

#include <algorithm>

namespace belfry::capture {
namespace {

constexpr std::string_view SECRET_PARAMETERS[] = {"pass",
                                                  "pw",
                                                  "jwt",
                                                  "auth",
                                                  "otp",
                                                  "ticket",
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
                                                  "subscription-key"};
/// At the start of a text, where a form's first field is, these are more likely ordinary: `code=404`.
constexpr std::string_view AMBIGUOUS_PARAMETERS[] = {"key", "code"};
constexpr std::string_view PARAMETER_VALUE_ENDS = "&;#\"'<\\ \t\r\n";
constexpr std::string_view ESCAPED_AMPERSAND = "\\u0026";  // in Go's JSON
constexpr std::string_view TELEGRAM_PREFIX = "/bot";
constexpr size_t TELEGRAM_ID_DIGITS_MIN = 5;

/// Whether `before`, the text before a `=`, ends with the name of a secret parameter.
bool ends_with_secret_parameter(std::string_view before) {
    if (before.empty()) return false;
    const auto is_name = [&](std::string_view name, bool may_be_first) {
        if ((before.back() | 0x20) != name.back() || before.size() < name.size()) return false;
        const std::string_view rest = before.substr(0, before.size() - name.size());
        if (!equals_ignoring_case(before.substr(rest.size()), name)) return false;
        if (rest.empty()) return may_be_first;
        return rest.back() == '?' || rest.back() == '&' || rest.back() == ';' || rest.ends_with(ESCAPED_AMPERSAND);
    };
    return std::ranges::any_of(SECRET_PARAMETERS, [&](std::string_view name) { return is_name(name, true); }) ||
           std::ranges::any_of(AMBIGUOUS_PARAMETERS, [&](std::string_view name) { return is_name(name, false); });
}

/// Whether `before`, the text before a `:`, ends like `/bot123456`.
bool ends_with_telegram_bot(std::string_view before) {
    const size_t id = before.find_last_not_of("0123456789") + 1;
    return before.size() - id >= TELEGRAM_ID_DIGITS_MIN && before.substr(0, id).ends_with(TELEGRAM_PREFIX);
}

/// Replaces the value after each `separator` that `follows_name` accepts.
std::optional<std::string> replace_url_values(std::string_view text,
                                              char separator,
                                              bool (*follows_name)(std::string_view),
                                              std::string_view value_ends) {
    std::string out;
    size_t copied = 0;
    for (size_t at = text.find(separator); at != text.npos; at = text.find(separator, std::max(at + 1, copied))) {
        if (!follows_name(text.substr(0, at))) continue;
        std::string_view value = text.substr(at + 1);
        value = value.substr(0, value.find_first_of(value_ends));
        if (value.ends_with("...")) value.remove_suffix(3);  // the truncation marker
        if (value.empty() || value == "[token]") continue;
        out.append(text.substr(copied, at + 1 - copied)).append("[token]");
        copied = at + 1 + value.size();
    }
    if (copied == 0) return std::nullopt;
    return out.append(text.substr(copied));
}

}  // namespace

std::optional<std::string> redact_url_secrets(std::string_view text) {
    std::optional<std::string> out = replace_url_values(text, '=', ends_with_secret_parameter, PARAMETER_VALUE_ENDS);
    if (text.find(TELEGRAM_PREFIX) == text.npos) return out;
    std::optional<std::string> clean =
        replace_url_values(out ? std::string_view(*out) : text, ':', ends_with_telegram_bot, "/?\"'<\\ \t\r\n");
    return clean ? clean : out;
}

}  // namespace belfry::capture
