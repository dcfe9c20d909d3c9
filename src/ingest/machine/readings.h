#pragma once

#include "base/result.h"
#include "model/labels.h"
#include "model/metric_batch.h"

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::machine {

using LabelList = std::vector<model::Label>;

/// The result of one run of a collector.
struct Readings {
    std::map<std::string, double> values;                                // by encoded labels
    std::map<std::string, model::MetricMetadata, std::less<>> families;  // by name
    std::string error;                                                   // the first one; `values` may be partial

    /// A name that ends in `_total` is a counter. Without a value, nothing is added.
    void add(std::string_view name, std::string_view help, std::optional<double> value, LabelList labels = {});
    /// False if the series is already present.
    bool insert(const std::string& series, double value);
    void merge(const Readings& other);
    void fail(std::string_view message);

    static constexpr size_t SERIES_MAX = 20'000;
    static constexpr size_t LABEL_BYTES_MAX = 400;
};

[[nodiscard]] LabelList with_label(LabelList labels, std::string_view name, std::string_view value);
[[nodiscard]] inline std::optional<double> divided(std::optional<double> value, double divisor) {
    return value ? std::optional(*value / divisor) : std::nullopt;
}

}  // namespace belfry::ingest::machine
