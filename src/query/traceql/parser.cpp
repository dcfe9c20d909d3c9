#include "query/traceql/parser.h"

#include "base/ascii.h"
#include "query/traceql/check.h"
#include "query/traceql/names.h"
#include "query/traceql/parse_state.h"

namespace belfry::traceql {
namespace {

/// What stands between sets of spans and not between numbers.
bool is_structural(Op op) {
    return op == Op::greater || op == Op::less || op == Op::not_matches || op >= Op::descendant;
}

std::string describe(const Token& token, std::string_view text) {
    if (token.kind == TokenKind::end) return "end of input";
    constexpr size_t SHOWN = 40;
    const std::string_view raw = text.substr(token.at.from, token.at.to - token.at.from);
    return raw.size() <= SHOWN ? std::string(raw) : std::string(raw.substr(0, SHOWN)) + "...";
}

/// IDs are compared as lower-case hex digits of full length. Logs often have them without leading zeros.
void normalize_id(const Field& named, Field& literal) {
    if (named.kind != Field::Kind::intrinsic || literal.kind != Field::Kind::literal ||
        literal.value.type != Type::text)
        return;
    const Intrinsic id = named.intrinsic;
    const bool of_span = id == Intrinsic::span_id || id == Intrinsic::parent_id || id == Intrinsic::link_span_id;
    const size_t digits = id == Intrinsic::trace_id || id == Intrinsic::link_trace_id ? 32 : of_span ? 16 : 0;
    const std::string& text = literal.text;
    if (text.empty() || text.size() > digits || text.find_first_not_of("0123456789abcdefABCDEF") != text.npos) return;
    literal.text = std::string(digits - text.size(), '0') + lower(text);
    literal.value = Value::of(literal.text);
}

}  // namespace

Error Parser::fail(Place at, std::string_view sentence) const {
    const std::string place = text_.empty() ? "1:1" : query::line_and_column(text_, at.from);
    return make_error(Code::invalid, "{}: parse error: {}", place, sentence);
}

Error Parser::unexpected(std::string_view wanted) const {
    return fail(token_.at, fmt::format("unexpected {}, expected {}", describe(token_, text_), wanted));
}

Status Parser::placed(Status status, Place at) const {
    if (status) return status;
    return fail(at, status.error().message);
}

Status Parser::advance() {
    end_ = token_.at.to;
    token_ = lexer_.next();
    if (is(TokenKind::error)) return fail(token_.at, token_.text);
    return {};
}

Status Parser::expect(TokenKind kind, std::string_view what) {
    if (!is(kind)) return unexpected(what);
    return advance();
}

Status Parser::check_nesting() const {
    if (depth_ <= NESTING_MAX) return {};
    return fail(token_.at, fmt::format("brackets are nested more than {} deep", NESTING_MAX));
}

Result<FieldPtr> Parser::join_fields(Op op, FieldPtr left, FieldPtr right) const {
    const Place at{left->at.from, right->at.to};
    if (is_structural(op) && !is_comparison(op) && op != Op::not_matches)
        return fail(at, fmt::format("operator {} is only allowed between spansets, not inside braces", to_string(op)));
    TRY(placed(check_operands(op, *left, *right), at));
    if (op == Op::equal || op == Op::not_equal) {
        normalize_id(*left, *right);
        normalize_id(*right, *left);
    }
    auto out = std::make_unique<Field>();
    out->kind = Field::Kind::binary;
    out->at = at;
    out->op = op;
    if (op == Op::matches || op == Op::not_matches) {
        auto pattern = model::Matcher::make(model::Matcher::Op::regex, "", right->text);
        if (!pattern) return fail(right->at, pattern.error().message);
        out->pattern = std::move(*pattern);
    }
    out->height = height_over(left, right);
    if (out->height > HEIGHT_MAX)
        return fail(at, fmt::format("expression has more than {} chained operations", HEIGHT_MAX));
    out->left = std::move(left);
    out->right = std::move(right);
    return out;
}

Result<FieldPtr> Parser::field(int precedence_min) {
    const Deeper deeper(depth_);
    TRY(check_nesting());
    FieldPtr left = TRY(operand());
    while (is(TokenKind::op) && token_.op != Op::negate && precedence_of(token_.op) >= precedence_min) {
        const Op op = token_.op;
        TRY(advance());
        const int precedence = precedence_of(op);
        FieldPtr right = TRY(field(op == Op::power ? precedence : precedence + 1));
        left = TRY(join_fields(op, std::move(left), std::move(right)));
    }
    return left;
}

Result<FieldPtr> Parser::signed_operand(Field::Kind kind) {
    const Place sign = token_.at;
    const Deeper deeper(depth_);
    TRY(check_nesting());
    TRY(advance());
    FieldPtr inner = TRY(kind == Field::Kind::negate ? field(PRODUCT) : operand());
    TRY(placed(check_operand(kind, *inner), sign));
    const Place at{sign.from, inner->at.to};
    if (kind == Field::Kind::minus && inner->kind == Field::Kind::literal && inner->value.integer != INT64_MIN) {
        inner->at = at;
        inner->value.integer = -inner->value.integer;
        inner->value.real = 0 - inner->value.real;  // -0 would not read back
        return inner;
    }
    auto out = std::make_unique<Field>();
    out->kind = kind;
    out->at = at;
    out->height = inner->height + 1;
    out->left = std::move(inner);
    return out;
}

Result<FieldPtr> Parser::operand() {
    if (is_op(Op::negate)) return signed_operand(Field::Kind::negate);
    if (is_op(Op::subtract)) return signed_operand(Field::Kind::minus);
    if (is(TokenKind::left_paren)) {
        const uint32_t from = token_.at.from;
        TRY(advance());
        FieldPtr inner = TRY(field(LOGIC));
        TRY(expect(TokenKind::right_paren, "an operator or )"));
        inner->at = {from, end_};
        return inner;
    }
    if (is(TokenKind::word) && token_.text == "json") {
        const uint32_t from = token_.at.from;
        TRY(advance());
        TRY(expect(TokenKind::left_paren, "("));
        if (!is(TokenKind::attribute)) return unexpected("an attribute");
        FieldPtr attribute = TRY(name());
        TRY(expect(TokenKind::right_paren, ")"));
        attribute->as_json = true;
        attribute->at = {from, end_};
        return attribute;
    }
    if (is(TokenKind::attribute) || is(TokenKind::word)) return name();
    auto out = std::make_unique<Field>();
    out->at = token_.at;
    out->value = token_.value;
    if (is(TokenKind::text)) {
        out->text = std::move(token_.text);
        out->value = Value::of(out->text);
    } else if (!is(TokenKind::integer) && !is(TokenKind::real) && !is(TokenKind::duration)) {
        return unexpected("an attribute or a value");
    }
    TRY(advance());
    return out;
}

Result<FieldPtr> Parser::name() {
    auto out = std::make_unique<Field>();
    out->at = token_.at;
    if (is(TokenKind::attribute)) {
        out->kind = Field::Kind::attribute;
        out->text = std::move(token_.text);
        out->scope = token_.scope;
        out->of_parent = token_.of_parent;
    } else if (const auto constant = find_constant(token_.text)) {
        out->value = *constant;
    } else if (const IntrinsicName* row = find_intrinsic(token_.text)) {
        out->kind = Field::Kind::intrinsic;
        out->intrinsic = row->intrinsic;
    } else {
        return fail(token_.at,
                    fmt::format("unknown identifier {0}; write an attribute as .{0}", describe(token_, text_)));
    }
    TRY(advance());
    return out;
}

Result<StagePtr> Parser::join_stages(Op op, StagePtr left, StagePtr right) const {
    const Place at{left->at.from, right->at.to};
    for (const StagePtr& side : {std::cref(left), std::cref(right)})
        if (side->kind == Stage::Kind::condition)
            return fail(side->at,
                        fmt::format("a scalar filter must be its own pipeline stage and cannot be an operand of {}",
                                    to_string(op)));
    auto out = std::make_unique<Stage>();
    out->at = at;
    out->op = op;
    if (left->is_scalar() && right->is_scalar()) {
        if (!is_arithmetic(op) && !is_comparison(op))
            return fail(at, fmt::format("operator {} is not allowed between numbers", to_string(op)));
        out->kind = is_arithmetic(op) ? Stage::Kind::arithmetic : Stage::Kind::condition;
    } else if (!left->is_scalar() && !right->is_scalar()) {
        if (op != Op::any && op != Op::both && !is_structural(op))
            return fail(at, fmt::format("operator {} is not allowed between spansets", to_string(op)));
        out->kind = Stage::Kind::join;
    } else {
        return fail(at, fmt::format("operator {} is not allowed between a spanset and a number", to_string(op)));
    }
    out->height = height_over(left, right);
    if (out->height > HEIGHT_MAX)
        return fail(at, fmt::format("expression has more than {} chained operations", HEIGHT_MAX));
    out->left = std::move(left);
    out->right = std::move(right);
    return out;
}

Result<StagePtr> Parser::expression(int precedence_min) {
    const Deeper deeper(depth_);
    TRY(check_nesting());
    StagePtr left = TRY(primary());
    while (is(TokenKind::op) && token_.op != Op::negate && precedence_of(token_.op) >= precedence_min) {
        const Op op = token_.op;
        TRY(advance());
        const int precedence = precedence_of(op);
        StagePtr right = TRY(expression(op == Op::power ? precedence : precedence + 1));
        left = TRY(join_stages(op, std::move(left), std::move(right)));
    }
    return left;
}

Result<StagePtr> Parser::primary() {
    auto out = std::make_unique<Stage>();
    const uint32_t from = token_.at.from;
    if (is(TokenKind::left_brace)) {
        TRY(advance());
        if (!is(TokenKind::right_brace)) {
            out->field = TRY(field(LOGIC));
            TRY(placed(check_condition(*out->field), out->field->at));
        }
        TRY(expect(TokenKind::right_brace, "an operator or }"));
    } else if (is(TokenKind::left_paren)) {
        TRY(advance());
        out->kind = Stage::Kind::pipeline;
        TRY(pipeline(out->stages, TokenKind::right_paren));
        TRY(expect(TokenKind::right_paren, "| or )"));
        for (const StagePtr& one : out->stages)
            out->height = std::max(out->height, one->height + 1);
    } else if (const auto aggregate = is(TokenKind::word) ? find_aggregate(token_.text) : std::nullopt) {
        out->kind = Stage::Kind::aggregate;
        out->aggregate = *aggregate;
        TRY(advance());
        TRY(expect(TokenKind::left_paren, "("));
        if (*aggregate != Aggregate::count) {
            out->field = TRY(field(LOGIC));
            TRY(placed(check_aggregated(to_string(*aggregate), *out->field), out->field->at));
        }
        TRY(expect(TokenKind::right_paren, ")"));
    } else {
        const bool minus = is_op(Op::subtract);
        if (minus) TRY(advance());
        if (!is(TokenKind::integer) && !is(TokenKind::real) && !is(TokenKind::duration))
            return unexpected(minus ? "a number" : "{, (, an aggregate or a number");
        out->kind = Stage::Kind::number;
        out->number = token_.value;
        if (minus) {
            out->number.integer = -out->number.integer;  // none that was read is the smallest there is
            out->number.real = 0 - out->number.real;
        }
        TRY(advance());
    }
    out->at = {from, end_};
    return out;
}

Result<StagePtr> Parser::select(StagePtr out) {
    out->kind = Stage::Kind::select;
    for (bool more = true; more;) {
        const Place at = token_.at;
        FieldPtr one = TRY(field(SUM));
        if (one->kind != Field::Kind::attribute && one->kind != Field::Kind::intrinsic)
            return fail(at, "select() accepts only attributes and intrinsics");
        out->fields.push_back(std::move(one));
        more = is(TokenKind::comma);
        if (more) TRY(advance());
    }
    TRY(expect(TokenKind::right_paren, ", or )"));
    out->at.to = end_;
    return out;
}

Result<StagePtr> Parser::stage(bool first) {
    if (!is(TokenKind::word) || find_aggregate(token_.text)) return expression(LOGIC);
    const Place at = token_.at;
    const std::string word = token_.text;
    if (find_span_function(word) || word == "topk" || word == "bottomk")
        return fail(at, fmt::format("{}() is a metrics function and is not allowed in a trace search", word));
    if (word != "by" && word != "coalesce" && word != "select") return unexpected("a pipeline stage");
    TRY(advance());
    TRY(expect(TokenKind::left_paren, "("));
    auto out = std::make_unique<Stage>();
    out->at = at;
    if (word == "select") return select(std::move(out));
    if (word == "by") {
        out->kind = Stage::Kind::by;
        out->field = TRY(field(LOGIC));
        TRY(placed(check_group(*out->field), out->field->at));
    } else {
        if (first) return fail(at, "coalesce() cannot be the first stage of a pipeline");
        out->kind = Stage::Kind::coalesce;
    }
    TRY(expect(TokenKind::right_paren, ")"));
    out->at.to = end_;
    return out;
}

Status Parser::pipeline(std::vector<StagePtr>& out, TokenKind end) {
    for (;;) {
        out.push_back(TRY(stage(out.empty())));
        if (!is(TokenKind::pipe)) break;
        if (out.back()->is_scalar()) return fail(out.back()->at, "a number needs a comparison before the next |");
        TRY(advance());
    }
    if (end == TokenKind::end && out.back()->is_scalar())
        return fail(out.back()->at, "a number needs a comparison, such as count() > 2");
    return {};
}

Status Parser::hints(const TakeHint& take) {
    if (!is_word("with")) return {};
    TRY(advance());
    TRY(expect(TokenKind::left_paren, "("));
    for (bool more = true; more;) {
        const std::string name = token_.text;
        TRY(expect(TokenKind::word, "a hint name"));
        if (!is_op(Op::equal)) return unexpected("=");
        TRY(advance());
        const FieldPtr value = TRY(operand());
        if (value->kind != Field::Kind::literal) return fail(value->at, "a hint value must be a literal");
        TRY(placed(take(name, *value), value->at));
        more = is(TokenKind::comma);
        if (more) TRY(advance());
    }
    return expect(TokenKind::right_paren, ", or )");
}

Result<Query> Parser::query() {
    if (text_.size() > QUERY_BYTES_MAX)
        return make_error(Code::invalid, "the query is longer than {} bytes", QUERY_BYTES_MAX);
    Query out;
    TRY(advance());
    TRY(pipeline(out.stages, TokenKind::end));
    TRY(hints([&](std::string_view name, const Field& value) -> Status {
        if (name == "most_recent") out.most_recent = value.value.is_true();  // hints for other systems change nothing
        return {};
    }));
    if (!is(TokenKind::end)) return unexpected("| or end of input");
    return out;
}

Result<FieldPtr> Parser::lone_field() {
    TRY(advance());
    if (!is(TokenKind::word) && !is(TokenKind::attribute)) return unexpected("an attribute");
    FieldPtr out = TRY(name());
    if (!is(TokenKind::end)) return unexpected("end of input");
    if (out->kind == Field::Kind::literal) return fail(out->at, "expected an attribute, got a literal");
    return out;
}

Result<Query> parse(std::string_view text) {
    return Parser(text).query();
}

Result<FieldPtr> parse_field(std::string_view text) {
    return Parser(text).lone_field();
}

}  // namespace belfry::traceql
