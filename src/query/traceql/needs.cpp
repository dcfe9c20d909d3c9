#include "query/traceql/needs.h"

namespace belfry::traceql {
namespace {

void add(Intrinsic intrinsic, Needs& needs) {
    if (intrinsic != Intrinsic::name) needs.of_spans.details = true;
    switch (intrinsic) {
        case Intrinsic::name:
        case Intrinsic::status:
        case Intrinsic::status_message:
        case Intrinsic::kind:
        case Intrinsic::duration:
        case Intrinsic::scope_name:
        case Intrinsic::scope_version: return;
        case Intrinsic::span_id:
        case Intrinsic::parent_id:
        case Intrinsic::parent: needs.of_spans.ids = true; return;
        case Intrinsic::event_name:
        case Intrinsic::event_time_since_start:
        case Intrinsic::link_trace_id:
        case Intrinsic::link_span_id: needs.of_spans.events = true; return;
        case Intrinsic::root_service: needs.add_key("service.name"); break;
        default: break;
    }
    needs.of_spans.ids = true;
    needs.whole_traces = true;
}

void add(const Stage& stage, Needs& needs) {
    const bool by_itself =
        stage.kind == Stage::Kind::filter || stage.kind == Stage::Kind::pipeline || stage.kind == Stage::Kind::select;
    if (!by_itself) {
        needs.whole_traces = true;
        needs.of_spans.ids = true;  // operators between spans ask for parents
    }
    if (stage.field) add_needs(*stage.field, needs);
    for (const FieldPtr& field : stage.fields)
        add_needs(*field, needs);
    for (const StagePtr& one : stage.stages)
        add(*one, needs);
    if (stage.left) add(*stage.left, needs);
    if (stage.right) add(*stage.right, needs);
}

}  // namespace

void add_needs(const Field& field, Needs& needs) {
    if (field.kind == Field::Kind::intrinsic) add(field.intrinsic, needs);
    if (field.kind == Field::Kind::attribute) {
        needs.add_key(field.text);
        if (field.scope == AttributeScope::event || field.scope == AttributeScope::link) needs.of_spans.events = true;
        if (field.of_parent) needs.of_spans.ids = needs.whole_traces = true;
    }
    if (field.left) add_needs(*field.left, needs);
    if (field.right) add_needs(*field.right, needs);
}

void add_needs(const Query& query, Needs& needs) {
    for (const StagePtr& stage : query.stages)
        add(*stage, needs);
}

void add_needs(const SpanSeries& series, Needs& needs) {
    add_needs(series.spans, needs);
    if (series.field) add_needs(*series.field, needs);
    for (const FieldPtr& field : series.by)
        add_needs(*field, needs);
    if (series.function != SpanFunction::compare) return;
    needs = {.of_spans = {}, .whole_traces = true};  // all that spans have, and the roots of their traces
}

}  // namespace belfry::traceql
