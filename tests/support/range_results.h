#pragma once

#include "query/vector/answer.h"

#include <fmt/format.h>

#include <cmath>
#include <string>
#include <vector>

namespace belfry::tests {

/// Describes the first difference between two results, beyond that from the order of summation. Empty if there is none.
inline std::string first_difference(const std::vector<query::ResultSeries>& got,
                                    const std::vector<query::ResultSeries>& wanted) {
    if (got.size() != wanted.size()) return fmt::format("{} series instead of {}", got.size(), wanted.size());
    for (size_t i = 0; i < got.size(); ++i) {
        const model::SampleColumns& a = got[i].samples;
        const model::SampleColumns& b = wanted[i].samples;
        const std::string& labels = wanted[i].labels.bytes();
        if (got[i].labels != wanted[i].labels) return "other labels than " + labels;
        if (a.times_ms != b.times_ms) return "other steps in " + labels;
        for (size_t k = 0; k < a.size(); ++k) {
            const auto value = [k](const model::SampleColumns& of) {
                return !of.histograms.empty() && of.histograms.at(k) ? of.histograms[k]->count : of.values[k];
            };
            const bool is_close = value(a) == value(b) || (std::isnan(value(a)) && std::isnan(value(b))) ||
                                  std::fabs(value(a) - value(b)) < 1e-11 * (1 + std::fabs(value(b)));
            if (!is_close)
                return fmt::format("{} instead of {} at {} in {}", value(a), value(b), a.times_ms[k], labels);
        }
    }
    return {};
}

}  // namespace belfry::tests
