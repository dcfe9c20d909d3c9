#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::redact {

struct Keyword {
    std::string text;      // at least two ASCII bytes in lower case; a space also matches `+`
    uint32_t tags = 0;     // reported with a hit
    bool is_word = false;  // no letter precedes or follows it
};

/// Searches for many keywords at once, ignoring case, with Hyperscan's Teddy algorithm. Immutable; any thread.
class KeywordSearch {
  public:
    struct Hit {
        size_t at = 0;
        uint32_t tags = 0;  // of all keywords that begin there; 0 if there is no hit
    };

    explicit KeywordSearch(std::vector<Keyword> keywords);

    [[nodiscard]] Hit find(std::string_view text, size_t from) const;
    /// What `find` does on processors without AVX2.
    [[nodiscard]] Hit find_portable(std::string_view text, size_t from) const;

  private:
    static constexpr size_t PREFIX_BYTES = 4;

    [[nodiscard]] Hit find_avx2(std::string_view text, size_t from) const;
    [[nodiscard]] uint64_t candidates(const char* prefix) const;
    [[nodiscard]] uint32_t tags_at(std::string_view text, size_t at, uint64_t candidates) const;

    std::vector<Keyword> keywords_;
    /// The keywords are in eight buckets. For each byte of a prefix, by its five low bits: the buckets that accept it.
    std::array<std::array<uint8_t, 32>, PREFIX_BYTES> buckets_{};
    /// By byte value: the buckets that accept it, in eight bits for each position of the prefix.
    std::array<uint32_t, 256> buckets_by_byte_{};
    /// For each byte of a prefix: the keywords that accept it, by their index modulo 64.
    std::array<std::array<uint64_t, 256>, PREFIX_BYTES> keyword_sets_{};
};

}  // namespace belfry::redact
