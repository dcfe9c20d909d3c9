#include "query/logql/found_patterns.h"

#include <array>
#include <map>

namespace belfry::logql {
namespace {

constexpr size_t TEXT_MAX = 2'048;  // of a line; what follows is one place
constexpr char PLACE = '\x01';
constexpr std::string_view PLACE_TEXT = "<_>";
constexpr size_t COMPARED_MAX = 200;

enum Class : uint8_t { WORD, DIGIT, SEPARATOR };
constexpr std::array<Class, 256> CLASSES = [] {
    std::array<Class, 256> out{};
    for (size_t c = 0; c < out.size(); ++c)
        out[c] = c >= '0' && c <= '9' ? DIGIT : WORD;
    for (const char c : std::string_view(" \t\r\n\"'=,;:()[]{}|&?!"))
        out[static_cast<unsigned char>(c)] = SEPARATOR;
    return out;
}();
Class class_of(char c) {
    return CLASSES[static_cast<unsigned char>(c)];
}

/// Places that follow each other, or a colon between them, are one.
void add_place(std::string& out) {
    if (out.ends_with(PLACE)) return;
    if (out.size() >= 2 && out.back() == ':' && out[out.size() - 2] == PLACE)
        out.pop_back();
    else
        out += PLACE;
}

void append_signature(std::string& out, std::string_view text) {
    const bool is_cut = text.size() > TEXT_MAX;
    text = text.substr(0, TEXT_MAX);
    for (size_t at = 0; at < text.size();) {
        const size_t begin = at;
        // a bracket like this begins a place in a pattern, and cannot be written in another way
        bool differs = false;
        for (; at < text.size() && class_of(text[at]) != SEPARATOR; ++at)
            differs = differs || class_of(text[at]) == DIGIT || text[at] == '<' || text[at] == PLACE;
        if (differs)
            add_place(out);
        else
            out += text.substr(begin, at - begin);
        if (at < text.size()) out += text[at++];
    }
    if (is_cut) add_place(out);
}

/// Words and places, which can be compared, between separators, which have to be equal.
struct Parts {
    std::vector<std::string> words;  // "": none between two separators
    std::string separators;

    explicit Parts(std::string_view signature) {
        words.emplace_back();
        for (const char c : signature) {
            if (class_of(c) != SEPARATOR) {
                words.back() += c;
                continue;
            }
            separators += c;
            words.emplace_back();
        }
    }

    /// Most of the words are the same.
    [[nodiscard]] bool resembles(const Parts& other) const {
        size_t all = 0;
        size_t same = 0;
        for (size_t i = 0; i < words.size(); ++i) {
            if (words[i].empty() != other.words[i].empty()) return false;
            if (words[i].empty() || (words[i][0] == PLACE && other.words[i][0] == PLACE)) continue;
            ++all;
            same += static_cast<size_t>(words[i] == other.words[i]);
        }
        return same * 5 >= all * 3 && same > 0;
    }
    void unite(const Parts& other) {
        for (size_t i = 0; i < words.size(); ++i)
            if (words[i] != other.words[i]) words[i] = PLACE;
    }
    [[nodiscard]] std::string text() const {
        std::string marked;
        for (size_t i = 0; i < words.size(); ++i) {
            if (words[i].size() == 1 && words[i][0] == PLACE)
                add_place(marked);
            else
                marked += words[i];
            if (i < separators.size()) marked += separators[i];
        }
        std::string out;
        for (const char c : marked)
            if (c == PLACE)
                out += PLACE_TEXT;
            else
                out += c;
        return out;
    }
};

struct United {
    Parts parts;
    std::string level;
    uint64_t lines = 0;
    std::map<int64_t, uint64_t> counts;
    std::vector<uint32_t> kinds;
};

}  // namespace

void FoundPatterns::add(const Entry& entry) {
    add(entry.get(model::LEVEL_LABEL), entry.text(), entry.time_ns());
}

std::optional<uint32_t> FoundPatterns::add(std::string_view level, std::string_view text, int64_t time_ns) {
    key_.clear();
    (key_ += level) += '\0';
    append_signature(key_, text);
    auto kind = kinds_.find(key_);
    if (kind == kinds_.end()) {
        if (kinds_.size() == KINDS_MAX) {
            ++others_;
            return std::nullopt;
        }
        kind = kinds_.emplace(key_, Kind{std::string(level), 0, {}, static_cast<uint32_t>(kinds_.size())}).first;
    }
    ++kind->second.lines;
    ++kind->second.counts[time_ns / step_ns_ * step_ns_];
    return kind->second.number;
}

std::string_view FoundPatterns::first_words(std::string_view text, size_t count) {
    for (size_t at = 1; at < text.size(); ++at)
        if (class_of(text[at]) == SEPARATOR && class_of(text[at - 1]) != SEPARATOR && --count == 0)
            return text.substr(0, at);
    return text;
}

std::vector<FoundPatterns::Pattern> FoundPatterns::take() {
    std::vector<std::pair<std::string, Kind>> kinds;
    for (auto& [key, kind] : kinds_)
        kinds.emplace_back(key, std::move(kind));
    kinds_.clear();
    const auto is_before = [](const auto& a, const auto& b) {
        return a.second.lines != b.second.lines ? a.second.lines > b.second.lines : a.first < b.first;
    };
    std::sort(kinds.begin(), kinds.end(), is_before);

    std::unordered_map<std::string, std::vector<United>> groups;  // by level, NUL, separators
    for (auto& [key, kind] : kinds) {
        const Parts parts(std::string_view(key).substr(kind.level.size() + 1));
        std::vector<United>& group = groups[kind.level + '\0' + parts.separators];
        const auto end = group.begin() + static_cast<std::ptrdiff_t>(std::min(group.size(), COMPARED_MAX));
        auto same = std::find_if(group.begin(), end, [&](const United& one) { return one.parts.resembles(parts); });
        if (same == end)
            same = group.insert(group.end(), United{parts, kind.level, 0, {}, {}});
        else
            same->parts.unite(parts);
        same->lines += kind.lines;
        same->kinds.push_back(kind.number);
        for (const auto& [time_ns, count] : kind.counts)
            same->counts[time_ns] += count;
    }

    std::vector<Pattern> out;
    for (auto& [key, group] : groups)
        for (United& one : group)
            out.push_back({one.parts.text(),
                           std::move(one.level),
                           one.lines,
                           {one.counts.begin(), one.counts.end()},
                           std::move(one.kinds)});
    std::sort(out.begin(), out.end(), [](const Pattern& a, const Pattern& b) {
        return a.lines != b.lines ? a.lines > b.lines : std::tie(a.text, a.level) < std::tie(b.text, b.level);
    });
    return out;
}

}  // namespace belfry::logql
