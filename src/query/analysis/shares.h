#pragma once

#include "query/traceql/value.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::analysis {

/// What is different about some of many? Counts how often each value of each field occurs in a selection and in the others,
/// and ranks the fields by how much their shares differ. What is counted are traces or spans: members. One thread.
class Shares {
  public:
    static constexpr size_t VALUES_MAX = 10'000;      // of a field that are told apart; user ids may be millions
    static constexpr size_t VALUE_BYTES_MAX = 1'000;  // longer texts are no categories: only that they are there counts

    struct Count {
        uint64_t selected = 0;
        uint64_t others = 0;
    };
    struct Value {
        std::string text;
        double from = 0;  // of a range of numbers, [from, to); then `text` is empty
        double to = 0;
        Count count;
    };
    struct Field {
        std::string name;
        /// By how much the shares of the two sets differ for certain (99 %), 0 to 1: of the value that differs most, or of
        /// having the field at all.
        double difference = 0;
        Count count;  // members that have it
        size_t values_count = 0;
        std::vector<Value> values;  // that differ, the most different first; or ranges in their order
    };

    /// What is counted from now on belongs to one more member.
    void begin(bool selected);
    /// The same value counts once for a member; of a list each element.
    void add(std::string_view field, const traceql::Value& value);

    [[nodiscard]] const Count& members() const { return members_; }
    /// An estimate of what this holds.
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    /// The field that explains most comes first; fields without a certain difference are left out.
    [[nodiscard]] std::vector<Field> ranked(size_t fields_max, size_t values_max) const;

  private:
    struct Tally {
        Count count;
        uint64_t last = 0;  // the member that was counted last
    };
    struct TextHash {
        using is_transparent = void;
        size_t operator()(std::string_view text) const { return std::hash<std::string_view>()(text); }
    };
    using Texts = std::unordered_map<std::string, Tally, TextHash, std::equal_to<>>;
    struct Tallies {
        Tally all;
        Texts texts;
        std::map<double, Tally> ranges;  // by their lower end
        bool numbers = true;             // all values are
    };

    void count(Tally& tally) const;
    [[nodiscard]] double difference(const Count& count) const;
    [[nodiscard]] Field field_of(const std::string& name, const Tallies& tallies, size_t values_max) const;

    std::unordered_map<std::string, Tallies, TextHash, std::equal_to<>> fields_;
    Count members_;
    uint64_t member_ = 0;
    bool selected_ = false;
    uint64_t bytes_ = 0;
    std::string text_;
};

}  // namespace belfry::analysis
