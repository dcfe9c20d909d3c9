#pragma once

#include "base/result.h"
#include "model/labels.h"
#include "query/context.h"
#include "query/metric_source.h"
#include "query/vector/answer.h"
#include "query/vector/grid.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::query {
class Workers;
}

namespace belfry::promql {

struct Expr;

using query::QueryRange;
using query::QueryStats;
using query::ResultSeries;
using query::STEPS_MAX;

/// How far back an instant selector looks for a sample: (t - lookback, t].
inline constexpr int64_t LOOKBACK_MS_DEFAULT = 300'000;

struct QueryOptions {
    int64_t lookback_ms = LOOKBACK_MS_DEFAULT;
    /// What `step()` and a subquery without a step use in an instant query (Prometheus: the global evaluation interval).
    int64_t default_step_ms = 60'000;
};

struct QueryResult {
    enum class Kind { scalar, string, vector, matrix };
    Kind kind = Kind::vector;
    int64_t time_ms = 0;                // of scalar and string
    double scalar = 0;                  // Kind::scalar
    std::string string;                 // Kind::string
    std::vector<ResultSeries> series;   // vector: in the order of the expression (sort, topk); matrix: sorted by labels
    std::vector<std::string> warnings;  // each with its position, "PromQL warning: ... (1:5)"; distinct, sorted
    std::vector<std::string> infos;
    QueryStats stats;
};

/// Evaluates PromQL over a metric source. Holds no state of a query; any thread.
/// Errors: `invalid` for text that does not parse or check and for a bad range (Prometheus' bad_data), `exhausted` /
/// `timeout` / `unavailable` from the budget, `internal` for an evaluation error (duplicate label sets, a bad parameter:
/// Prometheus' "execution"); what the source reports as it is.
class Engine {
  public:
    /// Both outlive this. `workers` may be shared by all engines of the process.
    Engine(const query::MetricSource& source, query::Workers& workers) : source_(source), workers_(workers) {}

    [[nodiscard]] Result<QueryResult> run_instant(std::string_view text,
                                                  int64_t time_ms,
                                                  const QueryOptions& options,
                                                  query::Context& context) const;
    [[nodiscard]] Result<QueryResult> run_range(std::string_view text,
                                                QueryRange range,
                                                const QueryOptions& options,
                                                query::Context& context) const;

    /// The same on a parsed and checked expression. `text` is what it was parsed from (annotations quote positions in it).
    [[nodiscard]] Result<QueryResult> run_instant(const Expr& expr,
                                                  std::string_view text,
                                                  int64_t time_ms,
                                                  const QueryOptions& options,
                                                  query::Context& context) const;
    [[nodiscard]] Result<QueryResult> run_range(const Expr& expr,
                                                std::string_view text,
                                                QueryRange range,
                                                const QueryOptions& options,
                                                query::Context& context) const;

    [[nodiscard]] const query::MetricSource& source() const { return source_; }

  private:
    const query::MetricSource& source_;
    query::Workers& workers_;
};

}  // namespace belfry::promql
