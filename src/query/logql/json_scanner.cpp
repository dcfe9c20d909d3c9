#include "query/json_cursor.h"
#include "query/logql/field_scanner.h"
#include "query/logql/label_name.h"

namespace belfry::logql {
namespace {

using model::FixedText;

constexpr std::string_view OTHER = "\x01";  // a name that no field has

bool is_blank(char c) {
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}
bool ends_word(char c) {
    return is_blank(c) || c == ',' || c == ']' || c == '}';
}
bool is_of_number(char c) {
    return (c >= '0' && c <= '9') || c == '+' || c == '-' || c == '.' || c == 'e' || c == 'E';
}

/// Reads objects as query::JsonCursor does. Where that would fail, or a name or the field's value has to be put together, this one does.
class JsonScanner final : public FieldScanner {
  public:
    explicit JsonScanner(std::string field)
        : field_(std::move(field)), has_digits_(field_.find_first_of("0123456789") != std::string::npos) {}

    void read(const FixedText& part, State& state, Value& value) const override {
        Run{*this, part.text, state, value}.run();
        if (state.mode != State::reading) return;
        const bool goes_on = part.next != FixedText::Next::end && takes_value(part, state, value);
        if (!goes_on) state.mode = State::failed;
    }

  private:
    enum Place : uint8_t {
        LINE,
        FIRST_KEY,
        KEY,
        KEY_WITH_VALUE,
        COLON,
        VALUE,
        TEXT,
        FIELD_TEXT,
        WORD,
        FIELD_WORD,
        ARRAY,
        ARRAY_TEXT,
        BEHIND
    };

    [[nodiscard]] static bool takes_value(const FixedText& part, State& state, Value& value) {
        const bool is_number = part.next == FixedText::Next::number;
        switch (state.place) {
            case KEY_WITH_VALUE:
            case TEXT:
            case FIELD_TEXT:
            case ARRAY:
            case ARRAY_TEXT: return true;
            case WORD:
            case FIELD_WORD: return is_number;
            case VALUE:
                state.place = state.of_field ? FIELD_WORD : WORD;
                if (state.of_field) value.begin = static_cast<int32_t>(part.text.size());
                state.of_field = false;
                return is_number;
            default: return false;
        }
    }

    struct Run {
        const JsonScanner& of;
        const std::string_view text;
        State& state;
        Value& value;
        size_t at = 0;
        std::string name;  // of the member whose value comes

        void run() {
            while (at < text.size() && state.mode == State::reading)
                if (!step()) state.mode = State::failed;
        }

        /// False: the line is no object, or has to be looked at whole.
        [[nodiscard]] bool step() {
            switch (state.place) {
                case KEY_WITH_VALUE: return close_text(COLON, OTHER);
                case TEXT: return close_text(BEHIND, {});
                case FIELD_TEXT: return close_field_text();
                case WORD:
                case FIELD_WORD: return number();
                case ARRAY: return array();
                case ARRAY_TEXT: return close_text(ARRAY, {});
                default: break;
            }
            const char c = text[at];
            if (is_blank(c)) {
                ++at;
                return true;
            }
            switch (state.place) {
                case LINE: return c == '{' && open_object("");
                case FIRST_KEY:
                    if (c == '}' || c == ']') return close_object();
                    return c == '"' && key();
                case KEY: return c == '"' && key();
                case COLON:
                    state.of_field = !state.found && name == of.field_;
                    state.place = VALUE;
                    ++at;
                    return c == ':';
                case VALUE: return begin_value(c);
                default:
                    if (c == '}' || c == ']') return close_object();
                    state.place = KEY;
                    ++at;
                    return c == ',';
            }
        }

        [[nodiscard]] bool open_object(std::string_view with_name) {
            state.names.emplace_back(with_name);
            state.place = FIRST_KEY;
            ++at;
            return state.names.size() <= query::JSON_DEPTH_MAX;
        }
        [[nodiscard]] bool close_object() {
            state.names.pop_back();
            state.place = BEHIND;
            if (state.names.empty()) state.mode = State::done;
            ++at;
            return true;
        }

        /// The quote that ends a text, or the end of the part.
        [[nodiscard]] size_t find_quote(size_t from) const {
            while (from < text.size() && text[from] != '"')
                from += text[from] == '\\' ? 2 : 1;
            return from;
        }
        [[nodiscard]] bool close_text(Place next, std::string_view with_name) {
            at = find_quote(at);
            if (at >= text.size()) return at == text.size();
            ++at;
            name = with_name;
            state.place = next;
            return true;
        }
        [[nodiscard]] bool close_field_text() {
            const size_t end = find_quote(at);
            if (text.substr(at, end - at).find('\\') != std::string_view::npos) return false;
            at = end;
            return at == text.size() || end_field(at + 1);
        }
        [[nodiscard]] bool end_field(size_t next) {
            value.end = static_cast<int32_t>(at);
            state.found = true;
            state.place = BEHIND;
            at = next;
            return true;
        }

        [[nodiscard]] bool key() {
            const size_t end = find_quote(at + 1);
            if (end >= text.size()) {  // a value is in it
                at = text.size();
                state.place = KEY_WITH_VALUE;
                return end == text.size() && !of.has_digits_;
            }
            const std::string_view key = text.substr(at + 1, end - at - 1);
            name = state.names.back();
            append_member_name(name, key);
            at = end + 1;
            state.place = COLON;
            return true;
        }

        [[nodiscard]] bool begin_value(char c) {
            const bool of_field = std::exchange(state.of_field, false);
            if (c == '{') return open_object(name);
            if (c == '[') {
                state.place = ARRAY;
                return true;
            }
            if (c != '"' && !is_of_number(c)) return word(of_field);
            if (c != '"' && c != '-' && (c < '0' || c > '9')) return false;
            state.place = c == '"' ? (of_field ? FIELD_TEXT : TEXT) : (of_field ? FIELD_WORD : WORD);
            if (c == '"') ++at;
            if (of_field) value.begin = static_cast<int32_t>(at);
            return true;
        }
        /// true, false or null, of which the last is no value.
        [[nodiscard]] bool word(bool of_field) {
            const size_t begin = at;
            while (at < text.size() && !ends_word(text[at]))
                ++at;
            const std::string_view found = text.substr(begin, at - begin);
            state.place = BEHIND;
            if (found == "null") return true;
            if (at == text.size() || (found != "true" && found != "false")) return false;
            if (!of_field) return true;
            value.begin = static_cast<int32_t>(begin);
            return end_field(at);
        }
        [[nodiscard]] bool number() {
            while (at < text.size() && is_of_number(text[at]))
                ++at;
            if (at == text.size()) return true;
            if (!ends_word(text[at])) return false;
            if (state.place == FIELD_WORD) return end_field(at);
            state.place = BEHIND;
            return true;
        }
        [[nodiscard]] bool array() {
            const char c = text[at++];
            if (c == '"') state.place = ARRAY_TEXT;
            if (c == '{' || c == '[') ++state.depth;
            if ((c == '}' || c == ']') && --state.depth == 0) state.place = BEHIND;
            return true;
        }
    };

    const std::string field_;
    const bool has_digits_;  // then a key with a value in it may be the field's
};

}  // namespace

std::unique_ptr<const FieldScanner> json_scanner(std::string field) {
    return std::make_unique<JsonScanner>(std::move(field));
}

}  // namespace belfry::logql
