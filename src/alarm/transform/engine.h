#pragma once

#include "alarm/rules/sample_sink.h"
#include "alarm/transform/spec.h"
#include "alarm/transform/transform_config.h"
#include "base/clock.h"
#include "query/metric_source.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace belfry::alarm {

/// Computes the aggregations of each hour once it is over. Call `run_due` now and then, by one thread.
/// The position (the next hour) is in a file, written after the hour's results: a crash between the two computes the
/// hour again, from the same samples into the same samples, which changes nothing.
class TransformEngine {
  public:
    struct Parts {
        const TransformConfig& config;
        Clock& clock;
        const query::MetricSource& source;
        query::BudgetLimits limits;  // of one aggregation of one tenant
        SampleSink write;
        std::function<std::vector<std::string>()> tenants;
        /// Null when that tenant has none.
        std::function<std::shared_ptr<const TransformSpecs>(const std::string& tenant)> specs;
        std::string position_file;
        bool includes_stored_tenants = false;  // in addition to `tenants`
        /// A copy of the position for the next leader; both or neither. 0 if none is saved. The same value is saved repeatedly.
        std::function<int64_t()> replicated_position = nullptr;
        std::function<Status(int64_t position_ms)> replicate_position = nullptr;
    };
    explicit TransformEngine(Parts parts) : parts_(std::move(parts)) {}

    /// All hours that are due, oldest first, at most transform.catch_up of them. An aggregation past a query limit is counted, logged and
    /// skipped. A failure blocks no other tenant or hour, and the next call retries it.
    [[nodiscard]] Status run_due();

    /// Makes `run_due` fail from now on, also a running call. Any thread.
    void cancel() { *is_canceled_ = true; }
    [[nodiscard]] bool is_canceled() const { return *is_canceled_; }
    /// Whether an hour or an aggregation was skipped in the last hour. Any thread.
    [[nodiscard]] bool has_skipped() const { return parts_.clock.monotonic_ms() < skip_reported_until_ms_; }

    static constexpr int64_t HOUR_MS = 3'600'000;

  private:
    /// Of an hour from the position on.
    struct Progress {
        std::set<std::string> finished;       // tenants
        std::optional<int64_t> failed_at_ms;  // monotonic
        bool is_complete = false;
    };

    [[nodiscard]] Status save_position(int64_t position_ms);
    void count_failure();
    [[nodiscard]] bool should_retry(const Error& error, int64_t hour_ms);
    [[nodiscard]] Result<std::set<std::string>> tenants_of(int64_t hour_ms);
    [[nodiscard]] Status run_tenants(int64_t hour_ms);
    [[nodiscard]] Status run_hour(const std::string& tenant, const TransformSpecs& specs, int64_t hour_ms);
    [[nodiscard]] Result<std::vector<RuleSample>> compute(const std::string& tenant,
                                                          const TransformSpecs& specs,
                                                          const TransformSpec& spec,
                                                          int64_t hour_ms) const;
    [[nodiscard]] Result<int64_t> read_position();

    Parts parts_;
    int64_t next_hour_ms_ = -1;  // -1: not read yet
    std::map<int64_t, Progress> progress_;
    const std::shared_ptr<std::atomic<bool>> is_canceled_ = std::make_shared<std::atomic<bool>>(false);
    std::atomic<int64_t> skip_reported_until_ms_{INT64_MIN};
};

}  // namespace belfry::alarm
