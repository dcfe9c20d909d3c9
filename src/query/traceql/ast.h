#pragma once

#include "model/matcher.h"
#include "query/annotations.h"
#include "query/trace_source.h"
#include "query/traceql/value.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::traceql {

using query::AttributeScope;
using Place = query::TextSpan;

/// What every span has, or its trace, events and links.
enum class Intrinsic : uint8_t {
    name,
    status,
    status_message,
    kind,
    duration,
    child_count,
    span_id,
    parent_id,
    parent,  // only to ask whether there is one: `parent = nil`
    nested_set_left,
    nested_set_right,
    nested_set_parent,
    trace_id,
    trace_duration,
    trace_spans,  // how many it has; Belfry's own
    root_name,
    root_service,
    event_name,
    event_time_since_start,
    link_trace_id,
    link_span_id,
    scope_name,
    scope_version,
};

/// An expression about one span; what stands in braces, and what aggregates, by() and select() ask for.
struct Field {
    enum class Kind : uint8_t { literal, attribute, intrinsic, negate, minus, binary };
    Kind kind = Kind::literal;
    Place at;
    Value value;       // literal; its text is `text`
    std::string text;  // of a literal text, or the key of an attribute
    AttributeScope scope = AttributeScope::any;
    bool of_parent = false;  // the attribute of the span above
    bool as_json = false;    // json(.a): its value as JSON text, also that of a map or an array
    Intrinsic intrinsic = Intrinsic::name;
    Op op = Op::none;
    std::unique_ptr<Field> left;            // negate, minus, binary
    std::unique_ptr<Field> right;           // binary
    std::optional<model::Matcher> pattern;  // of =~ and !~
    uint32_t height = 1;
};
using FieldPtr = std::unique_ptr<Field>;

enum class Aggregate : uint8_t { count, avg, max, min, sum };

/// A stage of a pipeline, or a part of one. Sets of spans go in; sets come out, or a number for each.
struct Stage {
    enum class Kind : uint8_t {
        filter,      // {field}; without a field all spans
        pipeline,    // (stages)
        join,        // left op right: sets of spans
        aggregate,   // of `field`; count has none
        number,      // `number`
        arithmetic,  // left op right: numbers
        condition,   // left op right: numbers; the sets for which it is true
        by,
        coalesce,
        select,
    };
    Kind kind = Kind::filter;
    Place at;
    FieldPtr field;
    std::vector<FieldPtr> fields;  // select
    std::vector<std::unique_ptr<Stage>> stages;
    Op op = Op::none;
    std::unique_ptr<Stage> left;
    std::unique_ptr<Stage> right;
    Aggregate aggregate = Aggregate::count;
    Value number;
    uint32_t height = 1;

    /// Numbers come out.
    [[nodiscard]] bool is_scalar() const {
        if (kind == Kind::pipeline) return stages.back()->is_scalar();
        return kind == Kind::aggregate || kind == Kind::number || kind == Kind::arithmetic;
    }
};
using StagePtr = std::unique_ptr<Stage>;

/// A checked query. Immutable; any thread.
struct Query {
    std::vector<StagePtr> stages;
    bool most_recent = false;  // with(most_recent=true): exactly the newest traces; Belfry's answers always are
};

}  // namespace belfry::traceql
