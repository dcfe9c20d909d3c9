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
    /// The same of a number without its text. False: the text is needed.
    [[nodiscard]] virtual bool of_number(uint64_t /*value*/, Verdict& /*out*/) { return false; }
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
    /// Replaces `out`. Verdicts are written in place, because copying one costs as much as reading a line.
    void evaluate(model::LineParts& line, Verdict& out);
    /// As `ByParts::find_number`: where the field is, if it is the same whole number column in all lines.
    [[nodiscard]] std::optional<size_t> find_number(std::span<const model::TextRange> prefix);

  private:
    static constexpr size_t KEPT_MAX = 8'192;  // texts and values, from block to block
    static constexpr uint32_t UNKNOWN = ~0U;

    /// What a text does in a state.
    struct Transition {
        enum Action : uint8_t {
            none,          // nothing but the state changes
            begin_number,  // the field's value begins with the number behind the text
            begin_value,
            end_value,
            literal,  // the field's value stands in the text
            check,    // the line may be decided
        };
        uint32_t from = UNKNOWN;
        uint32_t to = 0;
        uint32_t at = 0;  // where the value begins or ends in the text; of a literal: its index in `literals_`
        Action action = none;
        FieldScanner::State::Mode mode = FieldScanner::State::reading;  // these two: of the state `to`
        bool found = false;
    };
    /// A position in a line.
    struct Position {
        uint32_t text = 0;
        uint32_t at = 0;
    };
    void clear();
    [[nodiscard]] uint32_t number_of(const FieldScanner::State& state);
    [[nodiscard]] const Transition& transition_of(uint32_t state, uint32_t text);
    [[nodiscard]] Transition scan(uint32_t state, uint32_t text);
    [[nodiscard]] std::string_view read_value(model::LineParts& line, Position begin, Position end);

    const std::unique_ptr<const FieldScanner> scanner_;
    Meaning& meaning_;
    Verdict missing_;  // of lines without the field

    std::unordered_map<std::string, uint32_t> numbers_;  // of texts, with what follows them
    std::map<FieldScanner::State, uint32_t> state_numbers_;
    std::vector<const FieldScanner::State*> states_;
    std::vector<std::vector<Transition>> transitions_;  // by state and text
    std::vector<Verdict> literals_;

    std::span<const model::FixedText> texts_;  // of the block
    std::vector<uint32_t> numbers_of_;
    std::vector<Transition> last_;  // by text: its last transition, which most lines repeat
    std::string value_;
};

}  // namespace belfry::logql
