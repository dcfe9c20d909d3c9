#include "redact/fields.h"

#include "redact/credentials.h"
#include "redact/lexer.h"
#include "redact/prose.h"

#include <charconv>

namespace belfry::redact {
namespace {

constexpr size_t NOWHERE = std::string_view::npos;
/// Limits every search that can fail, which keeps the time linear.
constexpr size_t CONTEXT_BYTES_MAX = 512;

constexpr std::string_view NODE_CLASS_PREFIX = "[Object: null prototype] ";

/// A secret name with its subscripts and quotes, or the key `value` of a pair that has one.
struct SecretField {
    FoundName name;
    size_t begin = 0;  // of the opening quote
    size_t end = 0;    // after the closing quote
    std::string_view quote = {};
    bool is_pair_value = false;
};

/// The size of the escape or color sequence that the name at `begin` starts with, as in `\npassword`.
size_t leading_escape_size(const Lexer& lexer, size_t begin) {
    if (lexer.byte(begin - 1) == '\\')
        return lexer.has(begin, "u00") ? 5 : lexer.has(begin, "x22") ? 3 : is_any_of(lexer.byte(begin), "nrt") ? 1 : 0;
    if (!is_any_of(lexer.byte(begin - 1), "[;")) return 0;
    const size_t end = lexer.skip(begin, "0123456789");
    return end > begin && lexer.byte(end) == 'm' ? end + 1 - begin : 0;
}

/// `$1` or `?`, possibly before closing brackets or a cast.
bool is_sql_placeholder(const Lexer& lexer, size_t at) {
    const size_t digits_end = lexer.skip(at + 1, "0123456789");
    const size_t end = lexer.skip(digits_end, ")]}");
    const bool ends = end == lexer.text.size() || is_any_of(lexer.byte(end), " \t\r\n&,;") || !lexer.quote(end).empty();
    return is_any_of(lexer.byte(at), "$?") && digits_end <= at + 4 && (ends || lexer.has(end, "::"));
}

/// Each `redact_` function handles one syntax, and returns false if the field is not in it.
class FieldScanner : Lexer {
  public:
    FieldScanner(std::string_view whole, Syntax syntax, bool captured)
        : Lexer{whole}, syntax_(syntax), captured_(captured), out_(whole) {}

    std::optional<std::string> run(std::span<const FoundName> names) {
        const std::string_view whole = text;
        const bool is_json = has(0, "{\"") || has(0, "[\"") || has(0, "[{\"");
        size_t string_end = 0;
        for (const FoundName& name : names) {
            if (name.begin < resume_) continue;
            text = whole;
            name_ = name;
            if (name.is_parameter && syntax_ != Syntax::json_pairs && redact_parameter(name)) continue;
            if (!name.match.has(ANYWHERE | IN_CAPTURE)) continue;
            const SecretField field = delimit(name);
            // In a JSON log line, an unterminated value must not absorb the members after its string.
            if (is_json && string_end < field.end) string_end = string(field.end - 1, "\"").end;
            if (is_json && field.quote != "\"" && string_end > field.end && precedes_json_member(string_end + 1))
                text = whole.substr(0, string_end);
            if (syntax_ != Syntax::json_pairs && redact_assignment(field)) continue;
            if (needs_list(field) || redact_list_item(field) || redact_pair(field)) continue;
            if (syntax_ != Syntax::json_pairs && !redact_element(field) && !redact_option(field)) redact_php(field);
        }
        return out_.apply();
    }

  private:
    bool replace(size_t begin, size_t end, std::string_view quotes = {}) {
        if (!is_credential(part(name_.begin, name_.end), name_.match, part(begin, end))) return true;
        out_.add(begin, end, std::string(quotes).append(TOKEN_MARKER).append(quotes));
        resume_ = std::max(resume_, end);
        return true;
    }

    [[nodiscard]] bool precedes_json_member(size_t at) const {
        return is_any_of(byte(at), "}]") || has(at, ",\"") || has(at, ", \"");
    }

    /// In logs and spans, a plural is a secret only if it has a list of strings, unlike `max_tokens=100`.
    [[nodiscard]] bool needs_list(const SecretField& field) const { return field.name.match.is_plural && !captured_; }

    /// Adds subscripts, as in `user[password]` and `token%5B0%5D`, and quotes.
    [[nodiscard]] SecretField delimit(const FoundName& name) const {
        SecretField field{name, name.begin, name.end};
        const bool is_subscript = byte(name.end) == ']' && byte(name.begin - 1) == '[';
        const Lexer window{text.substr(0, name.end + CONTEXT_BYTES_MAX / 4)};
        while (is_any_of(window.byte(field.end), "[]") || window.has(field.end, "%5B") || window.has(field.end, "%5D"))
            field.end = window.skip_name(field.end + 1);
        while (is_subscript && name.begin - field.begin < CONTEXT_BYTES_MAX / 4 &&
               (is_name_byte(byte(field.begin - 1)) || is_any_of(byte(field.begin - 1), "[]")))
            --field.begin;
        const std::string_view closing =
            has(field.end, "\"\"") && follows(field.begin, "\"\"") ? "\"\"" : quote(field.end);
        if (closing.empty() || !follows(field.begin, closing)) return field;
        return {name, field.begin - closing.size(), field.end + closing.size(), closing};
    }

    bool redact_parameter(const FoundName& name) {
        const size_t begin = skip_token(name.end, "]") + 1;
        if (byte(begin - 1) != '=') return false;
        const size_t end = word_end(begin, byte(name.begin - 1) == ';' ? " \t\r\n&;#<\\?" : " \t\r\n&;#<\\");
        return end > begin && replace(begin, end - begin >= 3 && follows(end, "...") ? end - 3 : end);
    }

    /// `name=value`, `name: value` and `name => value`, as in logfmt, headers, JSON, YAML and printed objects.
    bool redact_assignment(const SecretField& field) {
        static constexpr std::string_view OPERATORS[] = {"===", "!==", "==", "!=", "=>", ":=", "::", "=", ":", ","};
        const bool is_quoted = !field.quote.empty();
        const bool is_erlang = is_quoted && has(field.end, ">>");
        size_t at = is_erlang ? field.end + 2 : field.end;
        if (is_quoted && byte(field.begin - 1) == '[')  // PHP adds the visibility: ["password":protected]
            at = skip_token(skip_token(skip_token(at, ":protected"), ":private"), "]");
        at = skip(skip_colors(at), is_quoted ? WHITESPACE : " ");
        const auto* found = std::ranges::find_if(OPERATORS, [&](std::string_view one) { return has(at, one); });
        if (found == std::end(OPERATORS) || *found == "::" || (*found == "," && !is_erlang)) return false;
        const std::string_view op = *found;
        if (op == ":" && !is_quoted && !captured_ && field.end > field.name.end)
            return false;  // passwd[123]: in syslog
        if (op == ":" && redact_yaml_block(field, at + 1)) return true;

        const size_t value = skip_colors(is_quoted ? skip_whitespace(at + op.size()) : skip(at + op.size(), " \t"));
        if (has(value, "string(") && redact_counted_string(value + 7, "")) return true;  // PHP's var_dump()
        const size_t opening = skip_string_prefix(value);
        const bool is_enclosed =
            byte(value) == '{' || has(value, NODE_CLASS_PREFIX) || !quote(skip(opening, "[( \n")).empty();
        const bool is_source_code =
            captured_ && is_enclosed && byte(skip(opening, "[( \n\\\"'")) != '}';  // such as GraphQL
        if (op == ":" && !is_quoted && !field.is_pair_value && !is_source_code &&
            is_prose(*this, field.name, value, is_enclosed))
            return true;

        if (is_any_of(byte(value), "[{") || (byte(value) == '(' && is_enclosed))
            return redact_brackets(field, value, op);
        if (needs_list(field) ||
            is_directory(part(field.name.begin, field.name.end), byte(value + quote(value).size())))
            return true;
        if (!quote(opening).empty()) return redact_string(field, value, opening, op);
        if (is_quoted) {
            const bool is_number = is_digit(byte(skip_token(value, "-"))) && !field.name.match.keeps_numbers();
            const bool is_id = part(field.name.begin, field.name.end) == "session_id";  // of Kafka's Fetch
            return !is_number || is_id || op == "=" ||
                   replace(value, skip_name(skip_token(skip_name(value), "+")), field.quote);
        }
        if (op.size() > 1 && op != "=>" && op != ":=")  // a comparison, unless the value begins with `=`
            return op[0] == '!' || value != field.end + op.size() || redact_word(field, at + 1, at);
        return redact_word(field, value, at);
    }

    /// Skips what may precede a string: `b` or `N`, Erlang's `<<`, and constructors such as `Some(`.
    [[nodiscard]] size_t skip_string_prefix(size_t value) const {
        const Lexer window{text.substr(0, value + CONTEXT_BYTES_MAX / 8)};
        size_t at = skip_token(value, "<<");
        while (is_letter(byte(at)) && window.byte(window.skip_name(at)) == '(')
            at = window.skip_name(at) + 1;
        if (is_any_of(byte(at), "bnueBNUE") && byte(at + 1) == '\'') ++at;
        return quote(at).empty() ? value : at;
    }

    bool redact_string(const SecretField& field, size_t value, size_t opening, std::string_view op) {
        const std::string_view quotes = field.quote == "\"\"" && has(opening, "\"\"") ? field.quote : quote(opening);
        Enclosed content = string(opening, quotes);
        // The quote may instead close a string that ends with the name: {"msg":"password:","n":1}
        const bool ends_string =
            has(content.begin, ",\"") || (!content.is_closed() && is_any_of(byte(content.begin), ",}] \n"));
        if (content.begin == content.end || (field.quote.empty() && ends_string)) return true;
        while (quotes == "'" && has(content.after, "\n ") && byte(skip(content.after + 1, " ")) == '\'') {
            const Enclosed next = string(skip(content.after + 1, " "), quotes);  // Python's pprint wraps long strings
            if (byte(next.after) == ':') break;
            content = {content.begin, next.end, next.after};
        }
        const bool has_constructor = opening > value + 1;
        if (quotes.size() > 1 || field.is_pair_value || (!field.quote.empty() && op != "=" && !has_constructor))
            return replace(content.begin, content.end);
        if (!field.quote.empty()) return replace(opening, content.after);
        return replace(value, has_constructor ? skip_token(content.after, ")") : content.after);
    }

    bool redact_brackets(const SecretField& field, size_t value, std::string_view op) {
        const bool is_go_slice = has(value, "[]string{");
        const size_t first = skip_whitespace(value + 1);
        if (field.is_pair_value && has(first, "\"stringValue\""))  // OTLP
            return redact_pair_value(field, first + 1);
        if (needs_list(field) && value < last_list_end_) return true;
        const Enclosed content =
            brackets(is_go_slice ? value + 8 : skip_token(value, NODE_CLASS_PREFIX), needs_list(field));
        if (needs_list(field)) last_list_end_ = content.end;
        if (skip(content.begin, WHITESPACE) >= content.end || (needs_list(field) && !content.is_closed())) return true;
        if (is_go_slice) return replace(content.begin, content.end, field.quote == "\"" ? field.quote : "");
        if (!field.quote.empty()) return replace(value, content.after, op == ":" ? field.quote : "");
        return replace(value, is_any_of(byte(content.after), ")]}") ? content.after : word_end(content.after));
    }

    /// An unquoted value. `op` is the position of the operator.
    bool redact_word(const SecretField& field, size_t value, size_t op) {
        const NameMatch& match = field.name.match;
        const bool is_header = byte(op) == ':';
        const bool is_spaced = !is_header && byte(op + 1) == ' ';
        if (is_any_of(byte(value), "/\\") && ends_with_any(part(0, field.end), {"pwd"})) return true;  // a directory
        if (is_sql_placeholder(*this, value)) return true;
        if (!field.is_pair_value) {
            const bool is_form = !is_header && (field.begin == 0 || is_any_of(byte(field.begin - 1), "?&"));
            if (match.has(IDENTIFIER) && !is_form) return true;
            if (match.has(GENERATED) && !captured_ && !looks_like_secret(*this, value, 1) &&
                !has_credentials(*this, value))
                return true;
            const bool may_be_code = !match.has(ANYWHERE) || match.is_plural || (match.is_bare && match.has(AMBIGUOUS));
            if (is_spaced && may_be_code && !looks_like_secret(*this, value)) return true;
        }
        size_t end = field.is_pair_value ? word_end(value, " \t\r\n&,}\\") : word_end(value);
        const std::string_view word = part(value, end);
        const bool is_count = match.is_plural && match.has(AMBIGUOUS) && std::ranges::all_of(word, is_digit);
        if (word.empty() || is_count) return true;
        if (is_spaced && op == field.end && word.find('=') != NOWHERE) return true;  // logfmt's empty value
        const bool has_scheme =
            is_authentication_scheme(word) || (is_header && match.has(HAS_SCHEME) && is_letter(word[0]));
        if (is_header && match.has(COOKIES)) {
            end = header_end(value, "\t\r\n");
        } else if (const size_t next = skip(end, " "); has_scheme && next > end) {
            const bool is_string = !quote(next).empty() && is_alphanumeric(byte(next + 1));
            end = is_string ? string(next, quote(next)).after : skip_back(header_end(next, " \t\r\n,"), " ");
        }
        replace(value, end);
        // The value may have absorbed an escaped line break and the next name.
        if (const size_t last = skip_name_back(end - 1); last > value && byte(last - 1) == '\\') resume_ = last;
        return true;
    }

    /// The end of cookies or of authentication parameters: `a="b", c=d`.
    [[nodiscard]] size_t header_end(size_t at, std::string_view stops) const {
        while (true) {
            at = word_end(at, stops);
            const std::string_view opening = quote(at);
            const char first = byte(at + opening.size());
            if (follows(at, "=") && opening.ends_with('"') && (is_alphanumeric(first) || first == '/'))
                at = string(at, opening).after;
            else if (byte(at) == ',' && byte(skip_name(skip(at + 1, " "))) == '=')
                at = skip(at + 1, " ");
            else
                return at;
        }
    }

    /// A block scalar. Captured bodies are often YAML documents, so there also any other value at the start of a line.
    bool redact_yaml_block(const SecretField& field, size_t after_colon) {
        const size_t value = skip(after_colon, " ");
        const size_t depth = indentation(field.begin);
        if (const size_t end = skip(value + 1, "0123456789+- "); is_any_of(byte(value), "|>")) {
            const bool is_escaped = has(end, "\\n") || has(end, "\\r");
            if (is_escaped || is_any_of(byte(end), "\r\n"))
                return replace(value, block_end(value, depth == NOWHERE ? 0 : depth, is_escaped));
        }
        const bool may_be_json = syntax_ == Syntax::json_pairs || (field.quote == "\"" && depth > 0);
        if (!captured_ || depth == NOWHERE || may_be_json || !is_any_of(byte(after_colon), WHITESPACE) ||
            is_any_of(byte(value), "\"'[{\\") || part(field.begin, field.end) == "PASS")
            return false;
        return replace(skip(value, WHITESPACE), block_end(value, depth, false));
    }

    /// `--password value`
    bool redact_option(const SecretField& field) {
        const size_t value = skip(field.end, " ");
        if (!has(field.begin, "--") || value == field.end || byte(value) == '-') return false;
        if (quote(value).empty()) return replace(value, word_end(value, WHITESPACE));
        const Enclosed content = string(value, quote(value));
        return quote(value).size() > 1 ? replace(content.begin, content.end) : replace(value, content.after);
    }

    /// `s:8:"password";s:4:"kiwi";` of serialize(), and `password|s:4:"kiwi";` of sessions
    bool redact_php(const SecretField& field) {
        const size_t at = field.name.end + quote(field.name.end).size();
        return (has(at, ";s:") || has(at, "|s:")) && redact_counted_string(at + 3, ";");
    }

    /// PHP does not escape a string, but writes its size first.
    bool redact_counted_string(size_t digits, std::string_view terminator) {
        const std::string_view number = part(digits, skip(digits, "0123456789"));
        const size_t opening = skip(digits + number.size(), ":) ");
        uint32_t size = 0;
        std::from_chars(number.data(), number.data() + number.size(), size);
        if (number.empty() || quote(opening).empty()) return false;
        const std::string closing = std::string(quote(opening)).append(terminator);
        const size_t begin = opening + quote(opening).size();
        return has(begin, std::string(TOKEN_MARKER) + closing) || replace(begin, find(begin + size, closing));
    }

    /// The string after the name in an argument list, in a list of pairs, or in a flat list of headers and their values.
    bool redact_list_item(const SecretField& field) {
        const size_t comma = skip_whitespace(field.end);
        if (field.quote.empty() || byte(comma) != ',' || (syntax_ == Syntax::json_pairs && field.quote != "\""))
            return false;
        const size_t before = skip_whitespace_back(field.begin - (byte(field.begin - 1) == 'b' ? 1 : 0));
        const size_t opening = skip_token(skip_whitespace(skip_token(skip_whitespace(comma + 1), "[")), "b");
        if (!is_any_of(byte(before - 1), "[({,") || quote(opening).empty()) return false;
        const Enclosed content = string(opening, quote(opening));
        const std::string_view name = part(field.name.begin, field.name.end);
        const std::string_view value = part(content.begin, content.end);
        if (name.starts_with('-')) return value.starts_with('-') || replace(content.begin, content.end);

        // A lone ["password", "email"] is more likely a list of field names.
        const bool is_first = byte(before - 1) != ',';
        const size_t outer = skip_whitespace_back(before - 1);
        const bool is_pair = byte(outer - 1) == '[' || (byte(before - 1) == '(' && field.quote == "'") ||
                             (byte(outer - 1) == ',' && is_any_of(byte(skip_whitespace_back(outer - 1) - 1), "])}"));
        if (is_first && is_pair) return replace(content.begin, content.end);
        const auto is_header_name = [](std::string_view word) {
            return word.find('-') != NOWHERE &&
                   (is_capital(word[0]) || word.starts_with("x-") || word.starts_with("content-")) &&
                   std::ranges::all_of(word, [](char c) { return is_letter(c) || c == '-'; });
        };
        const bool is_identifier = name.find('_') != NOWHERE || name.ends_with("iKey");
        const bool is_header = is_header_name(name) || (field.name.match.has(IN_HEADER) && !is_identifier);
        const bool is_random = !is_first && looks_like_secret(*this, content.begin, LONG_SECRET_BYTES_MIN) &&
                               std::ranges::any_of(value, is_digit);
        const bool lists_names = is_header_name(value) || ends_with_any(value, {"origin", "accept"});  // for CORS
        if (!(is_header || is_random) || lists_names || byte(content.after) == ':') return false;
        return (is_first || !field.name.match.has(COOKIES) || value.find('=') != NOWHERE) &&
               replace(content.begin, content.end);
    }

    /// The name is itself the value of a label such as `name` or `key`.
    bool redact_pair(const SecretField& field) {
        const size_t from = field.begin - std::min(field.begin, CONTEXT_BYTES_MAX / 2);
        const Lexer before{part(from, field.begin)};
        if (before.text.ends_with('>') && has(field.end, "</") && syntax_ != Syntax::json_pairs)
            return ends_with_any(tag_name(enclosing_tag(field.begin - 1)), {"name", "key"}) &&
                   redact_xml_value(tag_end(field.end), false);
        size_t at = before.text.size();
        while (before.byte(at - 1) == '/')  // as in /db/password
            at = before.skip_name_back(at - 1);
        const size_t label_end = before.skip_back(at, "\"'\\ :=>");
        const std::string_view separator = before.part(label_end, at);
        if (separator.find_first_of(":=") == NOWHERE ||
            !ends_with_any(before.part(0, label_end), {"name", "key", "path", "type", "field"}))
            return false;
        const size_t label = from + before.skip_name_back(label_end);
        const size_t after = field.end + (field.quote.empty() ? quote(field.end).size() : 0);
        if (separator.starts_with('"') && byte(after - 1) == '"') return redact_json_sibling(field, label - 1, after);
        if (syntax_ == Syntax::json_pairs || ends_with_any(before.part(0, label_end), {"path", "type"})) return false;

        const size_t next = skip_whitespace(skip(after, ",&"));
        const size_t key = next + quote(next).size();
        if (ends_with_any(part(key, skip_name(key)), {"value"})) return redact_pair_value(field, key);
        if (const size_t tag = enclosing_tag(label); tag != NOWHERE)
            return redact_xml_value(
                tag_end(tag), ends_with_any(tag_name(tag), {"entry", "prop", "property", "param", "parameter", "string",
                                                            "value", "field"}));
        return byte(skip_back(label, " ") - 1) == ';' && redact_multipart(after);
    }

    bool redact_pair_value(const SecretField& field, size_t key) {
        SecretField value = delimit({key, skip_name(key), {.flags = field.name.match.flags}});
        value.is_pair_value = true;
        return redact_assignment(value);
    }

    /// The member `value` of the object that has the member from `label` to `after`, in any order.
    bool redact_json_sibling(const SecretField& field, size_t label, size_t after) {
        const size_t from = std::max(std::exchange(last_label_, label), label - std::min(label, 8 * CONTEXT_BYTES_MAX));
        // Returns where the walk ends: at a key `value`, at the end of the object, or at `limit`.
        const auto walk = [this](size_t at, size_t limit) {
            const Lexer window{text.substr(0, limit)};
            while (at < window.text.size() && !is_any_of(text[at], "]}")) {
                const bool is_string = text[at] == '"';
                const Enclosed next = is_string                   ? window.string(at, "\"")
                                      : is_any_of(text[at], "[{") ? window.brackets(at)
                                                                  : Enclosed{at, at, at + 1};
                const bool is_key = is_string && byte(skip(next.after, WHITESPACE)) == ':';
                if (!next.is_closed() || (is_key && ends_with_any(part(at, next.end), {"value"}))) break;
                at = next.after;
            }
            return at;
        };
        const size_t key = walk(after, after + CONTEXT_BYTES_MAX) + 1;
        const size_t resume = resume_;
        if (byte(key - 1) == '"' && ends_with_any(part(key, skip_name(key)), {"value"})) {
            redact_pair_value(field, key);
        } else if (const size_t found = from < label ? part(from, label).rfind("alue\"") : NOWHERE; found != NOWHERE) {
            if (walk(from + found + 5, label) == label) redact_pair_value(field, skip_name_back(from + found));
        }
        // Members between the name and its value may have secrets of their own.
        if (key > skip_whitespace(after + 1) + 1) resume_ = resume;
        return true;
    }

    bool redact_multipart(size_t after_name) {
        const std::string_view headers = part(after_name, after_name + CONTEXT_BYTES_MAX);
        const size_t blank_line = std::min(headers.find("\n\r\n"), headers.find("\n\n"));
        if (blank_line == NOWHERE) return false;
        const size_t value = find(after_name + blank_line + 1, "\n") + 1;
        return replace(value, skip_back(find(value - 1, "\n--"), "\r"));
    }

    /// The `<` of the XML tag that contains `at`, or NOWHERE.
    [[nodiscard]] size_t enclosing_tag(size_t at) const {
        const size_t from = at - std::min(at, CONTEXT_BYTES_MAX / 2);
        const size_t found = part(from, at).find_last_of("<>");
        return found != NOWHERE && text[from + found] == '<' ? from + found : NOWHERE;
    }

    /// Without its namespace.
    [[nodiscard]] std::string_view tag_name(size_t tag) const {
        if (byte(tag) != '<') return {};
        const size_t end = skip_name(tag + 1);
        return byte(end) == ':' ? part(end + 1, skip_name(end + 1)) : part(tag + 1, end);
    }

    /// After the `>` of the tag that contains `at`. NOWHERE if the tag is self-closing.
    [[nodiscard]] size_t tag_end(size_t at, std::string_view bracket = ">") const {
        const size_t found = part(at, at + CONTEXT_BYTES_MAX).find(bracket);
        return found == NOWHERE || byte(at + found - 1) == '/' ? NOWHERE : at + found + bracket.size();
    }

    /// The text in `<value><string>`, as in XML-RPC, SOAP and Spring. With `is_value`, it needs no such tags.
    bool redact_xml_value(size_t at, bool is_value) {
        for (; at != NOWHERE; at = tag_end(at), is_value = true) {
            at = skip_whitespace(at);
            if (byte(at) != '<') return is_value && replace(at, find(at, "<"));
            if (!ends_with_any(tag_name(at), {"value", "string", "int", "i4"})) break;
        }
        return false;
    }

    /// `<password>value</password>`, also escaped for JSON or for other XML
    bool redact_element(const SecretField& field) {
        static constexpr std::pair<std::string_view, std::string_view> BRACKETS[] = {
            {"<", ">"}, {"\\u003c", "\\u003e"}, {"&lt;", "&gt;"}};
        size_t name = field.begin;
        if (byte(name - 1) == ':') {  // a namespace
            name = skip_name_back(name - 1);
            name += leading_escape_size(*this, name);
        }
        const auto* pair = std::ranges::find_if(BRACKETS, [&](const auto& one) { return follows(name, one.first); });
        if (pair == std::end(BRACKETS) || !(has(field.end, pair->second) || is_any_of(byte(field.end), WHITESPACE)))
            return false;
        const size_t begin = tag_end(field.end, pair->second);
        if (begin == NOWHERE) return false;
        const bool is_cdata = has(skip(begin, WHITESPACE), "<![CDATA[");
        const size_t next = find(is_cdata ? find(begin, "]]>") : begin, pair->first);
        if (is_cdata || byte(skip(next + pair->first.size(), "\\")) == '/') return replace(begin, next);
        // The element has children or is unterminated. In "use <password> here", none begins.
        const size_t previous = skip_back(name - 1, WHITESPACE);
        const bool is_markup = previous == 0 || text[previous - 1] == '>' || byte(begin) == '<';
        if (pair != BRACKETS || (syntax_ != Syntax::truncated && byte(begin) == ' ')) return false;
        if (!is_markup && (syntax_ != Syntax::truncated || text.find('>', begin) != NOWHERE)) return false;
        return replace(begin, find(begin, std::string("</").append(part(name, std::min(field.end, name + 64)))));
    }

    const Syntax syntax_;
    const bool captured_;
    Replacements out_;
    FoundName name_;            // whose value is being read
    size_t resume_ = 0;         // names before it are part of a redacted value
    size_t last_list_end_ = 0;  // of the previous plural, so that no list is read twice
    size_t last_label_ = 0;     // of the previous JSON pair, where a backward search ends
};

}  // namespace

FoundName name_around(std::string_view text, size_t at, const Names& names, bool captured) {
    const Lexer lexer{text};
    FoundName out{lexer.skip_name_back(at), lexer.skip_name(at)};
    if (const size_t escape = leading_escape_size(lexer, out.begin); out.begin + escape <= at) out.begin += escape;
    const std::string_view name = lexer.part(out.begin, out.end);
    const char before = lexer.byte(out.begin - 1);
    const char after = lexer.byte(out.end);
    const bool is_marker = before == '[' && after == ']' && (name == "token" || name == "secret") &&
                           !is_alphanumeric(lexer.byte(out.begin - 2)) && !lexer.has(out.end, "] =");
    if (is_marker || lexer.has(out.end, R"(":"[token]")")) return out;

    if (after == '=' || after == ']') {
        const bool is_query = is_any_of(before, "?&;") || lexer.follows(out.begin, "\\u0026");
        const bool is_form = is_query || out.begin == 0 || (before == '[' && after == ']');
        const uint32_t places =
            (is_query && name.find('.') == name.npos ? IN_SIGNED_URL | IN_QUERY : 0) | (is_form ? IN_FORM : 0);
        out.match = names.find(name, captured ? places : places & IN_SIGNED_URL);
        out.is_parameter = static_cast<bool>(out.match);
    }
    if (out.match) return out;
    const uint32_t json = after == '"' || after == '\\' ? IN_JSON | IN_JSON_IF_RANDOM : 0;
    out.match = captured ? names.find_in_path(name, ANYWHERE | IN_CAPTURE | json) : names.find(name, ANYWHERE);
    // SQL within the text also hides the values of columns that continue after a stem, such as `password_salt`.
    const bool may_continue = name.size() > std::string_view("secret").size();
    if (!out.match && captured && may_continue && names.is_secret_column(name)) out.match.flags = STEM;
    return out;
}

std::optional<std::string> redact_named_values(std::string_view text,
                                               std::span<const FoundName> names,
                                               Syntax syntax,
                                               bool captured) {
    return FieldScanner(text, syntax, captured).run(names);
}

}  // namespace belfry::redact
