#pragma once

#include "query/logql/entry.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

namespace belfry::logql {

/// Finds what lines have in common: lines that differ only in numbers, ids and a few other words are one pattern. It is
/// written as the filter `|>` takes it. One thread.
class FoundPatterns {
  public:
    /// So many kinds of lines are told apart; lines of others are counted together.
    static constexpr size_t KINDS_MAX = 20'000;

    struct Pattern {
        std::string text;   // `card <_> timed out after <_>`
        std::string level;  // detected_level
        uint64_t lines = 0;
        std::vector<std::pair<int64_t, uint64_t>> counts;  // by the begin of a step, ascending
        std::vector<uint32_t> kinds;                       // what `add` returned for its lines
    };

    explicit FoundPatterns(int64_t step_ns) : step_ns_(step_ns) {}
    void add(const Entry& entry);
    /// Returns the line's kind, numbered from 0, or nothing beyond KINDS_MAX.
    std::optional<uint32_t> add(std::string_view level, std::string_view text, int64_t time_ns);

    /// `text` up to the end of its first `count` words.
    [[nodiscard]] static std::string_view first_words(std::string_view text, size_t count);

    /// The most frequent ones first.
    [[nodiscard]] std::vector<Pattern> take();
    [[nodiscard]] uint64_t others() const { return others_; }

  private:
    /// Lines of one signature: their text with a mark for each word that has a digit.
    struct Kind {
        std::string level;
        uint64_t lines = 0;
        std::unordered_map<int64_t, uint64_t> counts;
        uint32_t number = 0;
    };
    const int64_t step_ns_;
    std::unordered_map<std::string, Kind> kinds_;  // by level, NUL, signature
    std::string key_;
    uint64_t others_ = 0;
};

}  // namespace belfry::logql
