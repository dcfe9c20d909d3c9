#include "ingest/log_lines/json_list.h"

namespace belfry::ingest::log_lines {
namespace {

constexpr std::string_view BLANKS = " \t\r\n";

/// Behind the object, string or other value at the begin of `text`; npos when it has no end.
size_t end_of_value(std::string_view text) {
    if (text[0] != '{' && text[0] != '"') return std::min(text.find_first_of(",]{\n"), text.size());
    size_t depth = 0;
    for (size_t at = 0; at < text.size(); ++at) {
        const char c = text[at];
        if (c == '"') {
            for (++at; at < text.size() && text[at] != '"'; ++at)
                if (text[at] == '\\') ++at;
            if (depth == 0 && at < text.size()) return at + 1;
        } else if (c == '{') {
            ++depth;
        } else if (c == '}' && --depth == 0) {
            return at + 1;
        }
    }
    return std::string_view::npos;
}

}  // namespace

bool JsonList::begins(std::string_view body) {
    const auto skip_blanks = [&body] { body.remove_prefix(std::min(body.find_first_not_of(BLANKS), body.size())); };
    skip_blanks();
    const bool is_list = body.starts_with('[');
    if (is_list) {
        body.remove_prefix(1);
        skip_blanks();
    }
    if (!body.starts_with('{')) return false;
    std::string_view line = body.substr(0, body.find('\n'));
    line = line.substr(0, line.find_last_not_of(BLANKS) + 1);
    const bool goes_on =
        line.size() < body.size() && (line.ends_with('{') || line.ends_with('[') || line.ends_with(','));
    body.remove_prefix(1);
    skip_blanks();
    return body.starts_with('"') && (is_list || (goes_on && end_of_value(line) == std::string_view::npos));
}

void JsonList::begin_piece(std::string_view text) {
    text_ = text;
    at_ = 0;
}

Result<std::optional<std::string_view>> JsonList::next() {
    at_ = std::min(text_.find_first_not_of(" \t\r\n[],", at_), text_.size());
    if (at_ == text_.size()) return std::optional<std::string_view>();
    const size_t size = end_of_value(rest());
    if (size != std::string_view::npos) {
        const std::string_view object = rest().substr(0, size);
        at_ += size;
        return std::optional(object);
    }
    if (rest().size() > OBJECT_BYTES_MAX)
        return make_error(Code::too_large, "an object in the array exceeds {} MiB", OBJECT_BYTES_MAX >> 20);
    return std::optional<std::string_view>();
}

}  // namespace belfry::ingest::log_lines
