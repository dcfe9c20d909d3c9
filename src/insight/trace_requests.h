#pragma once

#include "entity/graph.h"
#include "model/peer.h"
#include "model/span_condition.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::insight {

struct TracedService {
    model::EntityRef ref;
    uint64_t id = 0;  // a hash of `ref`
};

/// A span name without the IDs in its path.
struct SpanName {
    std::string text;
    uint64_t id = 0;
    bool is_template = false;  // `*` stands for an ID

    /// Shortened for a sentence: some names are whole SQL statements.
    [[nodiscard]] std::string label() const;
};

/// A span by which a trace enters a service, with the service's spans beneath it.
struct TraceRequest {
    const model::Span* span = nullptr;
    const TracedService* service = nullptr;
    const TracedService* caller = nullptr;
    const SpanName* name = nullptr;
    int64_t self_ns = 0;
    std::optional<int64_t> network_ns;
    uint32_t call_count = 0;
    bool failed = false;
    bool has_failed_call = false;

    [[nodiscard]] uint64_t operation_id() const { return service->id ^ name->id; }
};

/// An outgoing call. Nested client spans are one call.
struct TraceCall {
    const model::Span* span = nullptr;
    uint32_t request = 0;
    const SpanName* name = nullptr;
    model::Peer peer;
    uint64_t address = 0;                   // a hash of the peer and its port
    const TracedService* callee = nullptr;  // null if no span answers
    bool failed = false;
    bool has_response = false;  // an HTTP status other than a proxy's report that the callee is unavailable
    int64_t http_status = 0;
};

/// Splits traces into requests and calls. Services and names are valid as long as this. One thread.
class TraceRequests {
  public:
    explicit TraceRequests(const entity::Graph& graph) : graph_(graph) {}

    /// What `split` reads.
    [[nodiscard]] static model::SpanNeeds needs();
    void split(const model::SpanBatch& trace);

    // Of the latest trace, and valid as long as it.
    [[nodiscard]] const std::vector<TraceRequest>& requests() const { return requests_; }
    [[nodiscard]] const std::vector<TraceCall>& calls() const { return calls_; }

  private:
    static constexpr uint32_t NONE = UINT32_MAX;
    /// What a span belongs to.
    struct Owner {
        uint32_t request = NONE;
        uint32_t call = NONE;
    };

    [[nodiscard]] const TracedService* service_of(std::span<const model::Attribute> resource);
    [[nodiscard]] const SpanName* name_of(std::string_view text);
    [[nodiscard]] Owner add_request(const model::SpanBatch& trace, const model::Span& span, Owner parent);
    void add_to_call(const model::SpanBatch& trace, const model::Span& span, Owner& owner);

    const entity::Graph& graph_;  // outlives this
    std::map<model::EntityRef, TracedService> services_;
    std::unordered_map<uint64_t, const TracedService*> services_by_resource_;
    std::unordered_map<uint64_t, SpanName> names_;
    std::vector<const TracedService*> resource_services_;
    std::vector<Owner> owners_;
    std::vector<TraceRequest> requests_;
    std::vector<TraceCall> calls_;
};

}  // namespace belfry::insight
