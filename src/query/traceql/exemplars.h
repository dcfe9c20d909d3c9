#pragma once

#include "model/labels.h"
#include "model/span.h"
#include "query/vector/answer.h"
#include "query/vector/grid.h"

#include <cstdint>
#include <limits>
#include <string>
#include <vector>

namespace belfry::traceql {

/// A span that stands for others in a series.
struct Exemplar {
    int64_t time_ms = 0;
    double value = std::numeric_limits<double>::quiet_NaN();  // NaN: that of the series at this time
    model::TraceId trace_id{};
    model::SpanId span_id{};
    std::string service;
    std::string name;
};

/// Picks spans, one a trace and spread over the time of a query. One thread.
class Exemplars {
  public:
    Exemplars(size_t count_max, const query::Windows& windows);

    /// With the same free places, but nothing picked.
    [[nodiscard]] Exemplars remainder() const;
    /// Is there a place for one of this time and trace?
    [[nodiscard]] bool wants(int64_t time_ms, const model::TraceId& trace_id) const;
    /// `labels`: the series to which it belongs, without its quantile.
    void add(model::LabelsView labels, Exemplar exemplar);
    /// Those of each series, ascending; without a sample at its time an exemplar belongs to none. `own_values`: the series
    /// show what the exemplars measured, not something calculated of it.
    [[nodiscard]] std::vector<std::vector<Exemplar>> by_series(const std::vector<query::ResultSeries>& series,
                                                               bool own_values) const;

    struct Picked {
        model::Labels labels;
        Exemplar exemplar;
    };
    [[nodiscard]] const std::vector<Picked>& picked() const { return picked_; }

  private:
    [[nodiscard]] size_t place_of(int64_t time_ms) const;

    const size_t count_max_;
    const query::Windows windows_;
    std::vector<uint8_t> taken_;  // of each part of the time
    std::vector<Picked> picked_;
};

}  // namespace belfry::traceql
