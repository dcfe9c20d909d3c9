#pragma once

#include "insight/significance.h"
#include "insight/trace_requests.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::insight {

struct SpanOutcomes {
    double total = 0;
    double failed = 0;
    double originated = 0;  // requests: no call failed; calls: there was no response
    TimeSlots failed_slots;
    bool lacks_status = false;                 // some failures show only in the HTTP status
    std::map<int64_t, double> by_http_status;  // failed calls, from 400 to 599

    void add_failure(const model::Span& span, bool is_origin, uint8_t slot);
};

/// The calls of an operation that have one name and address. Durations are in seconds.
struct CallProfile {
    /// Counts only successful requests, because failed ones skip calls as a consequence.
    struct Usage {
        double calls = 0;
        double requests = 0;
        uint64_t last_request = 0;
    };
    const SpanName* name = nullptr;
    std::string peer;
    std::map<const TracedService*, Usage> callees;  // null: no span answered
    SpanOutcomes outcomes;                          // failures count only if no span answered
    Reservoir unanswered_duration;
};

/// The requests of a service that have one name. Durations are in seconds.
struct OperationProfile {
    struct Caller {
        const TracedService* service = nullptr;
        double calls = 0;
        Reservoir network_time;
    };
    const TracedService* service = nullptr;
    const SpanName* name = nullptr;
    SpanOutcomes outcomes;
    double successes = 0;  // that were read
    Reservoir duration;
    Reservoir self_time;
    Reservoir trace_duration;
    Reservoir call_count;
    std::map<uint64_t, Caller> callers;
    std::map<uint64_t, CallProfile> calls;
};

/// Statistics of the requests that end in one window. All keys are hashes that are equal in every profile. One thread.
class TraceProfile {
  public:
    static constexpr size_t ENTRIES_MAX = 50'000;  // operations and calls

    TraceProfile(const entity::Graph& graph, PeriodNs window) : splitter_(graph), window_(window) {}

    void add(const model::SpanBatch& trace);

    // These extend a sample with traces from its gaps, in this order.
    /// Adds only the requests of one service.
    void add_service(const model::SpanBatch& trace, std::string_view service);
    /// Adds only failures.
    void add_failures(const model::SpanBatch& trace);
    /// Failures have been counted over `factor` times as long as other requests.
    void scale_totals(double factor);

    /// Sorts the reservoirs.
    void finish();

    [[nodiscard]] PeriodNs window() const { return window_; }
    [[nodiscard]] const std::unordered_map<uint64_t, OperationProfile>& operations() const { return operations_; }
    [[nodiscard]] bool is_full() const { return entry_count_ >= ENTRIES_MAX; }

  private:
    /// Splits the trace and fills `current_`.
    void begin(const model::SpanBatch& trace);
    [[nodiscard]] OperationProfile* operation_of(const TraceRequest& request);
    [[nodiscard]] CallProfile* call_of(const TraceCall& call);
    [[nodiscard]] uint8_t slot_of(const TraceRequest& request) const { return window_.slot_of(request.span->end_ns); }
    void add_current();
    void add_request(const TraceRequest& request, OperationProfile& operation);
    void add_call(const TraceCall& call, CallProfile& profile);

    TraceRequests splitter_;
    const PeriodNs window_;
    std::unordered_map<uint64_t, OperationProfile> operations_;
    std::set<const TracedService*> extended_;  // by `add_service`
    std::vector<OperationProfile*> current_;   // by request of the current trace; null: skipped
    size_t entry_count_ = 0;
    uint64_t trace_count_ = 0;
};

}  // namespace belfry::insight
