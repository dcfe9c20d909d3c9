// The redaction of JSON, as a whole or within other text.
#include "base/ascii.h"
#include "base/json.h"
#include "base/utf8.h"
#include "capture/field_secrets.h"
#include "capture/path_secrets.h"
#include "capture/protocol/embedded_sql.h"
#include "capture/redactor_rules.h"
#include "capture/tracker_stats.h"
#include "ingest/traces/encoded_secrets.h"
#include "ingest/traces/secret_prefilter.h"

#include <algorithm>
#include <charconv>

namespace belfry::capture {
namespace {

constexpr std::string_view REDACTED_JSON = R"("[token]")";
constexpr std::string_view JSON_SEPARATORS = "{}[],: \t\r\n";

/// The index of the quote that closes the string at the start of `json`, or its size if the string is truncated.
size_t closing_quote(std::string_view json) {
    size_t at = 1;
    while (at < json.size() && json[at] != '"')
        at += json[at] == '\\' ? 2U : 1U;
    return std::min(at, json.size());
}

size_t after_blanks(std::string_view json, size_t at) {
    while (at < json.size() && static_cast<unsigned char>(json[at]) <= ' ')
        ++at;
    return at;
}

/// Removes trailing whitespace, and then `last` if the text ends with it.
bool strip_last(std::string_view& json, char last) {
    json = json.substr(0, json.find_last_not_of(" \t\r\n") + 1);
    if (!json.ends_with(last)) return false;
    json.remove_suffix(1);
    return true;
}

bool is_separator(char c) {
    return std::ranges::count(JSON_SEPARATORS, c) != 0;
}

bool is_json_number(std::string_view word) {
    return word.find_first_not_of("0123456789+-.eE") == word.npos;
}

/// Also accepts the beginning of a literal, because the text may be truncated.
bool is_json_literal(std::string_view word) {
    constexpr std::string_view LITERALS[] = {"true", "false", "null"};
    return std::any_of(std::begin(LITERALS), std::end(LITERALS), [&](auto one) { return one.starts_with(word); });
}

bool ends_with_word(std::string_view name, std::initializer_list<std::string_view> words) {
    return std::ranges::any_of(words, [name](std::string_view word) {
        return name.size() >= word.size() && equals_ignoring_case(name.substr(name.size() - word.size()), word);
    });
}

/// A number in `"tokens": 100`, or as the `session_id` of Kafka's Fetch, is not a credential.
bool names_count_or_id(std::string_view name) {
    return (name.ends_with('s') && !name.ends_with("ss") && !name.ends_with("ials") && name != "otps" &&
            name != "cvvs" && !ends_with_word(name, {"codes"})) ||
           name == "session_id";
}

/// Shorter hexadecimal values are mostly UUIDs and MD5 hashes.
bool is_key_material(std::string_view value) {
    constexpr size_t HEX_DIGITS_MIN = 40;
    return is_bare_token(value) ||
           (value.size() >= HEX_DIGITS_MIN && value.find_first_not_of("0123456789abcdefABCDEF") == value.npos);
}

/// Secrets only as the whole name of a member. The prefilter has each of them with its closing quote.
bool is_short_secret_name(std::string_view name) {
    constexpr std::string_view NAMES[] = {"pass", "pw", "auth", "pin", "csrf", "pass1", "pass2"};
    return std::ranges::any_of(NAMES, [&](std::string_view known) {
        return known.size() == name.size() && equals_ignoring_case(known, name);
    });
}

/// Also where they are percent-encoded. It precedes the rules for spans, which can replace a statement's quotes.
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
    std::optional<std::string> clean = ingest::redact_encoded(encoded, redact_embedded_sql);
    return clean ? clean : out;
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

/// Redacts JSON value by value, so that no replacement damages its syntax. The JSON may be truncated.
class Redactor::JsonPass {
  public:
    JsonPass(const Rules& rules, std::string_view json, bool decodes = true)
        : rules_(rules), json_(json), decodes_(decodes) {}

    /// Applies the rules that only captured data has to a text that is not JSON as a whole, also where it is percent-encoded.
    [[nodiscard]] static std::optional<std::string> redact_within(const Rules& rules,
                                                                  std::string_view text,
                                                                  bool decodes = true) {
        // Both passes need one of these bytes, and a search for each is much faster than they are.
        const auto has = [text](char byte) { return text.find(byte) != text.npos; };
        if (std::ranges::none_of(std::string_view(":=>[{%"), has)) return std::nullopt;
        const auto redact = [&rules](std::string_view plain) {
            std::optional<std::string> out = JsonPass(rules, plain, false).take_embedded();
            std::optional<std::string> clean = redact_secret_fields(out ? std::string_view(*out) : plain,
                                                                    std::bind_front(&Rules::names_secret, &rules));
            return clean ? clean : out;
        };
        std::optional<std::string> out = redact(text);
        if (!decodes || text.find('%') == text.npos) return out;
        std::optional<std::string> clean = ingest::redact_encoded(out ? std::string_view(*out) : text, redact);
        return clean ? clean : out;
    }

    /// Redacts each object or array within other text, such as a statement's parameters.
    [[nodiscard]] std::optional<std::string> take_embedded() {
        while ((at_ = json_.find_first_of("{[", at_)) != json_.npos) {
            depth_ = 0;
            secret_depth_.reset();
            keeps_numbers_ = follows_secret_name_ = false;
            read_separator('{');
            const std::string_view rest = json_.substr(after_blanks(json_, at_));
            if (rest.starts_with('"') || rest.starts_with("null,")) (void)run(true);
        }
        return take();
    }

    /// False if the text is not JSON.
    [[nodiscard]] bool run(bool is_embedded = false) {
        while (at_ < json_.size() && (!is_embedded || depth_ > 0)) {
            const char c = json_[at_];
            if (c == '"') {
                read_string();
            } else if (is_separator(c)) {
                read_separator(c);
            } else if (!read_word()) {
                return false;
            }
        }
        return true;
    }

    [[nodiscard]] std::optional<std::string> take() {
        if (copied_ == 0) return std::nullopt;
        return std::move(out_.append(json_.substr(copied_)));
    }

  private:
    void read_separator(char c) {
        ++at_;
        if (c == '{' || c == '[') ++depth_;
        if (c == '{') object_starts_.push_back(at_);
        if (c == '}' && !object_starts_.empty()) object_starts_.pop_back();
        if (c == '}' || c == ']') {
            --depth_;
            follows_secret_name_ = false;
        }
        if (secret_depth_ && (depth_ < *secret_depth_ || (c == ',' && depth_ == *secret_depth_))) {
            secret_depth_.reset();
            keeps_numbers_ = false;
        }
    }

    void read_string() {
        const std::string_view rest = json_.substr(at_);
        const size_t close = closing_quote(rest);
        const std::string_view token = rest.substr(0, close + 1);
        const std::string_view content = rest.substr(1, close - 1);
        const size_t next = after_blanks(rest, token.size());
        const bool is_key = next < rest.size() && rest[next] == ':';
        const bool is_secret =
            !is_key && (std::exchange(follows_secret_name_, false) || secret_depth_ ||
                        ((equals_ignoring_case(key_, "key") || equals_ignoring_case(key_, "session")) &&
                         is_key_material(content)));
        const bool is_suspect = ingest::may_contain_secret(token);  // it knows some names only with their closing quote
        if (is_secret) {
            if (!content.empty() && token != REDACTED_JSON) replace_secret(token);
        } else if (is_suspect || has_truncation_marker(content)) {
            inspect_string(token, content, is_key);
        }
        if (is_key && !secret_depth_ && is_suspect && (is_short_secret_name(content) || is_secret_field(content))) {
            secret_depth_ = depth_;
            keeps_numbers_ = names_count_or_id(content);
        }
        if (is_key && !secret_depth_ && ends_with_word(content, {"value"}) && !object_starts_.empty() &&
            object_names_secret())
            secret_depth_ = depth_;
        if (is_key) key_ = content;
        at_ += token.size();
    }

    void inspect_string(std::string_view token, std::string_view content, bool is_key) {
        if (is_key && json_.substr(at_ + token.size() + 1).starts_with(REDACTED_JSON)) return;  // by the parser
        const std::string text = to_valid_utf8(unescape_json_string(content));
        if (is_key && !secret_depth_ && rules_.secrets.names_secret(text)) secret_depth_ = depth_;
        if (is_key && !secret_depth_ && text.ends_with('s') &&
            rules_.secrets.names_secret(text.substr(0, text.size() - 1))) {
            secret_depth_ = depth_;
            keeps_numbers_ = true;
        }
        if (!is_key && (text.starts_with('-') || is_pair_name())) follows_secret_name_ = rules_.names_secret(text);

        std::optional<std::string> clean = redact_statements(text);
        if (auto scrubbed = rules_.secrets.scrub(clean ? *clean : text, key_)) clean = std::move(scrubbed);
        if (auto inner = redact_within(rules_, clean ? std::string_view(*clean) : text, decodes_))
            clean = std::move(inner);
        const bool is_closed = token.size() == content.size() + 2;
        if (!is_closed || has_truncation_marker(text))
            if (auto shorter = rules_.scrub_end(clean ? *clean : text)) clean = std::move(shorter);
        if (!clean) return;
        std::string quoted;
        append_json_string(quoted, *clean);
        replace(token, quoted);
    }

    /// Whether the current string is the name in [["name", "x"]].
    [[nodiscard]] bool is_pair_name() const {
        std::string_view before = json_.substr(0, at_);
        return strip_last(before, '[') &&
               (strip_last(before, '[') || (strip_last(before, ',') && strip_last(before, ']')));
    }

    /// Whether a member of the current object, in any position, says that its `value` is a secret: `"Name": "/db/password"`.
    [[nodiscard]] bool object_names_secret() const {
        constexpr size_t EXAMINED_BYTES_MAX = 4 << 10;  // per member, which bounds the work on nested objects
        const std::string_view object = json_.substr(object_starts_.back(), EXAMINED_BYTES_MAX);
        bool is_name = false;
        int depth = 0;
        for (size_t at = 0; depth >= 0 && (at = object.find_first_of("\"{}[]", at)) != object.npos; ++at) {
            if (object[at] != '"') {
                depth += object[at] == '{' || object[at] == '[' ? 1 : -1;
                continue;
            }
            const std::string_view text = object.substr(at + 1, closing_quote(object.substr(at)) - 1);
            at += text.size() + 1;
            if (depth > 0 || at >= object.size()) continue;
            if (object.substr(after_blanks(object, at + 1)).starts_with(':'))
                is_name = ends_with_word(text, {"name", "key", "path", "type", "field"});
            else if (is_name && rules_.names_secret(text.substr(text.rfind('/') + 1)))
                return true;
        }
        return false;
    }

    bool read_word() {
        const std::string_view word = json_.substr(at_, json_.find_first_of(JSON_SEPARATORS, at_) - at_);
        if (is_json_number(word)) {
            if (secret_depth_ && (!keeps_numbers_ || rules_.secrets.names_secret(key_) || is_short_secret_name(key_) ||
                                  (is_secret_field(key_) && !names_count_or_id(key_)))) {
                replace_secret(word);
            } else if (rules_.scrub(word, key_)) {
                replace(word, R"("[card]")");
            }
        } else if (!is_json_literal(word)) {
            return false;
        }
        at_ += word.size();
        return true;
    }

    void replace_secret(std::string_view token) {
        capture_redactions.at({"token"}).add();
        replace(token, REDACTED_JSON);
    }

    void replace(std::string_view token, std::string_view replacement) {
        out_.append(json_.substr(copied_, at_ - copied_)).append(replacement);
        copied_ = at_ + token.size();
    }

    const Rules& rules_;
    const std::string_view json_;
    const bool decodes_;  // false in nested passes, which bounds the work
    size_t at_ = 0;
    size_t copied_ = 0;  // bytes of `json_` that `out_` covers
    std::string out_;
    std::string_view key_;
    std::vector<size_t> object_starts_;  // after the brace of each open object
    int64_t depth_ = 0;
    std::optional<int64_t> secret_depth_;  // of the member whose values are all secret
    bool keeps_numbers_ = false;           // that member's name is a plural, as in "max_tokens": 100
    bool follows_secret_name_ = false;     // as in ["--password", "x"] and [["cookie", "x"]]
};

std::optional<std::string> Redactor::apply_span_rules(std::string_view text) const {
    JsonPass json(*rules_, text);
    const bool is_json = (text.starts_with('{') || text.starts_with('[')) && json.run();
    std::optional<std::string> out = json.take();  // also if only the beginning is JSON
    if (is_json) return out;
    if (auto clean = redact_statements(out ? std::string_view(*out) : text)) out = std::move(clean);
    if (auto clean = rules_->scrub_plain(out ? std::string_view(*out) : text)) out = std::move(clean);
    if (auto clean = JsonPass::redact_within(*rules_, out ? std::string_view(*out) : text)) out = std::move(clean);
    return out;
}

}  // namespace belfry::capture
