#pragma once

#include "model/line_predicate.h"
#include "query/logql/field_scanner.h"

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::logql {

/// What the value of a field says of its line.
class Meaning {
  public:
    using Verdict = model::LinePredicate::Verdict;

    Meaning() = default;
    virtual ~Meaning() = default;
    Meaning(const Meaning&) = delete;
    Meaning& operator=(const Meaning&) = delete;

    /// Nothing: the line does not have the field.
    [[nodiscard]] virtual Verdict of(std::optional<std::string_view> value) = 0;
    /// The same of a number without its text; nothing: that is needed.
    [[nodiscard]] virtual std::optional<Verdict> of_number(uint64_t /*value*/) { return std::nullopt; }
    /// How much it keeps from line to line; `forget` ends that.
    [[nodiscard]] virtual size_t kept() const { return 0; }
    virtual void forget() {}
};

/// Reads one field of lines that come in parts. What a part does to a state is found out once, and so is what a value means that
/// stands in a part. One thread.
class FieldReader {
  public:
    using Verdict = Meaning::Verdict;

    /// `meaning` outlives this.
    FieldReader(std::unique_ptr<const FieldScanner> scanner, Meaning& meaning);

    /// `texts` of the next block, which outlive its lines.
    void begin(std::span<const model::FixedText> texts);
    [[nodiscard]] Verdict evaluate(model::LineParts& line);

  private:
    static constexpr size_t KEPT_MAX = 8'192;  // texts and values, from block to block

    /// What comes of a text in a state.
    struct Outcome {
        uint32_t state = UNKNOWN;
        bool is_literal = false;  // the field's value stands in the text
        Verdict verdict;
        FieldScanner::Value value;
    };
    static constexpr uint32_t UNKNOWN = ~0U;
    /// The last step over a text of the block, if it only changed the state. Most steps repeat it.
    struct Shortcut {
        uint32_t from = UNKNOWN;
        uint32_t to = 0;
    };
    /// Where a value begins.
    struct Begin {
        size_t text = 0;
        size_t at = 0;
    };
    void clear();
    [[nodiscard]] uint32_t number_of(const FieldScanner::State& state);
    [[nodiscard]] const Outcome& next(uint32_t state, uint32_t text) {
        const uint32_t number = numbers_of_[text];
        const std::vector<Outcome>& known = steps_[state];
        return number < known.size() && known[number].state != UNKNOWN ? known[number] : scan(state, text);
    }
    [[nodiscard]] const Outcome& scan(uint32_t state, uint32_t text);
    [[nodiscard]] Verdict evaluate_value(model::LineParts& line, const Begin& begin, size_t text, size_t end);

    const std::unique_ptr<const FieldScanner> scanner_;
    Meaning& meaning_;
    Verdict missing_;  // of lines without the field

    std::unordered_map<std::string, uint32_t> numbers_;  // of texts, with what follows them
    std::map<FieldScanner::State, uint32_t> state_numbers_;
    std::vector<const FieldScanner::State*> states_;
    std::vector<std::vector<Outcome>> steps_;  // by state and text

    std::span<const model::FixedText> texts_;  // of the block
    std::vector<uint32_t> numbers_of_;
    std::vector<Shortcut> shortcuts_;
    std::string value_;
};

}  // namespace belfry::logql
