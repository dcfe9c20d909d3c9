#pragma once

#include "ingest/traces/span_builder.h"

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::ingest::xray {

/// The services of segments and subsegments that were stored recently, for subsegments that arrive after them. One thread.
class RecentSegments {
  public:
    /// `resource` is one of `from`.
    void remember(const model::TraceId& trace,
                  const std::vector<model::SpanId>& ids,
                  uint32_t resource,
                  const SpanBuilder& from,
                  int64_t now_ms);
    /// Adds the resource of that segment or subsegment to `to`, if it is known.
    [[nodiscard]] std::optional<uint32_t> resource_of(const model::TraceId& trace,
                                                      const model::SpanId& id,
                                                      SpanBuilder& to) const;
    void forget_before(int64_t time_ms);

    static constexpr size_t IDS_MAX = 100'000;  // about 15 MB; past it the oldest are forgotten early

  private:
    using Id = std::pair<model::TraceId, model::SpanId>;
    using Resource = std::vector<std::pair<std::string, std::string>>;  // keys and encoded values
    void forget_oldest();

    std::map<Resource, size_t> resources_;  // with the number of IDs that have it
    std::map<Id, std::map<Resource, size_t>::iterator> ids_;
    std::deque<std::pair<int64_t, Id>> arrivals_;
};

}  // namespace belfry::ingest::xray
