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

/// Where the traces of a selection spend more time than the others: self time (while no child runs) of each operation,
/// and network time of each service.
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
        bool is_network = false;
    };

    void add(traceql::TraceView& trace, bool selected);
    /// An estimate of what this holds.
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    /// The largest increase first.
    [[nodiscard]] std::vector<Row> ranked(size_t operations_max) const;

  private:
    struct Sum {
        double ns = 0;
        uint64_t calls = 0;
    };
    using Sums = std::array<Sum, 2>;  // of the others, of the selection
    using Names = std::pair<std::string, std::string>;

    void count(std::map<Names, Sums>& table, Names names, bool selected, int64_t ns);
    /// An edge counts for its server, unless it is slower and the client's other edges show that the delay is there.
    [[nodiscard]] std::map<std::string_view, Sums> network_by_service() const;

    std::map<Names, Sums> operations_;  // by service and name
    std::map<Names, Sums> edges_;       // by client and server
    std::array<uint64_t, 2> traces_{};
    uint64_t bytes_ = 0;
};

}  // namespace belfry::analysis
