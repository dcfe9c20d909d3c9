#include "api/loki/handlers.h"
#include "api/loki/log_params.h"
#include "api/query_context.h"
#include "base/json.h"
#include "query/logql/found_patterns.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"

namespace belfry::loki {
namespace {

constexpr uint64_t LINES_READ = 500'000;
constexpr uint64_t PATTERNS_DEFAULT = 300;
constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t SECOND_NS = 1'000'000'000;

}  // namespace

Answer patterns(const LokiParts& parts, const http::Request& request) {
    const RangeNs range = TRY(range_of(request, parts.clock));
    const logql::Query query = TRY(logql::parse(request.param("query").value_or("{}")));
    if (!query.lines()) return make_error(Code::invalid, "only log selector is supported");
    const uint64_t limit = TRY(limit_of(request, PATTERNS_DEFAULT, LINES_MAX));
    const int64_t step_ns = std::max(TRY(grid_of(request, range)).step_ms * MS_NS, SECOND_NS);

    query::Context context = api::query_context(request, parts.limits, parts.clock);
    logql::FoundPatterns found(step_ns);
    uint64_t lines = 0;
    int64_t oldest_ns = range.to_ns;
    const logql::LineRequest wanted{range.from_ns, range.to_ns, LINES_READ};
    TRY(logql::find_lines(parts.source, *query.lines(), wanted, context, [&](const logql::Entry& entry) {
        found.add(entry);
        oldest_ns = entry.time_ns();
        ++lines;
    }));

    JsonWriter json;
    json.begin_object().field("status", "success").key("data").begin_array();
    uint64_t count = 0;
    for (const logql::FoundPatterns::Pattern& pattern : found.take()) {
        if (count++ == limit) break;
        json.begin_object().field("pattern", pattern.text).field("level", pattern.level).key("samples").begin_array();
        for (const auto& [time_ns, n] : pattern.counts)
            json.begin_array().integer(time_ns / SECOND_NS).unsigned_integer(n).end_array();
        json.end_array().end_object();
    }
    json.end_array()
        .field("lines", lines)
        .field("complete_from_ms", (lines == LINES_READ ? oldest_ns : range.from_ns) / MS_NS)
        .end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::loki
