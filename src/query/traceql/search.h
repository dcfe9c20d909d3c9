#pragma once

#include "query/context.h"
#include "query/trace_source.h"
#include "query/traceql/exec.h"

#include <cstdint>
#include <functional>
#include <string_view>
#include <vector>

namespace belfry::traceql {

struct SearchRange {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    /// What the visit looks at of each trace, beside what the query asks about and shows: less is read for less.
    model::SpanNeeds needs = {};
};
/// For those who look at no attribute but the service, as lists and counts of traces do.
[[nodiscard]] model::SpanNeeds only_services();

/// A trace that matches, and what the query left of it; both until the visit returns.
struct Match {
    TraceView& trace;
    std::vector<SetOfSpans>& sets;
};
using VisitMatch = std::function<bool(Match match)>;

/// Traces that match, newest first, until `visit` returns false.
[[nodiscard]] Status search(const query::TraceSource& source,
                            const Query& query,
                            const SearchRange& range,
                            query::Context& context,
                            const VisitMatch& visit);

/// What an answer shows of each span: what select() names, and the attributes that the query asks about. Each once; they
/// live as long as the query.
[[nodiscard]] std::vector<const Field*> shown_fields(const Query& query);

}  // namespace belfry::traceql
