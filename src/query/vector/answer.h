#pragma once

#include "base/result.h"
#include "model/labels.h"
#include "model/sample.h"

#include <cstdint>
#include <memory>
#include <vector>

namespace belfry::query {

class Budget;
class Rows;
class Workspace;

/// Points of one answered series. `labels` is final (the name is gone where the language drops it).
struct ResultSeries {
    model::Labels labels;
    model::SampleColumns samples;  // a vector has exactly one sample a series
};

/// Counted over the whole query; filled also when it fails.
struct QueryStats {
    uint64_t series = 0;   // selected
    uint64_t samples = 0;  // read from the source
    uint64_t bytes = 0;    // read from the source
    int64_t elapsed_ms = 0;
};
[[nodiscard]] QueryStats stats_of(const Budget& budget);

/// The series of a query's answer in the order of the rows; an error when two have the same labels and a value at one time.
/// Charges the budget for them and for the text that is made of them.
[[nodiscard]] Result<std::vector<ResultSeries>> answer_of(Workspace& space, std::unique_ptr<Rows> rows);
/// The memory of a series in a result and in its response.
[[nodiscard]] uint64_t answer_bytes(const ResultSeries& series);
/// The order of a range query's answer.
void sort_by_labels(std::vector<ResultSeries>& series);

}  // namespace belfry::query
