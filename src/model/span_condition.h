#pragma once

#include "base/result.h"
#include "model/span.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::model {

/// Where an attribute is looked for. `any`: the span, then its resource.
enum class AttributeScope : uint8_t { any, span, resource, event, link, scope };

/// What of a span a condition is about; `attribute` has a scope and a key.
enum class SpanField : uint8_t { attribute, name, service, kind, status, status_message, duration_ns };

enum class SpanOperator : uint8_t { equal, greater, greater_equal, less, less_equal, exists };

/// One condition that some span of a trace must meet. A number in a condition is compared with integers and reals alike.
struct SpanCondition {
    SpanField field = SpanField::attribute;
    AttributeScope scope = AttributeScope::any;
    std::string key;
    SpanOperator op = SpanOperator::equal;
    AttributeValue value;  // its text outlives the scan
    /// Optional, with `exists`: a string value must also pass this, which a source may ignore. Any thread.
    std::function<bool(std::string_view text)> accepts_text;
};

/// What of the spans a reader looks at; a source may leave out the rest.
struct SpanNeeds {
    bool ids = true;     // of spans and their parents
    bool events = true;  // and links
    /// The attributes that are looked at, wherever they stand; nothing: all.
    std::optional<std::vector<std::string>> keys;
    /// False, in a scan of single spans: only their own IDs, start times, names, scopes and attributes.
    bool details = true;
};

/// Aggregates a part of a scan on another thread.
class SpanReducer {
  public:
    virtual ~SpanReducer() = default;

    /// Gets what the scan would have visited. The scan's own thread neither visits nor commits meanwhile.
    [[nodiscard]] virtual Status add(const SpanBatch& spans) = 0;
    [[nodiscard]] virtual uint64_t memory_bytes() const = 0;
    /// Adds the aggregate to the result, on the scan's own thread. A reducer that is dropped before this has no effect.
    [[nodiscard]] virtual Status commit() = 0;
};

/// What a search reads. Times are those of spans: a trace is in the range when one of its spans overlaps it.
struct TraceScan {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    /// Each has to be met by some span of a trace, not all by the same. They only spare reading: a source may give traces that
    /// do not meet them, and never leaves one out that does.
    std::vector<SpanCondition> conditions;
    SpanNeeds needs;
    /// False: nothing but single spans is looked at. A source may then give the spans of several traces together, in any order,
    /// and leave out spans that are not in the range or do not meet all conditions themselves.
    bool whole_traces = true;
    /// True: a trace is looked for in which one span meets all conditions.
    bool one_span_meets_all = false;
    /// These two are optional, and let a source work in parallel. It may call them from several threads at once, or not at all.
    /// `filter` is false for whole traces that need no visit. Spans that a reducer gets are not visited either.
    std::function<bool(const SpanBatch& trace)> filter;
    std::function<std::unique_ptr<SpanReducer>()> make_reducer;
};

}  // namespace belfry::model
