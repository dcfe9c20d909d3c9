#pragma once

#include "events/event.h"
#include "events/observation.h"
#include "model/sample.h"
#include "query/log_source.h"

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

// Events and the counts of exceptions, as lines of the log store's internal tenant. See docs/internals/events.md.

namespace belfry::events {

/// Occurrences of one error group within a few seconds, with an example.
struct ErrorCount {
    std::string group;  // empty for those over the limit of groups
    model::EntityRef service;
    int64_t time_ms = 0;
    uint64_t count = 0;
    std::string trace_id;
    std::string span_id;
};

/// What the stored counts include.
struct CountCheckpoint {
    std::map<std::string, SourcePosition> positions;  // by source
    std::vector<uint64_t> occurrence_keys;            // after a clean shutdown
    int64_t time_ms = 0;                              // strictly increasing
};

/// The lines of one WAL record. Readers ignore a repetition, so it can be written again after an unknown outcome.
class EventLogBatch {
  public:
    void add(const Event& event);
    void add(const std::string& tenant, const ErrorCount& count, const CountCheckpoint& checkpoint);
    void add(const CountCheckpoint& checkpoint);
    /// A line whose subject is in the demo environment is deleted with the demo.
    void add_line(std::string_view kind,
                  std::string_view tenant,
                  const model::EntityRef& subject,
                  int64_t time_ns,
                  std::string text);
    [[nodiscard]] std::shared_ptr<const model::LogLines> lines() const;

  private:
    std::map<std::string, std::multimap<int64_t, std::string>> streams_;
};

struct EventLogQuery {
    std::string tenant;  // empty: all
    EntityFilter entity;
    model::TimeRange range;
    bool kubernetes = false;  // selects the events of that kind instead of all others
};

/// Selects the lines of one kind, by the tenant and the range of `query`.
[[nodiscard]] Result<model::LogScan> internal_scan(const char* kind, const EventLogQuery& query);

// `context` has the internal tenant.

/// Newest first, until `visit` returns false.
[[nodiscard]] Status scan_events(const query::LogSource& logs,
                                 query::Context& context,
                                 const EventLogQuery& query,
                                 const std::function<bool(Event)>& visit);
/// Newest first.
[[nodiscard]] Status scan_error_counts(const query::LogSource& logs,
                                       query::Context& context,
                                       const EventLogQuery& query,
                                       const std::function<void(const ErrorCount&)>& visit);
[[nodiscard]] Result<CountCheckpoint> read_count_checkpoint(const query::LogSource& logs, query::Context& context);

}  // namespace belfry::events
