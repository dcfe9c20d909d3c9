#include "query/regex_text.h"

#include "base/utf8.h"

#include <re2/filtered_re2.h>

#include <algorithm>
#include <numeric>
#include <optional>

namespace belfry::query {
namespace {

constexpr size_t LEAST = 3;  // shorter texts are in too many lines

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// Reads an expression that is known to be good.
class Reader {
  public:
    explicit Reader(std::string_view regex) : regex_(regex) {}

    [[nodiscard]] std::string find() {
        while (at_ < regex_.size())
            if (!piece()) return {};
        end_run();
        return best_.size() < LEAST ? std::string() : best_;
    }

  private:
    void end_run() {
        if (run_.size() > best_.size()) best_ = run_;
        run_.clear();
    }

    /// One element with what says how often it comes. False: nothing can be said of the whole.
    bool piece() {
        std::string_view text;  // that it stands for; "": other than one text
        switch (regex_[at_]) {
            case '|': return false;
            case '(':
                if (!skip_group()) return false;
                break;
            case '[':
                if (!skip_class()) return false;
                break;
            case '.':
            case '^':
            case '$': ++at_; break;
            case '\\':
                if (!escape(text)) return false;
                break;
            default:
                text = regex_.substr(at_, std::max<size_t>(utf8_length(regex_.substr(at_)), 1));
                at_ += text.size();
                break;
        }
        const std::optional<size_t> least = repetition();
        if (text.empty() || (least && *least == 0)) {
            end_run();
            return true;
        }
        run_ += text;
        if (least) end_run();
        return true;
    }

    bool escape(std::string_view& text) {
        constexpr std::string_view ONE_LETTER = "dDwWsSbBAzafnrtv";  // others are longer, or quote what follows
        if (at_ + 1 == regex_.size()) return false;
        const char c = regex_[at_ + 1];
        if (is_digit(c) || (is_letter(c) && ONE_LETTER.find(c) == std::string_view::npos)) return false;
        if (!is_letter(c)) text = regex_.substr(at_ + 1, 1);
        at_ += 2;
        return static_cast<unsigned char>(c) < 0x80;
    }

    /// Flags would change what follows.
    bool skip_group() {
        const std::string_view rest = regex_.substr(at_);
        if (rest.starts_with("(?") && !rest.starts_with("(?:") && !rest.starts_with("(?P<")) return false;
        size_t depth = 0;
        while (at_ < regex_.size()) {
            const char c = regex_[at_];
            if (c == '\\') {
                if (regex_.substr(at_).starts_with("\\Q")) return false;
                at_ += 2;
            } else if (c == '[') {
                if (!skip_class()) return false;
            } else {
                ++at_;
                depth += c == '(' ? 1 : 0;
                if (c == ')' && --depth == 0) return true;
            }
        }
        return false;
    }

    bool skip_class() {
        size_t at = at_ + 1;
        if (at < regex_.size() && regex_[at] == '^') ++at;
        if (at < regex_.size() && regex_[at] == ']') ++at;  // stands for itself
        while (at < regex_.size() && regex_[at] != ']') {
            if (regex_.substr(at).starts_with("[:")) {
                const size_t end = regex_.find(":]", at);
                if (end == std::string_view::npos) return false;
                at = end + 2;
            } else {
                at += regex_[at] == '\\' ? 2 : 1;
            }
        }
        at_ = at + 1;
        return at < regex_.size();
    }

    /// How often the element comes at least; nothing: once, as it stands.
    std::optional<size_t> repetition() {
        std::optional<size_t> out;
        if (at_ == regex_.size()) return out;
        if (const char c = regex_[at_]; c == '*' || c == '?' || c == '+') {
            out = c == '+' ? 1 : 0;
            ++at_;
        } else if (c == '{') {
            // {2}, {2,} and {2,5}; all else is a text
            size_t end = at_ + 1;
            while (end < regex_.size() && (is_digit(regex_[end]) || regex_[end] == ','))
                ++end;
            if (end == at_ + 1 || end == regex_.size() || regex_[end] != '}' || !is_digit(regex_[at_ + 1])) return out;
            out = regex_[at_ + 1] == '0' ? 0 : 1;
            at_ = end + 1;
        }
        if (out && at_ < regex_.size() && regex_[at_] == '?') ++at_;  // as few as possible
        return out;
    }

    const std::string_view regex_;
    size_t at_ = 0;
    std::string run_;
    std::string best_;
};

}  // namespace

std::string text_in_all_matches(std::string_view regex) {
    return Reader(regex).find();
}

std::vector<std::string> required_alternatives(std::string_view regex) {
    constexpr int ATOM_BYTES_MIN = 2;
    constexpr size_t ATOMS_MAX = 256;  // the selection below is quadratic
    re2::FilteredRE2 filter(ATOM_BYTES_MIN);
    int id = 0;
    if (filter.Add(std::string(regex), re2::RE2::Quiet, &id) != re2::RE2::NoError) return {};
    std::vector<std::string> atoms;
    filter.Compile(&atoms);
    std::vector<int> optional;
    const auto may_match = [&] {
        std::vector<int> matching;
        filter.AllPotentials(optional, &matching);
        return !matching.empty();
    };
    if (atoms.size() > ATOMS_MAX || may_match()) return {};
    // The shortest atoms are the least selective, so they are dropped first.
    std::vector<int> order(atoms.size());
    std::iota(order.begin(), order.end(), 0);
    std::ranges::stable_sort(order, {}, [&](int atom) { return atoms[static_cast<size_t>(atom)].size(); });
    std::vector<std::string> required;
    for (const int atom : order) {
        optional.push_back(atom);
        if (!may_match()) continue;
        optional.pop_back();
        required.push_back(atoms[static_cast<size_t>(atom)]);
    }
    return required;
}

}  // namespace belfry::query
