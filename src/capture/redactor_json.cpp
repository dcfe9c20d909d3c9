#include "capture/redactor_json.h"

#include "base/json.h"
#include "base/utf8.h"
#include "capture/path_secrets.h"
#include "capture/protocol/embedded_sql.h"
#include "capture/redactor.h"
#include "capture/tracker_stats.h"
#include "redact/encodings.h"
#include "redact/lexer.h"
#include "redact/scanner.h"

#include <algorithm>
#include <charconv>

namespace belfry::capture {
namespace {

constexpr std::string_view REDACTED_JSON = R"("[token]")";
constexpr std::string_view JSON_SEPARATORS = "{}[],: \t\r\n";

bool is_json_number(std::string_view word) {
    return word.find_first_not_of("0123456789+-.eE") == word.npos;
}

/// Also accepts the beginning of a literal, because the text may be truncated.
bool is_json_literal(std::string_view word) {
    constexpr std::string_view LITERALS[] = {"true", "false", "null"};
    return std::any_of(std::begin(LITERALS), std::end(LITERALS), [&](auto one) { return one.starts_with(word); });
}

/// Shorter hexadecimal values are mostly UUIDs and MD5 hashes.
bool is_key_material(std::string_view value) {
    constexpr size_t HEX_DIGITS_MIN = 40;
    return is_bare_token(value) ||
           (value.size() >= HEX_DIGITS_MIN && value.find_first_not_of("0123456789abcdefABCDEF") == value.npos);
}

/// Also where they are percent-encoded. It precedes the scanner, which can replace a statement's quotes.
std::optional<std::string> redact_statements(std::string_view text) {
    std::optional<std::string> out = redact_embedded_sql(text);
    if (text.find('%') == text.npos && text.find('+') == text.npos) return out;
    std::string encoded;
    bool is_encoded_word = false;
    for (const char c : out ? std::string_view(*out) : text) {
        is_encoded_word = c == '%' || c == '+' || (is_encoded_word && c != ' ' && c != '\n');
        // JavaScript's encodeURIComponent leaves this quote, at which the decoder would stop.
        encoded += is_encoded_word && c == '\'' ? "%27" : std::string_view(&c, 1);
    }
    std::optional<std::string> clean = redact::redact_encoded(encoded, redact_embedded_sql);
    return clean ? clean : out;
}

std::optional<std::string> redact_plain_text(
    const redact::Scanner& scanner, std::string_view text, std::string_view name, redact::Syntax syntax, int nesting);

/// Redacts JSON value by value, so that no replacement damages its syntax. The JSON may be truncated.
class JsonPass {
  public:
    /// `nesting`: the number of JSON strings that contain the text.
    JsonPass(const redact::Scanner& scanner, std::string_view json, int nesting)
        : scanner_(scanner), json_{json}, classes_(redact::ByteClasses::of(json)), nesting_(nesting), out_(json) {}

    /// False if the text is not JSON. An embedded value ends with its closing bracket.
    bool run(bool is_embedded) {
        while (at_ < json_.text.size() && (!is_embedded || depth_ > 0)) {
            const char c = json_.text[at_];
            if (c == '"') {
                read_string();
            } else if (redact::is_any_of(c, JSON_SEPARATORS)) {
                read_separator(c);
            } else if (!read_word()) {
                return false;
            }
        }
        return true;
    }

    /// Redacts each object or array within other text, such as a statement's parameters.
    [[nodiscard]] std::optional<std::string> take_embedded() {
        while ((at_ = json_.text.find_first_of("{[", at_)) != json_.text.npos) {
            depth_ = 0;
            secret_depth_.reset();
            read_separator('{');
            const size_t first = json_.skip(at_, redact::WHITESPACE);
            if (json_.has(first, "\"") || json_.has(first, "null,")) run(true);
        }
        return out_.apply();
    }

    [[nodiscard]] std::optional<std::string> take() {
        redact::Redacted out{json_.text, out_.apply()};
        if (has_name_as_value_ && out.update(scanner_.redact_fields(out.text(), redact::Syntax::json_pairs)))
            capture_redactions.at({"token"}).add();
        return std::move(out.changed);
    }

  private:
    void read_separator(char c) {
        ++at_;
        if (c == '{' || c == '[') ++depth_;
        if (c == '}' || c == ']') --depth_;
        if (secret_depth_ && (depth_ < *secret_depth_ || (c == ',' && depth_ == *secret_depth_))) secret_depth_.reset();
    }

    void read_string() {
        const redact::Enclosed string = json_.string(at_, "\"");
        const std::string_view token = json_.part(at_, string.after);
        const std::string_view content = json_.part(string.begin, string.end);
        const bool is_key = json_.byte(json_.skip(string.after, redact::WHITESPACE)) == ':';
        if (is_key) read_key(content);
        if (!is_key && (secret_depth_ || (key_match_.has(redact::IN_JSON_IF_RANDOM) && is_key_material(content)))) {
            if (!content.empty() && token != REDACTED_JSON && !redact::is_directory(key_, content[0]))
                replace_secret(token);
        } else if (has_truncation_marker(content) || scanner_.may_contain_secret(content, classes_)) {
            has_name_as_value_ |= !is_key;
            redact_content(token, content, !string.is_closed());
        }
        at_ = string.after;
    }

    void read_key(std::string_view key) {
        constexpr uint32_t PLACES = redact::ANYWHERE | redact::IN_CAPTURE | redact::IN_JSON;
        key_ = key;
        const std::string decoded = key.find('\\') == key.npos ? std::string() : unescape_json_string(key);
        key_match_ = scanner_.names().find_in_path(decoded.empty() ? key : decoded, PLACES | redact::IN_JSON_IF_RANDOM);
        if (secret_depth_ || !key_match_.has(PLACES)) return;
        secret_depth_ = depth_;
        keeps_numbers_ = names_count_or_id();
    }

    /// A number in `"tokens": 100`, or as the `session_id` of Kafka's Fetch, is not a credential.
    [[nodiscard]] bool names_count_or_id() const {
        return !key_match_ || key_match_.keeps_numbers() || key_ == "session_id";
    }

    void redact_content(std::string_view token, std::string_view content, bool is_open) {
        const std::string text = to_valid_utf8(unescape_json_string(content));
        const bool is_truncated = is_open || has_truncation_marker(text);
        const std::string_view body = without_truncated_label(text);
        redact::Redacted out{body, redact_statements(body)};
        out.update(redact_plain_text(scanner_, out.text(), key_,
                                     is_truncated ? redact::Syntax::truncated : redact::Syntax::any, nesting_ + 1));
        if (is_truncated) out.update(scanner_.redact_truncated_end(out.text()));
        if (!out.changed) return;
        if (body.size() < text.size()) append_truncated_label(*out.changed);
        std::string quoted;
        append_json_string(quoted, out.text());
        redact::Replacements escaped(quoted);  // as PHP and Go do
        const bool escapes_slash = content.find("\\/") != content.npos;
        const bool escapes_ampersand = content.find("\\u0026") != content.npos;
        for (size_t at = 0; at < quoted.size(); ++at)
            if (quoted[at] == '/' ? escapes_slash : quoted[at] == '&' && escapes_ampersand)
                escaped.add(at, at + 1, quoted[at] == '/' ? "\\/" : "\\u0026");
        out_.add(at_, at_ + token.size(), escaped.apply().value_or(quoted));
    }

    bool read_word() {
        const std::string_view word = json_.part(at_, json_.text.find_first_of(JSON_SEPARATORS, at_));
        if (!is_json_number(word)) {
            if (!is_json_literal(word)) return false;
        } else if (secret_depth_ && !(keeps_numbers_ && names_count_or_id())) {
            replace_secret(word);
        } else if (word.size() >= redact::ByteClasses::LONG_NUMBER_BYTES_MIN && scanner_.redact(word, key_)) {
            out_.add(at_, at_ + word.size(), R"("[card]")");
        }
        at_ += word.size();
        return true;
    }

    void replace_secret(std::string_view token) {
        capture_redactions.at({"token"}).add();
        out_.add(at_, at_ + token.size(), REDACTED_JSON);
    }

    const redact::Scanner& scanner_;
    const redact::Lexer json_;
    const redact::ByteClasses classes_;
    const int nesting_;
    redact::Replacements out_;
    size_t at_ = 0;
    std::string_view key_;
    redact::NameMatch key_match_;
    int64_t depth_ = 0;
    std::optional<int64_t> secret_depth_;  // of the member whose values are all secret
    bool keeps_numbers_ = false;           // in that member
    bool has_name_as_value_ = false;       // as in ["--password", "x"] and {"name": "cookie", "value": "x"}
};

/// A text that is not JSON as a whole, but may contain some, also percent-encoded.
std::optional<std::string> redact_plain_text(
    const redact::Scanner& scanner, std::string_view text, std::string_view name, redact::Syntax syntax, int nesting) {
    constexpr int NESTING_MAX = 4;
    redact::Redacted out{text, scanner.redact(text, name, syntax)};
    if (nesting >= NESTING_MAX) return std::move(out.changed);
    const auto embedded = [&](std::string_view plain) { return JsonPass(scanner, plain, nesting + 1).take_embedded(); };
    if (text.find('"') != text.npos) out.update(embedded(out.text()));
    if (text.find("%22") != text.npos) out.update(redact::redact_encoded(out.text(), embedded));
    return std::move(out.changed);
}

}  // namespace

std::string unescape_json_string(std::string_view content) {
    constexpr std::string_view LETTERS = "bfnrt";
    constexpr std::string_view CONTROLS = "\b\f\n\r\t";
    const auto code_unit = [&](size_t at) {
        uint32_t unit = 0xfffd;
        if (at + 6 <= content.size() && content.substr(at, 2) == "\\u")
            std::from_chars(content.data() + at + 2, content.data() + at + 6, unit, 16);
        return unit;
    };
    std::string out;
    for (size_t at = 0; at < content.size(); ++at) {
        if (content[at] != '\\' || at + 1 == content.size()) {
            out += content[at];
        } else if (content[at + 1] != 'u') {
            const size_t letter = LETTERS.find(content[++at]);
            out += letter == LETTERS.npos ? content[at] : CONTROLS[letter];
        } else {
            const uint32_t unit = code_unit(at);
            const bool is_pair = unit >> 10 == 0x36 && code_unit(at + 6) >> 10 == 0x37;
            append_utf8(out, is_pair ? 0x10000 + ((unit & 0x3ff) << 10 | (code_unit(at + 6) & 0x3ff)) : unit);
            at += is_pair ? 11 : 5;
        }
    }
    return out;
}

std::optional<std::string> redact_captured_text(const redact::Scanner& scanner,
                                                std::string_view text,
                                                bool is_truncated) {
    redact::Redacted out{text};
    if (text.starts_with('{') || text.starts_with('[')) {
        JsonPass json(scanner, text, 0);
        const bool is_json = json.run(false);
        out.update(json.take());  // also if only the beginning is JSON
        if (is_json) return std::move(out.changed);
    }
    out.update(redact_statements(out.text()));
    const redact::Syntax syntax = is_truncated ? redact::Syntax::truncated : redact::Syntax::any;
    const std::string_view now = out.text();
    const size_t end = now.starts_with("query=[") && now.ends_with(']') ? now.find("] params=[") : now.npos;
    // A value at the end of either part of `query=[...] params=[...]` would absorb the bracket.
    const size_t bounds[] = {0, std::min(end, now.size()), end == now.npos ? now.size() : now.size() - 1};
    redact::Replacements parts(now);
    for (size_t index = 0; index < 2; ++index)
        if (const auto clean =
                redact_plain_text(scanner, now.substr(bounds[index], bounds[index + 1] - bounds[index]), {}, syntax, 0))
            parts.add(bounds[index], bounds[index + 1], *clean);
    out.update(parts.apply());
    return std::move(out.changed);
}

}  // namespace belfry::capture
