// Queries for series. Between series stand + - * and /, each of them in brackets; comparisons, topk() and bottomk() come
// last and count for all that stands before them.
#include "query/traceql/check.h"
#include "query/traceql/names.h"
#include "query/traceql/parse_state.h"

namespace belfry::traceql {
namespace {

constexpr uint32_t WHOLE_TEXT = UINT32_MAX;  // in place of a bracket
constexpr int64_t VALUES_MAX = 1'000;        // that compare() lists of an attribute
constexpr int64_t ROWS_MAX = 1'000'000;      // of topk() and bottomk()

bool has_compare(const Series& series) {
    return series.spans && series.spans->function == SpanFunction::compare;
}

Result<double> share_of(std::string_view name, const Value& value) {
    if (value.type == Type::boolean) return 1.0;  // as much as is needed: everything
    const double share = value.as_double();
    if (is_number(value.type) && share > 0 && share <= 1) return share;
    return make_error(Code::invalid, "{} must be a fraction between 0 and 1", name);
}

Status take_hint(SeriesQuery& out, std::string_view name, const Value& value) {
    constexpr int64_t EXEMPLARS_MAX = 100'000;
    if (name == "sample" || name == "trace_sample") out.sampling.traces = TRY(share_of(name, value));
    if (name == "span_sample") out.sampling.spans = TRY(share_of(name, value));
    if (name == "extrapolate") out.sampling.extrapolate = value.is_true();
    if (name != "exemplars" || value.is_true()) return {};  // hints for other systems change nothing
    if (value.type != Type::boolean && value.type != Type::integer)
        return make_error(Code::invalid, "exemplars must be true, false or an integer");
    out.exemplars_max = static_cast<uint32_t>(std::clamp<int64_t>(value.integer, 0, EXEMPLARS_MAX));
    return {};
}

}  // namespace

/// A bracket may hold spans or series, and only the function behind a later | tells: so functions are looked for first.
void Parser::find_functions() {
    Lexer lexer(text_);
    std::vector<uint32_t> open{WHOLE_TEXT};
    for (Token token = lexer.next(); token.kind != TokenKind::end && token.kind != TokenKind::error;
         token = lexer.next()) {
        if (token.kind == TokenKind::left_paren) open.push_back(token.at.from);
        if (token.kind == TokenKind::right_paren && open.size() > 1) open.pop_back();
        if (token.kind == TokenKind::word && find_span_function(token.text)) with_function_.insert(open.back());
    }
}

Result<SeriesPtr> Parser::series(uint32_t bracket) {
    const Deeper deeper(depth_);
    TRY(check_nesting());
    const bool of_spans = with_function_.contains(bracket);
    return selected(TRY(of_spans ? series_of_spans() : calculation(SUM)));
}

Result<SeriesPtr> Parser::series_of_spans() {
    auto out = std::make_unique<Series>();
    const uint32_t from = token_.at.from;
    out->spans = std::make_unique<SpanSeries>();
    std::vector<StagePtr>& stages = out->spans->spans.stages;
    std::optional<SpanFunction> function;
    while (!(function = is(TokenKind::word) ? find_span_function(token_.text) : std::nullopt)) {
        stages.push_back(TRY(stage(stages.empty())));
        if (stages.back()->is_scalar()) return fail(stages.back()->at, "a number needs a comparison before the next |");
        TRY(expect(TokenKind::pipe, "| and a function such as rate()"));
    }
    if (stages.empty())
        return fail(token_.at, fmt::format("{0}() needs a spanset before it: {{}} | {0}()", token_.text));
    out->spans->function = *function;
    TRY(advance());
    TRY(expect(TokenKind::left_paren, "("));
    TRY(*function == SpanFunction::compare ? compared(*out->spans) : measured(*out->spans));
    out->at = {from, end_};
    for (const StagePtr& one : stages)
        out->height = std::max(out->height, one->height + 1);
    if (is(TokenKind::op) && is_arithmetic(token_.op))
        return fail(token_.at, fmt::format("a metrics query used with {} must be in parentheses: ({{}} | rate()) {} 2",
                                           to_string(token_.op), to_string(token_.op)));
    return out;
}

/// Behind the bracket of all functions but compare().
Status Parser::measured(SpanSeries& out) {
    const std::string_view name = to_string(out.function);
    if (out.function != SpanFunction::rate && out.function != SpanFunction::count_over_time) {
        out.field = TRY(field(LOGIC));
        TRY(placed(check_aggregated(name, *out.field), out.field->at));
    }
    while (out.function == SpanFunction::quantile_over_time && is(TokenKind::comma)) {
        TRY(advance());
        const Place at = token_.at;
        const Value quantile = TRY(constant());
        if (!(quantile.as_double() >= 0 && quantile.as_double() <= 1))
            return fail(at, "a quantile must be between 0 and 1");
        out.quantiles.push_back(quantile.as_double());
    }
    if (out.function == SpanFunction::quantile_over_time && out.quantiles.empty())
        return unexpected(", and a quantile such as 0.9");
    TRY(expect(TokenKind::right_paren, ")"));
    if (!is_word("by")) return {};
    TRY(advance());
    TRY(expect(TokenKind::left_paren, "("));
    for (bool more = true; more;) {
        out.by.push_back(TRY(field(LOGIC)));
        TRY(placed(check_group(*out.by.back()), out.by.back()->at));
        more = is(TokenKind::comma);
        if (more) TRY(advance());
    }
    return expect(TokenKind::right_paren, ", or )");
}

/// Behind the bracket of compare().
Status Parser::compared(SpanSeries& out) {
    if (!is(TokenKind::left_brace)) return unexpected("{");
    out.field = std::move(TRY(primary())->field);
    std::vector<int64_t> numbers;
    while (is(TokenKind::comma)) {
        TRY(advance());
        if (!is(TokenKind::integer)) return unexpected("an integer");
        numbers.push_back(token_.value.integer);
        TRY(advance());
    }
    const Place at{end_, end_};
    TRY(expect(TokenKind::right_paren, ", or )"));
    if (numbers.size() == 2 || numbers.size() > 3)
        return fail(
            at,
            "compare() expects a spanset filter, an optional number of values, and optional start and end timestamps");
    if (!numbers.empty() && (numbers[0] < 1 || numbers[0] > VALUES_MAX))
        return fail(at, fmt::format("the number of values in compare() must be 1 to {}", VALUES_MAX));
    if (!numbers.empty()) out.values_max = static_cast<uint32_t>(numbers[0]);
    if (numbers.size() < 3 || (numbers[1] == 0 && numbers[2] == 0)) return {};
    if (numbers[1] <= 0 || numbers[2] <= numbers[1])
        return fail(at, "the start timestamp must be positive and before the end timestamp");
    out.from_ns = numbers[1];
    out.to_ns = numbers[2];
    return {};
}

Result<SeriesPtr> Parser::join_series(Op op, SeriesPtr left, SeriesPtr right) const {
    const Place at{left->at.from, right->at.to};
    const bool known = op == Op::add || op == Op::subtract || op == Op::multiply || op == Op::divide;
    if (!known) return fail(at, fmt::format("operator {} is not allowed between series", to_string(op)));
    for (const SeriesPtr& side : {std::cref(left), std::cref(right)}) {
        if (has_compare(*side)) return fail(side->at, "compare() cannot be combined with other operations");
        if (side->number.type == Type::duration)
            return fail(side->at, "arithmetic on series needs plain numbers, not durations");
    }
    auto out = std::make_unique<Series>();
    out->at = at;
    if (left->kind == Series::Kind::number && right->kind == Series::Kind::number) {
        out->kind = Series::Kind::number;
        out->number = calculate(op, left->number, right->number);
        if (out->number.type == Type::nil || !std::isfinite(out->number.as_double()))
            return fail(at, "the result is not a finite number");
        return out;
    }
    out->kind = Series::Kind::arithmetic;
    out->op = op;
    out->height = height_over(left, right);
    if (out->height > HEIGHT_MAX)
        return fail(at, fmt::format("expression has more than {} chained operations", HEIGHT_MAX));
    out->left = std::move(left);
    out->right = std::move(right);
    return out;
}

Result<SeriesPtr> Parser::calculation(int precedence_min) {
    const Deeper deeper(depth_);
    TRY(check_nesting());
    SeriesPtr left = TRY(series_operand());
    while (is(TokenKind::op) && is_arithmetic(token_.op) && precedence_of(token_.op) >= precedence_min) {
        const Op op = token_.op;
        TRY(advance());
        SeriesPtr right = TRY(calculation(precedence_of(op) + 1));
        left = TRY(join_series(op, std::move(left), std::move(right)));
    }
    return left;
}

Result<SeriesPtr> Parser::series_operand() {
    const uint32_t from = token_.at.from;
    if (is(TokenKind::left_paren)) {
        TRY(advance());
        SeriesPtr inner = TRY(series(from));
        TRY(expect(TokenKind::right_paren, "an operator or )"));
        inner->at = {from, end_};
        return inner;
    }
    auto out = std::make_unique<Series>();
    out->kind = Series::Kind::number;
    if (is_op(Op::subtract)) {
        const Deeper deeper(depth_);
        TRY(check_nesting());
        TRY(advance());
        const SeriesPtr inner = TRY(series_operand());
        if (inner->kind != Series::Kind::number) return fail(inner->at, "series cannot be negated; use 0 - (...)");
        out->number = calculate(Op::subtract, Value::of_integer(0), inner->number);
        if (out->number.type == Type::nil) return fail(inner->at, "this number cannot be negated");
    } else {
        const auto word = is(TokenKind::word) ? find_constant(token_.text) : std::nullopt;
        out->number = word ? *word : token_.value;
        if (!is_number(out->number.type)) return unexpected("a number, or a metrics query in parentheses");
        TRY(advance());
    }
    out->at = {from, end_};
    return out;
}

Result<Value> Parser::constant() {
    const Place at = token_.at;
    const SeriesPtr number = TRY(calculation(SUM));
    if (number->kind != Series::Kind::number) return fail(at, "expected a plain number");
    return number->number;
}

/// Comparisons, topk() and bottomk(), in the order in which they stand.
Result<SeriesPtr> Parser::selected(SeriesPtr from) {
    while (is(TokenKind::pipe) || (is(TokenKind::op) && is_comparison(token_.op))) {
        auto out = std::make_unique<Series>();
        if (from->kind == Series::Kind::number) return fail(from->at, "a metrics query cannot be only a number");
        if (has_compare(*from)) return fail(from->at, "compare() cannot be combined with other operations");
        if (is(TokenKind::pipe)) {
            TRY(advance());
            if (!is_word("topk") && !is_word("bottomk")) return unexpected("topk() or bottomk()");
            out->kind = is_word("topk") ? Series::Kind::topk : Series::Kind::bottomk;
            TRY(advance());
            TRY(expect(TokenKind::left_paren, "("));
            if (!is(TokenKind::integer) || token_.value.integer < 1 || token_.value.integer > ROWS_MAX)
                return unexpected(fmt::format("a number from 1 to {}", ROWS_MAX));
            out->count = static_cast<uint32_t>(token_.value.integer);
            TRY(advance());
            TRY(expect(TokenKind::right_paren, ")"));
        } else {
            out->kind = Series::Kind::condition;
            out->op = token_.op;
            TRY(advance());
            out->number = TRY(constant());
        }
        out->at = {from->at.from, end_};
        out->height = from->height + 1;
        if (out->height > HEIGHT_MAX)
            return fail(out->at, fmt::format("expression has more than {} chained operations", HEIGHT_MAX));
        out->left = std::move(from);
        from = std::move(out);
    }
    return from;
}

Result<SeriesQuery> Parser::series_query() {
    if (text_.size() > QUERY_BYTES_MAX)
        return make_error(Code::invalid, "the query is longer than {} bytes", QUERY_BYTES_MAX);
    SeriesQuery out;
    find_functions();
    TRY(advance());
    if (with_function_.empty())
        return fail(token_.at, "this is a trace search; a metrics query needs a function such as rate(): {} | rate()");
    out.root = TRY(series(WHOLE_TEXT));
    TRY(hints([&](std::string_view name, const Field& value) { return take_hint(out, name, value.value); }));
    if (!is(TokenKind::end)) return unexpected("| or end of input");
    if (out.root->kind == Series::Kind::number) return fail(out.root->at, "a metrics query cannot be only a number");
    return out;
}

Result<SeriesQuery> parse_series(std::string_view text) {
    return Parser(text).series_query();
}

}  // namespace belfry::traceql
