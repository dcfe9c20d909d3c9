#include "uptime/http_options.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/number.h"
#include "fleet/json_fields.h"
#include "uptime/split.h"

#include <algorithm>
#include <cctype>

namespace belfry::uptime {
namespace {

constexpr size_t STATUS_RANGES_MAX = 32;
constexpr size_t HEADERS_MAX = 32;
constexpr size_t SECRET_BYTES_MAX = 8'192;
constexpr size_t REDACTED_BYTES_MIN = 4;  // a shorter value, such as "1", occurs in errors by chance

using StatusRange = std::pair<int, int>;

/// `204`, `200-299` or `2xx`.
Result<StatusRange> parse_status_range(std::string_view text) {
    const auto bound = [](std::string_view part, char wildcard) {
        std::string digits = lower(trim_blanks(part));
        for (size_t i = digits.size(); i > 0 && digits[i - 1] == 'x'; --i)
            digits[i - 1] = wildcard;
        return parse_uint(digits).value_or(0);
    };
    const size_t dash = text.find('-');
    const uint64_t first = bound(text.substr(0, dash), '0');
    const uint64_t last = bound(dash == std::string_view::npos ? text : text.substr(dash + 1), '9');
    if (first < 100 || first > last || last > 599)
        return make_error(Code::invalid,
                          "\"accepted_statuses\" must list HTTP statuses such as 401, 200-299 or 2xx, not '{}'",
                          fleet::shortened(text, 40));
    return StatusRange(static_cast<int>(first), static_cast<int>(last));
}

/// A list of numbers and strings, or one of them. A string may itself be a list.
Result<std::vector<StatusRange>> read_statuses(const JsonView& value) {
    std::vector<StatusRange> out;
    if (value.is_null()) return out;
    for (size_t i = 0; i < (value.is_array() ? value.size() : 1); ++i) {
        const JsonView item = value.is_array() ? value.at(i) : value;
        const std::string text = plain_blanks(item.as_string().value_or(item.dump()));
        for (const std::string_view range : split_at(text, ",; "))
            out.push_back(TRY(parse_status_range(range)));
    }
    if (out.size() > STATUS_RANGES_MAX)
        return make_error(Code::invalid, "\"accepted_statuses\" has more than {} entries", STATUS_RANGES_MAX);
    return out;
}

std::string status_range_text(const StatusRange& range) {
    return range.first == range.second ? std::to_string(range.first) : fmt::format("{}-{}", range.first, range.second);
}

/// RFC 9110, section 5.6.2.
bool is_header_name(std::string_view name) {
    return !name.empty() && name.size() <= fleet::NAME_BYTES_MAX && std::all_of(name.begin(), name.end(), [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
               std::string_view("!#$%&'*+-.^_`|~").find(c) != std::string_view::npos;
    });
}

const std::string* find_header(const HttpOptions::Headers& headers, std::string_view name) {
    for (const auto& header : headers)
        if (equals_ignoring_case(header.first, name)) return &header.second;
    return nullptr;
}

Result<HttpOptions::Headers> read_headers(const JsonView& object) {
    HttpOptions::Headers out;
    if (object.is_null()) return out;
    if (!object.is_object() || object.size() > HEADERS_MAX)
        return make_error(Code::invalid, "\"headers\" must be an object with at most {} names and values", HEADERS_MAX);
    for (const std::string& name : object.keys()) {
        // The name is not quoted, because it may be a whole header line with its secret.
        if (!is_header_name(name))
            return make_error(Code::invalid, "\"headers\" has an invalid name; use letters, digits and hyphens");
        if (equals_ignoring_case(name, "content-length") || equals_ignoring_case(name, "transfer-encoding"))
            return make_error(Code::invalid, "\"headers\" cannot set {}, because the request has no body", name);
        if (find_header(out, name) != nullptr) return make_error(Code::invalid, "\"headers\" sets {} twice", name);
        out.emplace_back(name, TRY(fleet::line_field(object, name, SECRET_BYTES_MAX).context("\"headers\"")));
    }
    return out;
}

Status restore_secret(std::string_view name, std::string& value, const std::string* stored) {
    if (value != SECRET_MASK) return {};
    if (stored == nullptr || stored->empty())
        return make_error(Code::invalid,
                          "enter the value of \"{}\": a stored secret is kept only while the target's scheme, host and "
                          "port stay the same",
                          name);
    value = *stored;
    return {};
}

}  // namespace

Result<HttpOptions> HttpOptions::read(const JsonView& json) {
    HttpOptions out;
    out.accepted_statuses = TRY(read_statuses(json.get("accepted_statuses")));
    out.headers = TRY(read_headers(json.get("headers")));
    out.username = TRY(fleet::line_field(json, "username", fleet::NAME_BYTES_MAX));
    if (out.username.find(':') != std::string::npos)
        return make_error(Code::invalid, "\"username\" must not contain a colon");
    TRY(fleet::line_field(json, "password", SECRET_BYTES_MAX));
    out.password = json.string_or("password", "");  // with any spaces at its ends
    out.bearer_token = TRY(fleet::line_field(json, "bearer_token", SECRET_BYTES_MAX));
    while (lower(out.bearer_token).starts_with("bearer "))
        out.bearer_token = std::string(trim_blanks(out.bearer_token.substr(out.bearer_token.find(' '))));
    const Headers sent = out.request_headers();
    if (std::count_if(sent.begin(), sent.end(),
                      [](const auto& header) { return equals_ignoring_case(header.first, "authorization"); }) > 1)
        return make_error(
            Code::invalid,
            "set only one of \"username\" with \"password\", \"bearer_token\" and an Authorization header");
    return out;
}

void HttpOptions::write(JsonWriter& json, Secrets secrets) const {
    const auto shown = [&](std::string_view value) {
        return secrets == Secrets::masked && !value.empty() ? SECRET_MASK : value;
    };
    if (!accepted_statuses.empty()) {
        json.key("accepted_statuses").begin_array();
        for (const StatusRange& range : accepted_statuses)
            json.string(status_range_text(range));
        json.end_array();
    }
    if (!headers.empty()) {
        json.key("headers").begin_object();
        for (const auto& [name, value] : headers)
            json.field(name, shown(value));
        json.end_object();
    }
    if (!username.empty()) json.field("username", username);
    if (!password.empty()) json.field("password", shown(password));
    if (!bearer_token.empty()) json.field("bearer_token", shown(bearer_token));
}

Status HttpOptions::restore_secrets(const HttpOptions& stored) {
    for (auto& [name, value] : headers)
        TRY(restore_secret(name, value, find_header(stored.headers, name)));
    TRY(restore_secret("password", password, &stored.password));
    return restore_secret("bearer_token", bearer_token, &stored.bearer_token);
}

HttpOptions::Headers HttpOptions::request_headers() const {
    Headers out = headers;
    if (!username.empty() || !password.empty())
        out.emplace_back("Authorization", "Basic " + encode_base64(username + ":" + password));
    if (!bearer_token.empty()) out.emplace_back("Authorization", "Bearer " + bearer_token);
    return out;
}

std::string HttpOptions::status_error(int status) const {
    if (accepted_statuses.empty() && status < 400) return {};
    std::string expected;
    for (const StatusRange& range : accepted_statuses) {
        if (status >= range.first && status <= range.second) return {};
        expected.append(expected.empty() ? ", expected " : " or ").append(status_range_text(range));
    }
    return fmt::format("HTTP status {}{}", status, expected);
}

std::string HttpOptions::redact(std::string text) const {
    const auto mask = [&](const std::string& secret) {
        if (secret.size() < REDACTED_BYTES_MIN) return;
        for (size_t at = text.find(secret); at != std::string::npos; at = text.find(secret, at + SECRET_MASK.size()))
            text.replace(at, secret.size(), SECRET_MASK);
    };
    const Headers sent = request_headers();
    // The excerpt of a malformed response can end in the middle of a secret.
    if (const size_t quote = text.find(": \""); !sent.empty() && quote != std::string::npos) text.resize(quote);
    for (const auto& header : sent)
        mask(header.second);
    mask(password);
    mask(bearer_token);
    return text;
}

}  // namespace belfry::uptime
