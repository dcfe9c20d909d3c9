#pragma once

#include "store/log/address_tokens.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <unordered_set>
#include <vector>

namespace belfry::store {

// How a search for a text passes by blocks without it. A word is a run of letters, digits, _ and bytes beyond ASCII. Words with
// digits are in a filter, by their hash, but for numbers of up to ten digits and others of up to six characters: most blocks have
// many of them, as times, sizes and process ids, which would take more room in the filter than in the block. All runs of letters
// are listed as they are, so that parts of words are found, too; but for those of hexadecimal numbers, which are as many as there
// are ids.
//
//   filter   lines of 64 bytes | trailer
//   trailer  if there are lines, u64 lengths of its words: bit n - 1 for n characters, bit 63 for 64 and more |
//            u8 leading digits of the last octet by which IPv4 addresses are in the filter: 2, 3 (and 2), or 0 if they are not
//
// Filters from before file version 6 lack the last byte, and their hashes depend on letter case. Those from before version 4 have
// no trailer. Compaction copies filters, so all three kinds can occur in one file.

inline constexpr size_t FILTER_LINE_BYTES = 64;

/// A filter whose lines are read on demand.
struct FilterView {
    size_t lines = 0;
    std::string_view trailer;
    std::function<const char*(size_t line)> read_line;  // null: it is unreadable, and rules out nothing

    /// `filter` outlives the result.
    [[nodiscard]] static FilterView of(std::string_view filter);
};

/// What a block of lines has.
struct BlockWords {
    std::string filter;
    std::vector<std::string> letters;  // ascending
    bool is_complete = true;           // false: it has more runs of letters than are listed
};

/// Collects the words of one block after another; one thread.
class WordSet {
  public:
    static constexpr size_t LETTERS_MAX = 4'096;
    static constexpr size_t SHORT_NUMBER_DIGITS = 10;

    WordSet() : slots_(SLOTS_LEAST) {}
    void add(std::string_view text);
    /// The words of `text` that lie in a part of it or reach into it.
    void add(std::string_view text, std::string_view part);
    /// The same, but faster, for a part that has only punctuation and numbers of up to SHORT_NUMBER_DIGITS digits.
    void add_numeric(std::string_view text, std::string_view part);
    /// Must get all text of the block, or none of it.
    void add_addresses(std::string_view text);
    /// Begins anew. Addresses get a bounded share of `block_bytes`.
    [[nodiscard]] BlockWords take(size_t block_bytes = SIZE_MAX);

  private:
    static constexpr size_t SLOTS_LEAST = 4'096;
    /// False when it is there.
    bool insert(uint64_t hash);
    void grow();
    void add_letters(std::string_view word);
    void hash_addresses(unsigned last_digits);
    [[nodiscard]] std::string make_filter(size_t block_bytes);

    std::vector<uint64_t> slots_;  // hashes by open addressing, at most half full; 0: free
    size_t count_ = 0;
    std::vector<uint64_t> with_digits_;
    uint64_t lengths_ = 0;  // of those
    std::unordered_set<std::string> letters_;
    bool is_complete_ = true;
    std::vector<AddressToken> addresses_;
    bool knows_addresses_ = false;
};

/// What every line with a certain text in it has.
struct WantedWords {
    struct Letters {
        std::string text;
        bool begins = false;  // a run begins with it
        bool ends = false;
        bool in_any_case = false;
        bool is_escape = false;  // what follows the \ of \u0061, and `text` is not looked at
        [[nodiscard]] bool found_in(std::string_view run) const;
        /// Whether a run with it may stand in texts of which the values are left out (text_columns.h).
        [[nodiscard]] bool may_be_in_text(std::string_view all) const;
    };
    struct Word {
        uint64_t hash = 0;   // 0: its letter case is unknown
        size_t part_of = 0;  // 0: it is whole; else its length, for it may be a part of a longer one
        uint64_t folded_hash = 0;
    };
    std::vector<Word> words;
    std::vector<Letters> letters;
    std::vector<AddressToken> addresses;

    void add(const WantedWords& more);
    [[nodiscard]] bool needs_filter() const { return !words.empty() || !addresses.empty(); }
    /// False: the filter lacks one of the words or addresses.
    [[nodiscard]] bool may_pass(const FilterView& filter) const;
    /// False: no line of the block has all of them.
    [[nodiscard]] bool may_be_in(const BlockWords& block) const;
};
[[nodiscard]] WantedWords words_of(std::string_view part);
[[nodiscard]] WantedWords words_in_any_case(std::string_view part);
/// What a line of JSON has that writes a character as \u0061.
[[nodiscard]] const WantedWords& words_of_escape();
[[nodiscard]] bool may_have_word(std::string_view filter, const WantedWords::Word& word);

}  // namespace belfry::store
