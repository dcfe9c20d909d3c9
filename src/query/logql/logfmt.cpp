#include "query/logql/logfmt.h"

#include "query/json_cursor.h"

namespace belfry::logql {
namespace {

bool is_blank(char c) {
    return static_cast<unsigned char>(c) <= ' ';
}

constexpr std::array<bool, 256> ENDS_PART = [] {
    std::array<bool, 256> out{};
    std::fill_n(out.begin(), ' ' + 1, true);
    out['='] = out['"'] = true;
    return out;
}();

}  // namespace

// The first blank from here on, or what ends a key or a value.
size_t LogfmtReader::end_of_word(bool of_pair) const {
    size_t end = at_;
    while (end < line_.size() && !(of_pair ? ENDS_PART[static_cast<unsigned char>(line_[end])] : is_blank(line_[end])))
        ++end;
    return end;
}

LogfmtReader::Found LogfmtReader::broken() {
    error_at_ = at_ + 1;
    at_ = end_of_word(false);
    return Found::broken;
}

LogfmtReader::Found LogfmtReader::next() {
    while (at_ < line_.size() && is_blank(line_[at_]))
        ++at_;
    if (at_ == line_.size()) return Found::end;
    value_ = {};
    const size_t key_end = end_of_word(true);
    key_ = line_.substr(at_, key_end - at_);
    at_ = key_end;
    if (at_ == line_.size() || is_blank(line_[at_])) return Found::pair;  // a flag
    if (line_[at_] == '"' || key_.empty()) return broken();
    ++at_;
    if (at_ == line_.size() || is_blank(line_[at_])) return Found::pair;
    if (line_[at_] == '"') return quoted();
    const size_t value_end = end_of_word(true);
    value_ = line_.substr(at_, value_end - at_);
    at_ = value_end;
    return at_ == line_.size() || is_blank(line_[at_]) ? Found::pair : broken();
}

LogfmtReader::Found LogfmtReader::quoted() {
    bool escaped = false;
    for (size_t end = at_ + 1; end < line_.size(); ++end) {
        if (line_[end] == '\\') {
            escaped = true;
            ++end;
        } else if (line_[end] == '"') {
            value_ = line_.substr(at_ + 1, end - at_ - 1);
            if (escaped) value_ = unescaped_ = query::unescape_json(value_);
            at_ = end + 1;
            return Found::pair;
        }
    }
    error_at_ = line_.size();
    at_ = line_.size();
    return Found::broken;
}

}  // namespace belfry::logql
