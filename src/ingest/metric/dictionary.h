#pragma once

#include "base/cardinality_budget.h"
#include "base/hash.h"
#include "model/cardinality.h"
#include "model/labels.h"
#include "model/metric_batch.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <shared_mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::ingest {

struct SeriesLimits {
    uint64_t max_series = 2'000'000;                 // of all tenants, of today and yesterday
    uint64_t max_series_per_tenant = 0;              // 0: no own limit
    uint64_t max_series_per_metric = 0;              // of one metric name of one tenant; 0: no own limit
    uint64_t max_values_per_label = 0;               // distinct values of a label name of one tenant; 0: no own limit
    uint64_t pairs_max = 4'000'000;                  // label values that are counted one by one
    std::shared_ptr<CardinalityBudget> budget = {};  // may be null
    bool is_budget_enforced = true;
};

/// Why a new series is rejected: a sentence, the key of the limit and the label, if it is one.
struct OverLimit {
    std::string message;
    std::string_view key;
    std::string_view label;
};
/// The limits within a tenant, given the series so far. `full_label` has no room for the new series' value; may be empty.
[[nodiscard]] std::optional<OverLimit> over_tenant_limit(const SeriesLimits& limits,
                                                         uint64_t tenant_series,
                                                         std::string_view metric,
                                                         uint64_t metric_series,
                                                         std::string_view full_label);

/// What those limits need to know about some series of a tenant.
struct SeriesCensus {
    struct Question {
        uint64_t hash = 0;     // as in `ValidRows`
        model::Labels labels;  // as many as the limits need
    };
    struct Answer {
        bool is_known = false;
        uint64_t metric_series = 0;
        std::string full_label;
    };
    uint64_t tenant_series = 0;
    std::vector<Answer> answers;
};

struct MetricSeriesCount {
    std::string tenant;
    std::string metric;
    uint64_t series = 0;
};

/// The producer side's memory of series: wire bytes and label sets -> head id. See
/// docs/internals/log-and-queue.md. Rules: an id is never reused; a series is logged when new and again in each UTC day in which it is written
/// (spread over the day's first hour); one not logged today or yesterday is forgotten.
class Dictionary {
  public:
    explicit Dictionary(SeriesLimits limits);
    ~Dictionary();

    /// At start, from what the store knows, before the first write.
    void seed(model::HeadId id, model::LabelsView labels, int32_t logged_day);
    /// A deletion of all times was logged: the store may have forgotten any series, so all are logged again before use.
    void log_all_again();
    /// The next id is at least this.
    void reserve_ids(model::HeadId next);
    [[nodiscard]] uint64_t series_count() const;
    [[nodiscard]] uint64_t memory_bytes() const;
    /// The metrics with the most series, largest first.
    [[nodiscard]] std::vector<MetricSeriesCount> largest_metrics(size_t count) const;
    /// Who has how many series and who makes new ones, of one tenant; lists of at most `limit` rows.
    [[nodiscard]] model::CardinalityReport cardinality(std::string_view tenant, int64_t now_ms, size_t limit) const;
    [[nodiscard]] SeriesCensus census(std::string_view tenant,
                                      const std::vector<SeriesCensus::Question>& questions) const;
    /// The label name of any tenant with the most values.
    [[nodiscard]] model::CardinalityLimit largest_label() const;
    [[nodiscard]] const SeriesLimits& limits() const { return limits_; }
    /// None unless the budget has rejected a series recently.
    [[nodiscard]] std::optional<CardinalityOffender> offender(int64_t now_ms) const;
    /// Series that were forgotten here stay in the store's index, and on the budget, until its next compaction.
    [[nodiscard]] bool has_retired_series() const;
    void set_indexed_series(uint64_t count);

    struct Tables;  // dictionary_tables.h

  private:
    friend class MetricWriter;
    SeriesLimits limits_;
    mutable std::shared_mutex mutex_;  // guards tables_; shared: look up, exclusive: add
    std::unique_ptr<Tables> tables_;
};

}  // namespace belfry::ingest
