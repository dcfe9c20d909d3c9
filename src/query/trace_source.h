#pragma once

#include "base/result.h"
#include "model/span.h"
#include "model/span_condition.h"
#include "query/change_source.h"

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::query {

using model::AttributeScope;
using model::SpanCondition;
using model::SpanField;
using model::SpanOperator;
using model::TraceScan;

/// What query engines and APIs read spans from. Any thread.
class TraceSource : public ChangeSource {
  public:
    /// All spans of a trace, each once, by start time; none: an empty batch. What it holds is valid until `visit` returns.
    using Visit = std::function<void(const model::SpanBatch& trace)>;
    [[nodiscard]] virtual Status find(Context& context, const model::TraceId& id, const Visit& visit) const = 0;

    /// Whole traces, newest first, one call each, until `visit` returns false.
    using VisitNext = std::function<bool(const model::SpanBatch& trace)>;
    [[nodiscard]] virtual Status scan(Context& context, const TraceScan& scan, const VisitNext& visit) const = 0;

    struct Seen {
        std::string name;
        uint64_t spans = 0;
    };
    /// Services; operations of one; keys of a scope; values of a key: seen in the range, the most frequent first.
    [[nodiscard]] virtual Result<std::vector<Seen>> services(Context& context,
                                                             int64_t from_ns,
                                                             int64_t to_ns) const = 0;
    [[nodiscard]] virtual Result<std::vector<Seen>> operations(Context& context,
                                                               std::string_view service,
                                                               int64_t from_ns,
                                                               int64_t to_ns) const = 0;
    [[nodiscard]] virtual Result<std::vector<Seen>> keys(Context& context,
                                                         AttributeScope scope,
                                                         int64_t from_ns,
                                                         int64_t to_ns) const = 0;
    [[nodiscard]] virtual Result<std::vector<Seen>> values(
        Context& context, AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const = 0;
};

}  // namespace belfry::query
