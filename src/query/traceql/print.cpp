#include "query/traceql/print.h"

#include "query/literal.h"
#include "query/traceql/names.h"

namespace belfry::traceql {
namespace {

void append(std::string& out, const Field& field);
void append(std::string& out, const Stage& stage);

void append_key(std::string& out, std::string_view key) {
    const bool plain = key.find_first_of(" \t\r\n{}()=~!<>&|^,\"\\") == std::string_view::npos;
    if (plain)
        out += key;
    else
        query::append_quoted(out, key);
}

/// An operand in parentheses when it has an operator itself: nobody has to know what binds stronger.
template <typename Node>
void append_operand(std::string& out, const Node& node, bool has_operator) {
    if (has_operator) out += '(';
    append(out, node);
    if (has_operator) out += ')';
}

void append(std::string& out, const Field& field) {
    const auto operand = [&](const Field& inner) {
        append_operand(out, inner, inner.kind == Field::Kind::binary || inner.kind == Field::Kind::negate);
    };
    switch (field.kind) {
        case Field::Kind::literal: append_literal(out, field.value); return;
        case Field::Kind::intrinsic: out += name_of(field.intrinsic).name; return;
        case Field::Kind::attribute:
            if (field.as_json) out += "json(";
            if (field.of_parent) out += field.scope == AttributeScope::any ? "parent" : "parent.";
            out += prefix_of(field.scope);
            append_key(out, field.text);
            if (field.as_json) out += ')';
            return;
        case Field::Kind::negate:
        case Field::Kind::minus:
            out += field.kind == Field::Kind::negate ? '!' : '-';
            operand(*field.left);
            return;
        case Field::Kind::binary: break;
    }
    operand(*field.left);
    (((out += ' ') += to_string(field.op)) += ' ');
    operand(*field.right);
}

void append(std::string& out, const Stage& stage) {
    const auto operand = [&](const Stage& inner) {
        append_operand(out, inner, inner.kind == Stage::Kind::join || inner.kind == Stage::Kind::arithmetic);
    };
    const auto call = [&](std::string_view name) {
        (out += name) += '(';
        if (stage.field) append(out, *stage.field);
        for (const FieldPtr& field : stage.fields) {
            if (&field != &stage.fields.front()) out += ", ";
            append(out, *field);
        }
        out += ')';
    };
    switch (stage.kind) {
        case Stage::Kind::filter:
            out += stage.field ? "{ " : "{";
            if (stage.field) append(out, *stage.field);
            out += stage.field ? " }" : "}";
            return;
        case Stage::Kind::pipeline:
            out += '(';
            for (const StagePtr& one : stage.stages) {
                if (&one != &stage.stages.front()) out += " | ";
                append(out, *one);
            }
            out += ')';
            return;
        case Stage::Kind::aggregate: call(to_string(stage.aggregate)); return;
        case Stage::Kind::by: call("by"); return;
        case Stage::Kind::coalesce: call("coalesce"); return;
        case Stage::Kind::select: call("select"); return;
        case Stage::Kind::number: append_literal(out, stage.number); return;
        case Stage::Kind::join:
        case Stage::Kind::arithmetic:
        case Stage::Kind::condition: break;
    }
    operand(*stage.left);
    (((out += ' ') += to_string(stage.op)) += ' ');
    operand(*stage.right);
}

}  // namespace

std::string print(const Field& field) {
    std::string out;
    append(out, field);
    return out;
}

std::string print(const Stage& stage) {
    std::string out;
    append(out, stage);
    return out;
}

std::string print(const Query& query) {
    std::string out;
    for (const StagePtr& stage : query.stages) {
        if (!out.empty()) out += " | ";
        append(out, *stage);
    }
    if (query.most_recent) out += " with(most_recent=true)";
    return out;
}

}  // namespace belfry::traceql
