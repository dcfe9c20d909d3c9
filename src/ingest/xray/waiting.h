#pragma once

#include "base/clock.h"
#include "base/json.h"
#include "ingest/traces/span_builder.h"
#include "ingest/xray/recent_segments.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::xray {

/// Puts documents together that belong together, since one alone says too little. SDKs send the parts of a long request
/// before its segment, and only the segment names the service. A segment that is sent while it is in progress is replaced
/// by the whole one. What nothing has come for is stored as it is after a while. One thread.
class WaitingParts {
  public:
    explicit WaitingParts(const Clock& clock) : clock_(clock) {}

    /// Adds what is complete to `to`.
    [[nodiscard]] Status take(std::string_view datagram, SpanBuilder& to);
    /// Adds what has waited long enough; with `all` everything.
    void add_late(SpanBuilder& to, bool all);
    [[nodiscard]] bool empty() const { return traces_.empty(); }

    static constexpr int64_t WAIT_MS = 10 * 60'000;
    static constexpr size_t BYTES_MAX = 16 << 20;  // of documents; past it the oldest traces wait no longer

  private:
    struct Part {
        std::string document;
        std::vector<model::SpanId> ids;  // of all that stands in it
        model::SpanId parent{};
        bool is_segment = false;
    };
    struct Trace {
        int64_t since_ms = 0;
        std::vector<Part> parts;
    };
    using Traces = std::map<model::TraceId, Trace>;

    void keep(const model::TraceId& trace, Part part);
    /// Adds the parts that were waiting for these IDs, and remembers the service for parts that arrive later.
    void join(const model::TraceId& trace, std::vector<model::SpanId> ids, uint32_t service, SpanBuilder& to);
    void add_all(Traces::iterator trace, SpanBuilder& to);

    const Clock& clock_;  // outlives this
    Traces traces_;
    size_t bytes_ = 0;
    RecentSegments recent_;
};

}  // namespace belfry::ingest::xray
