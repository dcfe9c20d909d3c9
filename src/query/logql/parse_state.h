#pragma once

#include "query/logql/lexer.h"
#include "query/logql/parser.h"

namespace belfry::logql {

/// Recursive descent over the tokens of one query; used once. Lines are in parser.cpp, conditions on labels in
/// label_parser.cpp, series in series_parser.cpp.
class Parser {
  public:
    explicit Parser(std::string_view text) : text_(text), lexer_(text) {}

    [[nodiscard]] Result<Query> query();
    [[nodiscard]] Result<model::Matchers> lone_selector();

  private:
    // tokens
    [[nodiscard]] Status advance();
    [[nodiscard]] bool is(TokenKind kind) const { return token_.kind == kind; }
    [[nodiscard]] bool is_word(std::string_view word) const;  // in any case of letters
    [[nodiscard]] Token after() const { return Lexer(lexer_).next(); }
    /// The text of the token, which must be of this kind; goes on to the next one.
    [[nodiscard]] Result<std::string> take(TokenKind kind, std::string_view what);
    [[nodiscard]] Status expect(TokenKind kind, std::string_view what);
    [[nodiscard]] Error fail(Place at, std::string_view sentence) const;
    [[nodiscard]] Error unexpected(std::string_view expected = {}) const;
    [[nodiscard]] Status placed(Status status, Place at) const;

    // the limit on nesting, on the way down
    struct Deeper {
        explicit Deeper(uint32_t& depth) : depth_(depth) { ++depth_; }
        ~Deeper() { --depth_; }
        Deeper(const Deeper&) = delete;
        Deeper& operator=(const Deeper&) = delete;
        uint32_t& depth_;
    };
    [[nodiscard]] Status check_nesting() const;
    template <typename Node>
    [[nodiscard]] Status join(Node& out, std::unique_ptr<Node> left, std::unique_ptr<Node> right) const {
        out.height = std::max(left ? left->height : 0, right ? right->height : 0) + 1;
        if (out.height > HEIGHT_MAX)
            return fail(token_.at, fmt::format("expression has more than {} chained operations", HEIGHT_MAX));
        out.left = std::move(left);
        out.right = std::move(right);
        return {};
    }

    // lines
    [[nodiscard]] Result<LineQuery> lines();
    [[nodiscard]] Result<model::Matchers> selector();
    [[nodiscard]] Result<model::Matcher> matcher(std::string label);
    [[nodiscard]] bool at_stage() const;
    [[nodiscard]] Status stage(std::vector<Stage>& out);
    [[nodiscard]] Result<Stage> read_stage();
    [[nodiscard]] Result<Stage> line_filter();
    [[nodiscard]] Result<LineFilter::Wanted> wanted(LineMatch match);
    [[nodiscard]] Result<Stage> field_parser(FieldParser::Format format);
    [[nodiscard]] Result<Stage> label_format();
    [[nodiscard]] Result<Stage> label_choice(bool keep);

    // conditions on labels
    [[nodiscard]] Result<LabelFilterPtr> label_filter();
    [[nodiscard]] Result<LabelFilterPtr> both();
    [[nodiscard]] Result<LabelFilterPtr> condition();
    [[nodiscard]] Status condition_value(LabelFilter& out, TokenKind op);
    [[nodiscard]] Result<LabelFilterPtr> joined(LabelFilter::Kind kind,
                                                LabelFilterPtr left,
                                                LabelFilterPtr right) const;

    // series
    [[nodiscard]] Result<SeriesPtr> series(int precedence_min);
    [[nodiscard]] Result<SeriesPtr> operand();
    [[nodiscard]] Result<SeriesPtr> number();
    [[nodiscard]] Result<double> literal();
    [[nodiscard]] Result<SeriesPtr> binary(SeriesPtr left, query::BinaryOp op, Place at, int precedence);
    [[nodiscard]] Status matching(Series& out);
    [[nodiscard]] Result<SeriesPtr> range_aggregation(RangeFunction function);
    [[nodiscard]] Status range(RangeAggregation& out);
    [[nodiscard]] Status unwrap(RangeAggregation& out);
    [[nodiscard]] Result<SeriesPtr> aggregation(VectorFunction function);
    [[nodiscard]] Result<SeriesPtr> label_replace();
    [[nodiscard]] bool at_grouping() const { return is_word("by") || is_word("without"); }
    [[nodiscard]] Result<query::GroupBy> grouping();
    [[nodiscard]] Result<std::vector<std::string>> labels();

    std::string_view text_;
    Lexer lexer_;
    Token token_;
    uint32_t depth_ = 0;
};

}  // namespace belfry::logql
