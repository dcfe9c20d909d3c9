#include "capture/redactor.h"

#include "base/json.h"
#include "base/utf8.h"
#include "capture/binary_secrets.h"
#include "capture/dsn_secrets.h"
#include "capture/field_secrets.h"
#include "capture/path_secrets.h"
#include "capture/redactor_rules.h"
#include "capture/tracker_stats.h"
#include "capture/url_secrets.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/secret_prefilter.h"

#include <algorithm>

namespace belfry::capture {
namespace {

using ingest::ByteClasses;

constexpr std::string_view TRUNCATED_LABEL = " [TRUNCATED]";  // follows "..." in the database parsers

/// Captured bodies have more secret names than spans and logs, in every syntax that the rules for those know.
std::string captured_secret_words() {
    return fmt::format(
        R"((?:{}|(?:jwt|otp|cvv|cvc|(?:session|master|app)[_.-]?key|secret_id)s?|(?:[_.]|\b)credentials?|passwords|secrets)"
        R"(|\b(?:pass[12](?:-text)?|(?:new|old|db)pass)|(?:bind|root|admin|user)(?:pass|pw)|(?:smtp|store)pass)"
        R"(|(?:api|private|access)[_.-]?keys|(?:access|refresh|auth)[_.-]?tokens))",
        ingest::SECRET_WORDS);
}

template <typename T>
T built_in(Result<T> result) {
    INVARIANT(result.ok(), "the built-in patterns compile");
    return std::move(*result);
}

/// The prefilter, except for the members of a JSON object that a parser has redacted, as in `{"Cookie":"[token]"}`.
[[gnu::flatten]] bool may_need_redaction(std::string_view text, ByteClasses classes) {
    constexpr std::string_view REDACTED_MEMBER_END = R"(":"[token]")";
    constexpr size_t BRACKET_AT = REDACTED_MEMBER_END.find('[');
    if (!classes.may_have(ByteClasses::OPENING_BRACKET) || !text.starts_with(R"({")"))
        return ingest::may_contain_secret(text, classes);
    for (size_t at = text.find('[', BRACKET_AT + 1); at != text.npos; at = text.find('[', BRACKET_AT + 1)) {
        const size_t name_end = at - BRACKET_AT;
        if (!text.substr(name_end).starts_with(REDACTED_MEMBER_END)) break;
        const size_t name_begin = text.rfind('"', name_end - 1);
        if (name_begin == text.npos) break;
        if (ingest::may_contain_secret(text.substr(0, name_begin), classes)) return true;
        text.remove_prefix(name_end + REDACTED_MEMBER_END.size());
    }
    return ingest::may_contain_secret(text, classes);
}

/// Applies the rules for URLs to those that are percent-encoded, as in `/login?next=%2Fa%3Fcode%3Dx`.
std::optional<std::string> redact_encoded_urls(std::string_view text) {
    constexpr std::string_view DELIMITERS[] = {"%2F", "%2f", "%3D", "%3d", "%40", "%25"};
    if (std::ranges::none_of(DELIMITERS, [&](std::string_view one) { return text.find(one) != text.npos; }))
        return std::nullopt;
    return ingest::redact_encoded(text, [](std::string_view url) {
        std::optional<std::string> out;
        for (const auto rule : {redact_secret_parameters, redact_dsn_passwords, redact_path_secrets})
            if (auto clean = rule(out ? std::string_view(*out) : url)) out = std::move(clean);
        return out;
    });
}

}  // namespace

Redactor::Rules::Rules()
    : secrets(built_in(
          ingest::SpanRules::make({.secrets = {"card", "token"}}, &capture_redactions, captured_secret_words()))),
      truncated(built_in(ingest::TruncatedSecrets::make(captured_secret_words()))) {}

bool Redactor::Rules::names_secret(std::string_view name) const {
    return secrets.names_secret(name) || is_secret_field(name);
}

std::optional<std::string> Redactor::Rules::scrub(std::string_view text, std::string_view name) const {
    return ingest::may_contain_secret(text) ? secrets.scrub(text, name) : std::nullopt;
}

std::optional<std::string> Redactor::Rules::scrub_plain(std::string_view text) const {
    const size_t end = text.starts_with("query=[") && text.ends_with(']') ? text.find("] params=[") : text.npos;
    if (end == text.npos) return secrets.scrub(text);
    const std::optional<std::string> statement = scrub(text.substr(0, end));
    std::optional<std::string> parameters = scrub(text.substr(end, text.size() - end - 1));
    if (parameters) *parameters += ']';
    if (!statement && !parameters) return std::nullopt;
    return statement.value_or(std::string(text.substr(0, end))) + parameters.value_or(std::string(text.substr(end)));
}

std::optional<std::string> Redactor::Rules::scrub_end(std::string_view text) const {
    const std::string_view label = text.ends_with(TRUNCATED_LABEL) ? TRUNCATED_LABEL : "";
    std::optional<std::string> out = truncated.scrub(text.substr(0, text.size() - label.size()));
    if (out && !label.empty()) out->append("...").append(label);
    return out;
}

Redactor::Redactor() {
    static const Rules rules;
    rules_ = &rules;
}

std::optional<std::string> Redactor::find_and_redact(std::string_view text, Extent extent, ByteClasses classes) const {
    std::optional<std::string> out = may_need_redaction(text, classes) ? apply_span_rules(text) : std::nullopt;
    const auto apply = [&](bool may_match, const auto& rule) {
        if (!may_match && !out) return;  // a replacement can add other bytes
        if (std::optional<std::string> clean = rule(out ? std::string_view(*out) : text)) {
            capture_redactions.at({"token"}).add();
            out = std::move(clean);
        }
    };
    apply(classes.may_have(ByteClasses::EQUALS_SIGN), redact_secret_parameters);
    apply(classes.may_have(ByteClasses::AT_SIGN), redact_dsn_passwords);
    apply(classes.may_have(ByteClasses::SLASH), redact_path_secrets);
    apply(classes.may_have(ByteClasses::PERCENT_OR_DOLLAR), redact_encoded_urls);
    apply(classes.may_have(ByteClasses::BACKSLASH | ByteClasses::PERCENT_OR_DOLLAR) || begins_like_binary(text),
          [this](std::string_view binary) {
              return redact_binary_secrets(binary, [this](std::string_view bytes) {
                  return find_and_redact(to_valid_utf8(bytes), Extent::whole).has_value();
              });
          });
    if (extent == Extent::whole) return out;
    std::optional<std::string> shorter = rules_->scrub_end(out ? std::string_view(*out) : text);
    const bool is_closed = text.ends_with('}') || text.ends_with(']');
    return !shorter || (is_closed && JsonView::parse(text).ok()) ? out : shorter;  // complete JSON was not truncated
}

bool Redactor::has_encoded_secret(std::string_view literal) const {
    constexpr size_t HEX_DIGITS_MIN = 14;
    const std::string_view digits =
        literal.substr(std::min(literal.size(), literal.find_first_not_of("xX'", literal.starts_with("0x") ? 1 : 0)));
    if (digits.size() >= HEX_DIGITS_MIN && digits.find_first_not_of("0123456789abcdefABCDEF'") == digits.npos)
        return find_and_redact("\\x" + std::string(digits), Extent::whole).has_value();
    if (literal.find('\\') == literal.npos && is_utf8(literal)) return false;
    return find_and_redact(to_valid_utf8(unescape_json_string(literal.substr(1))), Extent::whole).has_value();
}

std::string Redactor::redact(std::string_view bytes, Extent extent) const {
    const std::string text = to_valid_utf8(bytes);
    return find_and_redact(text, extent).value_or(text);
}

[[gnu::flatten]] bool has_truncation_marker(std::string_view text) {
    return text.ends_with("...") || text.ends_with(TRUNCATED_LABEL);
}

std::string to_valid_utf8(std::string_view bytes) {
    std::string out;
    out.reserve(bytes.size());
    while (true) {
        const size_t valid = utf8_prefix(bytes);
        out.append(bytes.substr(0, valid));
        bytes.remove_prefix(valid);
        if (bytes.empty()) return out;
        out.append("\uFFFD");
        while (!bytes.empty() && utf8_length(bytes) == 0)
            bytes.remove_prefix(1);
    }
}

}  // namespace belfry::capture
