#include "notify/method_check.h"

#include "base/ascii.h"
#include "base/json.h"
#include "base/number.h"
#include "base/url_secrets.h"
#include "base/utf8.h"
#include "notify/destination.h"
#include "notify/mail.h"
#include "notify/method_types.h"
#include "notify/notice.h"
#include "notify/text.h"

namespace belfry::notify {
namespace {

constexpr size_t NAME_CHARACTERS_MAX = 250;
constexpr size_t ADDRESS_CHARACTERS_MAX = 512;
constexpr size_t OPTION_BYTES_MAX = 64 << 10;
constexpr int64_t TIMEOUT_MS_MIN = 100;
constexpr int64_t TIMEOUT_MS_MAX = 3'600'000;
constexpr std::array<std::string_view, 4> PLACES = {"server", "security", "url", "token_url"};  // that say where to
constexpr std::array<std::string_view, 5> TEMPLATES = {"template", "subject", "summary", "title", "html"};

size_t characters_of(std::string_view text) {
    return static_cast<size_t>(
        std::count_if(text.begin(), text.end(), [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

bool has_control_characters(std::string_view text) {
    return std::any_of(text.begin(), text.end(), [](char c) {
        const auto byte = static_cast<unsigned char>(c);
        return byte < 0x20 || byte == 0x7f;
    });
}

/// What nobody knows may be one.
bool is_secret(std::string_view type, std::string_view name) {
    const MethodType* known = find_method_type(type);
    const MethodOption* option = known ? find_option(*known, name) : nullptr;
    return option == nullptr || option->secret;
}

bool is_url_option(std::string_view name) {
    return name == "url" || name == "token_url";
}

bool is_template(std::string_view option) {
    return std::find(TEMPLATES.begin(), TEMPLATES.end(), option) != TEMPLATES.end();
}

/// `.+@.+`, one or several with commas, each with or without a name.
Status check_mail(std::string_view addresses) {
    const std::vector<std::string> all = split_addresses(addresses);
    const bool has_gap = static_cast<size_t>(std::count(addresses.begin(), addresses.end(), ',')) + 1 > all.size() &&
                         addresses.find('"') == std::string_view::npos;
    for (const std::string& one : all) {
        const std::string address = parse_mailbox(one).address;
        const size_t at = address.rfind('@');
        if (at == std::string::npos || at == 0 || at + 1 == address.size() ||
            address.find_first_of("<>\"") != std::string::npos)
            return make_error(Code::invalid, "Address {} is not of correct format", one);
    }
    if (all.empty() || has_gap) return make_error(Code::invalid, "Address {} is not of correct format", addresses);
    return {};
}

Status check_address(const catalog::NotificationMethod& method) {
    if (method.type == "EMAIL") return check_mail(method.address);
    if (method.type == "PAGERDUTY" || method.type == "TELEGRAM") return {};
    const auto check_url = [](const std::string& url) -> Status {
        const auto parsed = parse_destination(url);
        if (parsed.ok()) return {};
        return make_error(Code::invalid, "Address {} is not of correct format: {}", url, parsed.error().message);
    };
    if (method.type != "ALERTMANAGER") return check_url(method.address);
    const std::vector<std::string> members = split_addresses(method.address);
    if (members.empty()) return check_url(method.address);
    for (const std::string& one : members)
        TRY(check_url(one));
    return {};
}

Status check_timeout(std::string_view value) {
    const auto timeout_ms = parse_duration_ms(value);
    if (timeout_ms && *timeout_ms >= TIMEOUT_MS_MIN && *timeout_ms <= TIMEOUT_MS_MAX) return {};
    return make_error(Code::invalid, "option timeout must be a duration like 10s, from {} to {}, not {}",
                      format_duration_ms(TIMEOUT_MS_MIN), format_duration_ms(TIMEOUT_MS_MAX), value);
}

Status check_fields(std::string_view value) {
    const auto fields = JsonView::parse(value);
    if (!fields.ok()) return make_error(Code::invalid, "option fields is not JSON: {}", fields.error().message);
    if (!fields->is_object())
        return make_error(Code::invalid,
                          "option fields must be a JSON object, like {{\"priority\": {{\"name\": \"High\"}}}}");
    return {};
}

Status check_options(const catalog::NotificationMethod& method, const MethodType& type) {
    for (const auto& [name, value] : method.options) {
        const MethodOption* option = find_option(type, name);
        if (!option) return make_error(Code::invalid, "receivers of type {} have no option {}", type.type, name);
        if (value.size() > OPTION_BYTES_MAX)
            return make_error(Code::invalid, "option {} is longer than {} bytes", name, OPTION_BYTES_MAX);
        if (!is_utf8(value)) return make_error(Code::invalid, "option {} is not UTF-8", name);
        if (!option->multiline && has_control_characters(value))
            return make_error(Code::invalid, "option {} contains control characters", name);
        if (name == "security" && !value.empty() && value != "starttls" && value != "tls" && value != "none")
            return make_error(Code::invalid, "option security must be starttls, tls or none");
        if (name == "send_resolved" && !value.empty() && value != "true" && value != "false")
            return make_error(Code::invalid, "option send_resolved must be true or false");
        if (name == "parse_mode" && !value.empty() && value != "HTML" && value != "MarkdownV2")
            return make_error(Code::invalid, "option parse_mode must be HTML or MarkdownV2");
        if (name == "timeout" && !value.empty()) TRY(check_timeout(value));
        if (name == "fields" && !value.empty()) TRY(check_fields(value));
        if (is_url_option(name) && !value.empty()) TRY(parse_destination(value).context("option {}", name));
        if (is_template(name) && !value.empty()) TRY(parse_text(value).context("option {}", name));
    }
    return {};
}

}  // namespace

Status check_method(catalog::NotificationMethod& method, const NotifyConfig& config) {
    if (method.name.empty() || characters_of(method.name) > NAME_CHARACTERS_MAX)
        return make_error(Code::invalid, "name must be 1 to {} characters", NAME_CHARACTERS_MAX);
    if (!is_utf8(method.name) || has_control_characters(method.name))
        return make_error(Code::invalid, "name is not plain text");
    method.type = upper(method.type);
    const MethodType* type = find_method_type(method.type);
    if (!type) return make_error(Code::invalid, "{} is not a valid notification method type", method.type);
    if (method.address.empty() || characters_of(method.address) > ADDRESS_CHARACTERS_MAX)
        return make_error(Code::invalid, "address must be 1 to {} characters", ADDRESS_CHARACTERS_MAX);
    if (!is_utf8(method.address) || has_control_characters(method.address))
        return make_error(Code::invalid, "address is not plain text");
    const std::string period = std::to_string(method.period_s);
    std::string known;
    for (const std::string& one : config.periods)
        known += (known.empty() ? "" : ", ") + one;
    if (std::find(config.periods.begin(), config.periods.end(), period) == config.periods.end())
        return make_error(Code::invalid, "{} is not in the configured list of periods: {} (notify.periods)", period,
                          known);
    std::sort(method.options.begin(), method.options.end());
    TRY(check_address(method));
    return check_options(method, *type);
}

model::Dimensions masked_options(const catalog::NotificationMethod& method, bool shows_urls) {
    model::Dimensions out = method.options;
    for (auto& [name, value] : out) {
        if (is_secret(method.type, name) && !value.empty())
            value = MASK;
        else if (is_url_option(name) && !shows_urls)
            value = masked_url(value, UrlSecrets::path_and_query);
    }
    return out;
}

std::string moved_by(const catalog::NotificationMethod& method, const catalog::NotificationMethod& before) {
    if (upper(method.type) != upper(before.type)) return "type";
    if (method.address != before.address) return "address";
    for (const std::string_view place : PLACES) {
        const std::string_view stored = value_of(before.options, place);
        if (restored_url(value_of(method.options, place), stored, UrlSecrets::path_and_query) != stored)
            return fmt::format("option {}", place);
    }
    return "";
}

std::string secrets_of(const catalog::NotificationMethod& method) {
    std::string out;
    for (const auto& [name, value] : method.options)
        if (is_secret(method.type, name) && !value.empty()) out += (out.empty() ? "" : ", ") + name;
    return out;
}

Status keep_masked(catalog::NotificationMethod& method, const catalog::NotificationMethod* before) {
    const std::string moved = before != nullptr ? moved_by(method, *before) : "";
    for (auto& [name, value] : method.options) {
        if (is_url_option(name)) {
            const auto restored = restored_url(value, before != nullptr ? value_of(before->options, name) : "",
                                               UrlSecrets::path_and_query);
            if (!restored)
                return make_error(Code::invalid,
                                  "option {} contains {}, the placeholder for a hidden path: enter the URL", name,
                                  MASK);
            value = *restored;
        }
        if (value != MASK || !is_secret(upper(method.type), name)) continue;
        if (!moved.empty())
            return make_error(Code::invalid, "option {} must be entered again because {} has changed", name, moved);
        const std::string_view kept = before != nullptr ? value_of(before->options, name) : std::string_view();
        if (kept.empty())
            return make_error(Code::invalid, "option {} is {}, the placeholder for a hidden secret: enter the value",
                              name, MASK);
        value = kept;
    }
    return {};
}

}  // namespace belfry::notify
