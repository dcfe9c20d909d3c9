#pragma once

#include "query/traceql/trace_view.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::analysis {

/// Many traces as one tree, for a flame graph: spans that were called in the same way, by operations from the root on, are
/// one call. One thread.
class CallTree {
  public:
    static constexpr size_t CALLS_MAX = 10'000;  // the time of further ones counts for those that made them

    static constexpr uint32_t NONE = UINT32_MAX;
    struct Call {
        uint32_t parent = NONE;
        std::string service;
        std::string name;
        uint64_t count = 0;
        uint64_t errors = 0;
        int64_t self_ns = 0;
        int64_t critical_ns = 0;
        int64_t longest_ns = -1;
        model::TraceId trace{};  // of the longest
        model::SpanId span{};
    };

    void add(traceql::TraceView& trace);
    [[nodiscard]] uint64_t traces() const { return traces_; }
    /// Spans without a call of their own, because there are too many.
    [[nodiscard]] uint64_t left_out() const { return left_out_; }
    /// An estimate of what this holds.
    [[nodiscard]] uint64_t bytes() const { return bytes_; }
    /// Parents come before their children.
    [[nodiscard]] const std::vector<Call>& calls() const { return calls_; }

  private:
    /// NONE when there is no room for a new one.
    [[nodiscard]] uint32_t place_of(uint32_t parent, std::string_view service, std::string_view name);

    std::vector<Call> calls_;
    std::unordered_map<std::string, uint32_t> places_;  // by parent, service and name
    std::string key_;
    uint64_t traces_ = 0;
    uint64_t left_out_ = 0;
    uint64_t bytes_ = 0;
};

}  // namespace belfry::analysis
