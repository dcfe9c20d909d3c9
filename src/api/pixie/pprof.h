#pragma once

#include "base/result.h"
#include "query/budget.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace belfry::pixie {

/// Builds a CPU profile in the format of github.com/google/pprof/proto/profile.proto from folded stacks.
class PprofBuilder {
  public:
    struct Sample {
        std::string_view stack;  // frames from the root, separated by semicolons
        std::string_view service;
        uint32_t pid = 0;
        int64_t period_ns = 0;  // the CPU time of one sample
        int64_t count = 0;
    };
    struct Timing {
        int64_t from_ns = 0;
        int64_t to_ns = 0;
    };

    /// The budget outlives this.
    explicit PprofBuilder(query::Budget& budget);

    [[nodiscard]] Status add(const Sample& sample);
    /// pprof prints comments above its reports.
    void add_comment(std::string_view text) { comments_.push_back(intern(text)); }
    /// Uncompressed.
    [[nodiscard]] std::string encode(const Timing& timing) const;

  private:
    struct Totals {
        int64_t count = 0;
        int64_t cpu_ns = 0;
    };

    [[nodiscard]] uint64_t intern(std::string_view text);

    query::Budget& budget_;
    uint64_t uncharged_bytes_ = 0;
    int64_t period_ns_ = 0;  // the longest
    // A frame's index in the string table is also the ID of its function and of its location.
    std::map<std::string, uint64_t, std::less<>> string_indexes_;
    std::vector<std::string_view> strings_;  // the keys of string_indexes_
    std::vector<bool> is_frame_;
    std::vector<uint64_t> comments_;                                        // indexes in the string table
    std::map<std::tuple<std::string, uint64_t, uint32_t>, Totals> totals_;  // by packed locations, service and PID
};

}  // namespace belfry::pixie
