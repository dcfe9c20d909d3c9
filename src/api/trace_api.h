#pragma once

#include "api/span_params.h"
#include "base/clock.h"
#include "base/json.h"
#include "http/router.h"
#include "query/budget.h"
#include "query/log_source.h"
#include "query/trace_source.h"
#include "query/traceql/search.h"

#include <functional>
#include <string>
#include <string_view>

namespace belfry::promql {
class Engine;
}

namespace belfry::api {

class TraceArchive;

/// What every API of traces reads. All of it outlives the router.
struct TraceApiParts {
    const query::TraceSource& source;
    const Clock& clock;
    query::BudgetLimits limits;               // of each request
    const promql::Engine* metrics = nullptr;  // those that are made of spans (docs/reference/services.md)
    const TraceArchive* archive = nullptr;    // where traces are looked for by id, too
    const query::LogSource* logs = nullptr;   // where programs tell exceptions, too
};

/// Belfry's own API of traces, and those of Tempo, Jaeger and Zipkin. These stand below /tempo, /jaeger and /zipkin, and
/// at the root, too, where `/api/traces/ID` is Tempo's for whoever accepts protobuf and Jaeger's for others.
void add_trace_apis(http::Router& router, const TraceApiParts& parts);

// What the handlers of all of them do.

/// Calls `use` with the trace; `not_found` when there is none, `invalid` when the text is no id.
using UseTrace = std::function<Status(const model::SpanBatch& trace, query::Budget& budget)>;
[[nodiscard]] Status with_trace(const TraceApiParts& parts,
                                const http::Request& request,
                                std::string_view id,
                                const UseTrace& use);

/// The newest traces that match, `limit` at most. What `use` appends to `answer` is charged to the query.
struct Wanted {
    std::string_view query;  // TraceQL
    RangeNs range;
    size_t limit = 20;
    model::SpanNeeds needs = {};  // what `use` looks at; see traceql::SearchRange
    /// About how much `use` appends for a match; charged before it runs. Null if that is always little.
    std::function<uint64_t(const traceql::Match& match, const traceql::Query& query)> bytes_of = {};
};
/// `Wanted::bytes_of` for a response that has whole traces.
[[nodiscard]] uint64_t whole_trace_bytes(const traceql::Match& match, const traceql::Query& query);
using UseMatch = std::function<void(const traceql::Match& match, const traceql::Query& query)>;
[[nodiscard]] Status newest_traces(const TraceApiParts& parts,
                                   const http::Request& request,
                                   const Wanted& wanted,
                                   const std::string& answer,
                                   const UseMatch& use);

/// What Tempo and Zipkin say when there is an error: its status and a plain sentence.
[[nodiscard]] http::Response or_sentence(Result<http::Response> answer);

}  // namespace belfry::api
