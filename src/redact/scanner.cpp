#include "redact/scanner.h"

#include "redact/card_number.h"
#include "redact/encodings.h"
#include "redact/text.h"

#include <bit>

namespace belfry::redact {
namespace {

constexpr uint32_t NAME_HINT = 1U << 31;
constexpr size_t REDACTED_BYTES_MAX = 256ULL << 20;

/// Letters include the accented Latin ones, Greek and Cyrillic. The group is a color sequence, which is kept.
constexpr std::string_view MAIL_FORMAT =
    R"(((?:\x1b|\\u001b)\[[0-9;]*m)?)"
    R"([A-Za-z0-9\x{C0}-\x{52F}._%+-]+@(?:[A-Za-z0-9\x{C0}-\x{52F}-]+\.)+[A-Za-z\x{C0}-\x{52F}]{2,})";
/// No top-level domains: logo@2x.png and getty@tty1.service are not email addresses.
constexpr std::string_view FILE_TYPES[] = {"png", "jpg", "jpeg", "gif",     "webp",   "avif",
                                           "svg", "js",  "css",  "service", "socket", "timer"};

model::Pattern built_in_pattern(std::string_view regex) {
    Result<model::Pattern> pattern = model::Pattern::make(std::string(regex));
    INVARIANT(pattern.ok(), "the built-in patterns compile");
    return std::move(*pattern);
}

std::optional<std::string> replace_matches(const model::Pattern& pattern,
                                           std::string_view text,
                                           std::string_view replacement) {
    if (!pattern.found_in(text)) return std::nullopt;
    Result<std::string> out = pattern.replace_all(text, replacement, REDACTED_BYTES_MAX);
    if (!out.ok()) return std::string(TOKEN_MARKER);
    return *out == text ? std::nullopt : std::optional(std::move(*out));
}

/// The position of the next `@` that belongs to a file name, or the end of the text.
size_t next_file_name(std::string_view text, size_t from) {
    const auto ends_name = [](char c) { return (c & 0x80) == 0 && !is_alphanumeric(c) && c != '.' && c != '-'; };
    for (size_t at = text.find('@', from); at != text.npos; at = text.find('@', at + 1)) {
        std::string_view name = text.substr(at + 1);
        name = {name.begin(), std::ranges::find_if(name, ends_name)};
        name = name.substr(0, name.find_last_not_of('.') + 1);
        const size_t dot = name.rfind('.');
        if (dot == name.npos || std::ranges::count(FILE_TYPES, name.substr(dot + 1)) == 0) continue;
        if (is_digit(name[0]) || name.find('.') == dot) return at;  // ann@example.org.png still contains an address
    }
    return text.size();
}

/// As in `user:password@host`, but not in an email address.
bool has_user_info(std::string_view text) {
    for (size_t at = 0; (at = text.find('@')) != text.npos; text.remove_prefix(at + 1))
        if (const size_t end = text.find_last_of(": \n\"", at); end != text.npos && text[end] == ':') return true;
    return false;
}

bool applies(SecretFormat::Scope scope, const ScannerOptions& options) {
    switch (scope) {
        case SecretFormat::Scope::credentials: return options.coverage == Coverage::credentials;
        case SecretFormat::Scope::tokens: return options.coverage == Coverage::tokens;
        case SecretFormat::Scope::captured: return options.coverage == Coverage::tokens && options.captured;
        default: return options.coverage != Coverage::none;
    }
}

bool names_statement(std::string_view name) {
    return ends_with_any(name, {"db.statement", "db_statement", "db.query.text", "db_query_text", "db.query_text",
                                "redis.raw_command", "redis_raw_command"});
}

}  // namespace

Scanner::Scanner(ScannerOptions options, Names names, CounterFamily& redactions)
    : options_(std::move(options)),
      names_(std::move(names)),
      redactions_(redactions),
      mail_(built_in_pattern(MAIL_FORMAT)),
      truncated_(built_in_pattern(TRUNCATED_FORMAT)),
      keywords_(compile_formats()) {}

std::vector<Keyword> Scanner::compile_formats() {
    std::vector<Keyword> keywords = names_.keywords(options_.captured ? IN_HEADER - 1 : IN_CAPTURE - 1, NAME_HINT);
    for (const SecretFormat& format : secret_formats()) {
        if (!applies(format.scope, options_)) continue;
        const uint32_t hint = 1U << formats_.size();
        INVARIANT(hint < NAME_HINT, "each format has a bit");
        formats_.push_back({built_in_pattern(format.regex), format.scope});
        if (format.keywords.empty()) user_info_formats_ |= hint;
        for (const std::string_view word : format.keywords)
            keywords.push_back({std::string(word), hint});
    }
    return keywords;
}

uint32_t Scanner::find_hints(std::string_view text, ByteClasses classes, std::vector<FoundName>* names) const {
    uint32_t hints = classes.may_have(ByteClasses::AT_SIGN) && has_user_info(text) ? user_info_formats_ : 0;
    size_t examined = 0;
    for (auto hit = keywords_.find(text, 0); hit.tags != 0; hit = keywords_.find(text, hit.at + 1)) {
        hints |= hit.tags & ~NAME_HINT;
        if ((hit.tags & NAME_HINT) != 0 && hit.at >= examined) {
            const FoundName name = name_around(text, hit.at, names_, options_.captured);
            examined = name.end;
            if (name.match) hints |= NAME_HINT;
            if (name.match && names != nullptr) names->push_back(name);
        }
        if (hints != 0 && names == nullptr) break;
    }
    return hints;
}

bool Scanner::may_contain_secret(std::string_view text, ByteClasses classes) const {
    std::string decoded;
    for (int layer = 0;; ++layer) {
        if (options_.cards && classes.may_have(ByteClasses::LONG_NUMBER) && may_contain_card(text)) return true;
        if (find_hints(text, classes, nullptr) != 0) return true;
        if (layer == ENCODING_LAYERS_MAX || !has_escapes(text, classes)) return false;
        decoded = decode_escapes(text);
        if (decoded.size() == text.size()) return false;
        text = decoded;
        classes = ByteClasses::of(text);
    }
}

std::optional<std::string> Scanner::redact(std::string_view text, std::string_view name, Syntax syntax) const {
    const ByteClasses classes = ByteClasses::of(text);
    const bool may_have_mail = options_.mail && (text.find('@') != text.npos || has_escapes(text, classes));
    if (options_.patterns.empty() && !may_have_mail && !may_contain_secret(text, classes)) return std::nullopt;
    Redacted out{text, redact_plain(text, name, syntax)};
    out.update(
        redact_encoded(out.text(), [&](std::string_view word) { return redact_plain(word, name, Syntax::any); }));
    return std::move(out.changed);
}

std::optional<std::string> Scanner::redact_plain(std::string_view text, std::string_view name, Syntax syntax) const {
    const ByteClasses classes = ByteClasses::of(text);
    Redacted out{text};
    const auto apply = [&](const char* kind, std::optional<std::string> result) {
        if (out.update(std::move(result))) redactions_.at({kind}).add();
    };
    if (options_.cards && classes.may_have(ByteClasses::LONG_NUMBER)) out.update(redact_cards(text, name));
    if (options_.mail && classes.may_have(ByteClasses::AT_SIGN)) apply("mail", redact_mail(out.text()));
    std::vector<FoundName> names;
    const uint32_t hints = find_hints(text, classes, &names);
    for (uint32_t bits = hints & ~NAME_HINT; bits != 0; bits &= bits - 1) {
        const Format& format = formats_[static_cast<size_t>(std::countr_zero(bits))];
        if (format.scope != SecretFormat::Scope::statement || names_statement(name))
            apply("token", replace_matches(format.pattern, out.text(), "$1[token]$2"));
    }
    for (const model::Pattern& pattern : options_.patterns)
        apply("secret", replace_matches(pattern, out.text(), "[secret]"));
    if (!names.empty())
        apply("token", out.changed ? redact_fields(out.text(), syntax)
                                   : redact_named_values(text, names, syntax, options_.captured));
    return std::move(out.changed);
}

std::optional<std::string> Scanner::redact_fields(std::string_view text, Syntax syntax) const {
    std::vector<FoundName> names;
    std::ignore = find_hints(text, {0}, &names);
    return redact_named_values(text, names, syntax, options_.captured);
}

std::optional<std::string> Scanner::redact_truncated_end(std::string_view text) const {
    return replace_matches(truncated_, text, "$1[token]");
}

std::optional<std::string> Scanner::redact_cards(std::string_view text, std::string_view name) const {
    Replacements out(text);
    for (auto card = find_card(text, 0, name); card; card = find_card(text, card->begin + card->size, name)) {
        out.add(card->begin, card->begin + card->size, "[card]");
        redactions_.at({"card"}).add();
    }
    return out.apply();
}

std::optional<std::string> Scanner::redact_mail(std::string_view text) const {
    Replacements out(text);
    for (size_t begin = 0, end = 0; begin < text.size(); begin = end) {
        end = next_file_name(text, begin + 1);
        if (const auto clean = replace_matches(mail_, text.substr(begin, end - begin), "$1[mail]"))
            out.add(begin, end, *clean);
    }
    return out.apply();
}

}  // namespace belfry::redact
