#pragma once

#include "query/trace_source.h"

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace belfry::test {

using AnyAttribute = std::variant<std::string, bool, int64_t, double, std::vector<std::string>>;
using Attributes = std::vector<std::pair<std::string, AnyAttribute>>;

struct NewEvent {
    std::string name;
    int64_t after_ms = 0;  // since the span's start
    Attributes attributes = {};
};
struct NewLink {
    uint64_t trace = 0;
    uint64_t span = 0;
    Attributes attributes = {};
};

/// A span as tests write it down; ids are numbers, which stand at the end of the real ones.
struct NewSpan {
    uint64_t trace = 1;
    uint64_t id = 1;
    uint64_t parent = 0;
    std::string name = "work";
    std::string service = "shop";
    int64_t start_ms = 0;
    int64_t duration_ms = 1;
    Attributes attributes = {};
    model::SpanKind kind = model::SpanKind::internal;
    model::SpanStatus status = model::SpanStatus::unset;
    std::string message = {};
    Attributes resource = {};  // beside the service's name
    std::vector<NewEvent> events = {};
    std::vector<NewLink> links = {};
};

/// Traces in memory, for engines and APIs under test: of the tenant `default`. Filled by one thread, then read by any.
class MemoryTraces : public query::TraceSource {
  public:
    /// Leaves out what does not meet the conditions of a scan, as a store does; else all traces of the range come.
    bool uses_conditions = true;

    void add(NewSpan span) { traces_[span.trace].push_back(std::move(span)); }
    [[nodiscard]] const auto& all_traces() const { return traces_; }

    [[nodiscard]] Status find(query::Context& context, const model::TraceId& id, const Visit& visit) const override;
    [[nodiscard]] Status scan(query::Context& context,
                              const query::TraceScan& scan,
                              const VisitNext& visit) const override;
    [[nodiscard]] Result<std::vector<Seen>> services(query::Context& context,
                                                     int64_t from_ns,
                                                     int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> operations(query::Context& context,
                                                       std::string_view service,
                                                       int64_t from_ns,
                                                       int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> keys(query::Context& context,
                                                 query::AttributeScope scope,
                                                 int64_t from_ns,
                                                 int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> values(query::Context& context,
                                                   query::AttributeScope scope,
                                                   std::string_view key,
                                                   int64_t from_ns,
                                                   int64_t to_ns) const override;

  private:
    using Trace = std::vector<NewSpan>;
    /// Calls `see(text)` for whatever is counted of a span.
    using See = std::function<void(const std::string& text)>;
    [[nodiscard]] std::vector<Seen> count(std::string_view tenant,
                                          int64_t from_ns,
                                          int64_t to_ns,
                                          const std::function<void(const NewSpan& span, const See& see)>& name) const;
    std::map<uint64_t, Trace> traces_;
};

}  // namespace belfry::test
