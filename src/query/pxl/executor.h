#pragma once

#include "base/result.h"
#include "query/context.h"
#include "query/pxl/environment.h"
#include "query/pxl/plan.h"

#include <cstdint>
#include <memory>
#include <optional>

namespace belfry::pxl {

/// Receives the results of a plan. `output` is an index in `Plan::outputs`.
class ResultSink {
  public:
    virtual ~ResultSink() = default;
    [[nodiscard]] virtual Status rows(size_t output, const table::Batch& batch) = 0;
    /// Once per output, also for an empty one. A stream ends only when its `head()` or `end_time` is reached.
    [[nodiscard]] virtual Status end(size_t output, bool truncated) = 0;
    /// Backpressure: streams leave their remaining rows for the next run.
    [[nodiscard]] virtual bool is_full() const { return false; }
};

struct ExecutionStats {
    uint64_t rows_scanned = 0;
    uint64_t bytes_scanned = 0;
    std::optional<int64_t> complete_since_ns;  // the latest of the scanned tables
};

/// One run of a plan. One thread at a time.
class Execution {
  public:
    explicit Execution(Plan plan);
    ~Execution();

    /// The first call produces all outputs. Each later call produces the new rows of the streaming outputs, without waiting.
    [[nodiscard]] Status run(const Environment& environment, query::Context& context, ResultSink& sink);
    /// Every output has ended.
    [[nodiscard]] bool finished() const;
    [[nodiscard]] const Plan& plan() const;
    [[nodiscard]] const ExecutionStats& stats() const;

  private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace belfry::pxl
