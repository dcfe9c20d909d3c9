#pragma once

#include "query/traceql/trace_view.h"

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::analysis {

/// Where the traces of a selection spend more time than the others: self time (while no child runs) of each operation.
class SelfTimes {
  public:
    /// The means per trace of one operation. The names are valid as long as the `SelfTimes`.
    struct Row {
        struct Mean {
            double ms = 0;
            double calls = 0;
        };
        std::string_view service;
        std::string_view name;
        Mean selected;
        Mean others;
    };

    void add(traceql::TraceView& trace, bool selected);
    /// An estimate of what this holds.
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    /// The largest difference first.
    [[nodiscard]] std::vector<Row> ranked(size_t operations_max) const;

  private:
    struct Sum {
        double ns = 0;
        uint64_t calls = 0;
    };
    using Operation = std::pair<std::string, std::string>;  // service, name
    std::map<Operation, std::array<Sum, 2>> operations_;    // of the others, of the selection
    std::array<uint64_t, 2> traces_{};
    uint64_t bytes_ = 0;
};

}  // namespace belfry::analysis
