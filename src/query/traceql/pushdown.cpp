#include "query/traceql/pushdown.h"

#include "query/regex_text.h"

namespace belfry::traceql {
namespace {

using query::SpanCondition;
using query::SpanField;
using query::SpanOperator;

struct Conditions {
    std::vector<SpanCondition> list;
    const query::Budget* budget = nullptr;  // null: without regular expressions
};

/// `1 < .a` is `.a > 1`.
Op turned(Op op) {
    switch (op) {
        case Op::less: return Op::greater;
        case Op::less_equal: return Op::greater_equal;
        case Op::greater: return Op::less;
        case Op::greater_equal: return Op::less_equal;
        default: return op;
    }
}

/// Nothing for what a store need not know.
std::optional<SpanCondition> about(const Field& field) {
    SpanCondition out;
    if (field.kind == Field::Kind::attribute && !field.of_parent && !field.as_json) {
        out.scope = field.scope;
        out.key = field.text;
        if (field.scope == AttributeScope::resource && field.text == "service.name") out.field = SpanField::service;
        return out;
    }
    if (field.kind != Field::Kind::intrinsic) return std::nullopt;
    switch (field.intrinsic) {
        case Intrinsic::name: out.field = SpanField::name; return out;
        case Intrinsic::status: out.field = SpanField::status; return out;
        case Intrinsic::status_message: out.field = SpanField::status_message; return out;
        case Intrinsic::kind: out.field = SpanField::kind; return out;
        case Intrinsic::duration: out.field = SpanField::duration_ns; return out;
        default: return std::nullopt;
    }
}

model::AttributeValue stored(const Value& value) {
    model::AttributeValue out;
    switch (value.type) {
        case Type::text:
            out.kind = model::ValueKind::text;
            out.text = value.text;
            break;
        case Type::boolean:
            out.kind = model::ValueKind::boolean;
            out.boolean = value.integer != 0;
            break;
        case Type::real:
            out.kind = model::ValueKind::real;
            out.real = value.real;
            break;
        default:
            out.kind = model::ValueKind::integer;
            out.integer = value.integer;
            break;
    }
    return out;
}

void set_pattern(const Field& field, const query::Budget& budget, SpanCondition& out) {
    if (out.field == SpanField::service) out.field = SpanField::attribute;
    out.value.text = field.pattern->value();  // these two tell conditions apart
    out.value.boolean = field.op == Op::matches;
    out.accepts_text = [&pattern = *field.pattern, &budget, wanted = out.value.boolean,
                        required = query::text_in_all_matches(out.value.text)](std::string_view text) {
        if (text.find(required) == std::string_view::npos) return !wanted;
        return !budget.check().ok() || pattern.matches(text) == wanted;
    };
}

void add_comparison(const Field& field, Conditions& out) {
    const bool literal_first = field.left->kind == Field::Kind::literal;
    const Field& named = literal_first ? *field.right : *field.left;
    const Field& literal = literal_first ? *field.left : *field.right;
    auto condition = about(named);
    if (!condition) return;
    const bool ask_nil = literal.kind == Field::Kind::literal && literal.value.type == Type::nil;
    if (ask_nil && field.op == Op::equal) return;
    condition->op = SpanOperator::exists;  // true of whatever is compared at all
    const bool ordered = literal.kind == Field::Kind::literal && is_number(literal.value.type);
    const Op op = literal_first ? turned(field.op) : field.op;
    if (literal.kind == Field::Kind::literal && !ask_nil) {
        if (op == Op::equal) condition->op = SpanOperator::equal;
        if (op == Op::less && ordered) condition->op = SpanOperator::less;
        if (op == Op::less_equal && ordered) condition->op = SpanOperator::less_equal;
        if (op == Op::greater && ordered) condition->op = SpanOperator::greater;
        if (op == Op::greater_equal && ordered) condition->op = SpanOperator::greater_equal;
    }
    if (condition->op != SpanOperator::exists) {
        condition->value = stored(literal.value);
        const bool is_text = literal.value.type == Type::text;
        if (condition->field == SpanField::service && !is_text) condition->field = SpanField::attribute;
    } else if (field.pattern && !literal_first && out.budget != nullptr) {
        set_pattern(field, *out.budget, *condition);
    } else if (condition->field != SpanField::attribute) {
        return;  // every span has these
    }
    out.list.push_back(std::move(*condition));
}

void add(const Field& field, Conditions& out) {
    if (field.kind == Field::Kind::attribute) {  // { .a }: it is there, and true
        auto condition = about(field);
        if (!condition) return;
        condition->value = stored(Value::of_boolean(true));
        out.list.push_back(std::move(*condition));
    }
    if (field.kind != Field::Kind::binary || field.op == Op::any || is_arithmetic(field.op)) return;
    if (field.op != Op::both) return add_comparison(field, out);
    add(*field.left, out);
    add(*field.right, out);
}

void add(const Stage& stage, Conditions& out) {
    switch (stage.kind) {
        case Stage::Kind::filter:
            if (stage.field) add(*stage.field, out);
            return;
        case Stage::Kind::pipeline:
            for (const StagePtr& one : stage.stages)
                add(*one, out);
            return;
        case Stage::Kind::join: {
            const bool negated =
                stage.op == Op::not_matches || (stage.op >= Op::not_child && stage.op <= Op::not_ancestor);
            if (stage.op == Op::any) return;
            if (!negated) add(*stage.left, out);
            add(*stage.right, out);
            return;
        }
        default: return;  // a number may be right although no span was found
    }
}

bool has_join(const std::vector<StagePtr>& stages) {
    return std::any_of(stages.begin(), stages.end(), [](const StagePtr& stage) {
        return stage->kind == Stage::Kind::join || (stage->kind == Stage::Kind::pipeline && has_join(stage->stages));
    });
}

std::vector<SpanCondition> collect_conditions(const Query& query, const query::Budget* budget) {
    Conditions out{{}, budget};
    for (const StagePtr& stage : query.stages)
        add(*stage, out);
    return std::move(out.list);
}

}  // namespace

bool asks_for_single_spans(const Query& query) {
    return !has_join(query.stages);
}

std::vector<SpanCondition> conditions_of(const Query& query) {
    return collect_conditions(query, nullptr);
}

std::vector<SpanCondition> conditions_of(const Query& query, const query::Budget& budget) {
    return collect_conditions(query, &budget);
}

}  // namespace belfry::traceql
