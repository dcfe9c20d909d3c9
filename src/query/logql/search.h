#pragma once

#include "query/log_source.h"
#include "query/logql/ast.h"
#include "query/logql/entry.h"

#include <cstdint>
#include <functional>
#include <string_view>

namespace belfry::logql {

struct LineRequest {
    int64_t from_ns = 0;  // [from_ns, to_ns)
    int64_t to_ns = 0;
    uint64_t limit = 100;
    query::LogOrder order = query::LogOrder::newest_first;
    int64_t interval_ns = 0;  // lines are at least so far apart; those between them are left out
    uint64_t skip = 0;        // lines before the first one that counts, to page through lines of one timestamp
};

/// The lines of a query, one call each, as its stages leave them.
using VisitEntry = std::function<void(const Entry& entry)>;
[[nodiscard]] Status find_lines(const query::LogSource& source,
                                const LineQuery& query,
                                const LineRequest& request,
                                query::Context& context,
                                const VisitEntry& visit);

/// The same for callers that keep something of each line: `keep` returns how many bytes, which count against the budget.
using KeepEntry = std::function<uint64_t(const Entry& entry)>;
[[nodiscard]] Status keep_lines(const query::LogSource& source,
                                const LineQuery& query,
                                const LineRequest& request,
                                query::Context& context,
                                const KeepEntry& keep);

}  // namespace belfry::logql
