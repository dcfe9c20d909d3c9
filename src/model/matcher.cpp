#include "model/matcher.h"

#include "base/request_budget.h"
#include "base/utf8.h"
#include "model/bound_label.h"

#include <re2/re2.h>

namespace belfry::model {
namespace {

constexpr size_t REGEX_BYTES_MAX = 1 << 20;  // Grafana's "All" names every value there is

bool is_meta(char c) {
    return std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos;
}

// `a|b|c` or `(a|b|c)` without metacharacters (escaped ones are plain) -> its parts; nothing when it is a real pattern.
std::optional<std::vector<std::string>> split_literals(std::string_view pattern) {
    if (pattern.size() >= 2 && pattern.front() == '(' && pattern.back() == ')' && !pattern.ends_with("\\)"))
        pattern = pattern.substr(1, pattern.size() - 2);
    if (!is_utf8(pattern)) return std::nullopt;  // the library says what is wrong with it
    std::vector<std::string> parts(1);
    for (size_t i = 0; i < pattern.size(); i++) {
        const char c = pattern[i];
        if (c == '|') {
            parts.emplace_back();
        } else if (c == '\\') {
            if (i + 1 >= pattern.size() || !is_meta(pattern[i + 1])) return std::nullopt;
            parts.back() += pattern[++i];
        } else if (is_meta(c)) {
            return std::nullopt;
        } else {
            parts.back() += c;
        }
    }
    return parts;
}

// What a plain value of the label may stand as.
std::vector<std::string> spellings(std::string_view name, const std::string& value) {
    return is_bound_label(name) ? bound_spellings(value) : std::vector{value};
}

std::string literal_prefix(std::string_view pattern) {
    if (pattern.find('|') != std::string_view::npos) return {};  // an alternation may start anywhere
    std::string out;
    for (size_t i = 0; i < pattern.size() && !is_meta(pattern[i]); i++) {
        const char next = i + 1 < pattern.size() ? pattern[i + 1] : ' ';
        if (next == '*' || next == '?' || next == '{') break;  // this character may be missing
        out += pattern[i];
    }
    // A cut inside a multi-byte character would still be a valid byte prefix.
    return out;
}

}  // namespace

/// A compiled pattern, or the values of a plain list, which are found without looking at each.
struct Matcher::Regex {
    explicit Regex(const std::string& pattern, const re2::RE2::Options& options)
        : re(std::in_place, pattern, options) {}
    explicit Regex(const std::vector<std::string>& values) : list(values.begin(), values.end()) {}

    [[nodiscard]] bool matches(std::string_view value) const {
        if (!re) return list.contains(value);
        const auto full = [this](std::string_view text) {
            return re2::RE2::FullMatch(re2::StringPiece(text.data(), text.size()), *re);
        };
        if (!any_spelling) return full(value);
        const std::vector<std::string> all = bound_spellings(value);
        return std::any_of(all.begin(), all.end(), full);
    }

    struct Hash {
        using is_transparent = void;
        size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
    };
    std::optional<re2::RE2> re;
    bool any_spelling = false;  // of a number: "0.5|1" is meant for 1.0, too
    std::unordered_set<std::string, Hash, std::equal_to<>> list;
};

Result<Matcher> Matcher::make(Op op, std::string name, std::string value) {
    Matcher m;
    m.op_ = op;
    m.name_ = std::move(name);
    m.value_ = std::move(value);
    // of le!="1" all ways to write what does not match
    const bool not_a_bound = op == Op::not_equal && is_bound_label(m.name_) && !m.value_.empty();
    if (op == Op::equal || not_a_bound) m.literals_ = spellings(m.name_, m.value_);
    if (op == Op::regex || op == Op::not_regex) {
        if (m.value_.size() > REGEX_BYTES_MAX) {
            return make_error(Code::invalid, "regular expression longer than {} bytes", REGEX_BYTES_MAX);
        }
        if (auto parts = split_literals(m.value_)) {
            if (is_bound_label(m.name_)) {
                for (const std::string& part : std::exchange(*parts, {}))
                    for (std::string& spelling : bound_spellings(part))
                        parts->push_back(std::move(spelling));
            }
            m.regex_ = std::make_shared<Regex>(*parts);
            if (op == Op::regex) {
                if (parts->size() == 1) m.prefix_ = parts->front();
                m.literals_ = std::move(*parts);
            }
            m.matches_empty_ = m.matches("");
            return m;
        }
        TRY(check_request_memory());  // ten characters can compile to several MiB
        re2::RE2::Options options(re2::RE2::Quiet);
        options.set_dot_nl(true);
        // a pattern takes about a dozen bytes a character
        options.set_max_mem(std::max<int64_t>(8 << 20, 64 * static_cast<int64_t>(m.value_.size())));
        auto regex = std::make_shared<Regex>("^(?s:" + m.value_ + ")$", options);
        if (!regex->re->ok()) {
            // Compile as written, so that the message speaks of the user's text.
            const re2::RE2 plain(m.value_, options);
            return make_error(Code::invalid, "error parsing regexp: {}",
                              plain.ok() ? regex->re->error() : plain.error());
        }
        regex->any_spelling = is_bound_label(m.name_);
        if (op == Op::regex && !regex->any_spelling) m.prefix_ = literal_prefix(m.value_);
        m.regex_ = std::move(regex);
    } else if (op == Op::equal && m.literals_.size() == 1) {
        m.prefix_ = m.value_;
    }
    m.matches_empty_ = m.matches("");
    return m;
}

bool Matcher::matches(std::string_view value) const {
    switch (op_) {
        case Op::equal: return std::find(literals_.begin(), literals_.end(), value) != literals_.end();
        case Op::not_equal:
            if (literals_.empty()) return value != value_;
            return std::find(literals_.begin(), literals_.end(), value) == literals_.end();
        case Op::regex:
            if (!prefix_.empty() && !value.starts_with(prefix_)) return false;
            return regex_->matches(value);
        case Op::not_regex: return !regex_->matches(value);
    }
    return false;
}

std::string Matcher::to_string() const {
    static constexpr std::string_view OPS[] = {"=", "!=", "=~", "!~"};
    std::string out = name_;
    out += OPS[static_cast<size_t>(op_)];
    out += '"';
    for (const char c : value_) {
        if (c == '"' || c == '\\')
            out.append(1, '\\').append(1, c);
        else if (c == '\n')
            out += "\\n";
        else
            out += c;
    }
    out += '"';
    return out;
}

}  // namespace belfry::model
