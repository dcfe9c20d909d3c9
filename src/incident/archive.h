#pragma once

#include "events/event_log.h"
#include "incident/incident.h"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::incident {

/// What a list selects and sorts an incident by.
struct IncidentRow {
    std::string id;
    int64_t started_ms = 0;
    size_t alarm_count = 0;
    std::string environment;
};

/// Reports and closed incidents, as lines of the log store's internal tenant, which replicates and expires them. Each
/// `context` has that tenant. docs/internals/alarms.md has the formats. Any thread.
class Archive {
  public:
    using Write = std::function<Status(const events::EventLogBatch&)>;
    /// `logs` outlives this. `write` returns when the lines are durable.
    Archive(const query::LogSource& logs, Write write) : logs_(logs), write_(std::move(write)) {}

    /// Keeps the report in memory until `flush`, and returns its ID. Equal rankings share one.
    [[nodiscard]] std::string add_report(const Firing& firing, int64_t at_ms, insight::Report report);
    [[nodiscard]] bool has_unsaved() const;
    /// Writes those reports and `closed`. It can be repeated after a failure.
    [[nodiscard]] Status flush(const std::vector<Incident>& closed, int64_t now_ms);

    /// If the report has expired, the result has only the analysis's cause, and says so.
    [[nodiscard]] Result<insight::Report> report(query::Context& context,
                                                 const Firing& firing,
                                                 const Analysis& analysis) const;
    [[nodiscard]] Result<std::optional<Incident>> find(query::Context& context,
                                                       const std::string& tenant,
                                                       const std::string& id) const;
    /// The most recently archived ones.
    [[nodiscard]] Result<std::vector<FiringPtr>> firings_of(query::Context& context,
                                                            const std::string& tenant,
                                                            const std::string& alarm_id,
                                                            size_t limit) const;
    /// Newest first; an incident may be repeated. `json` is the API's `Incident`.
    [[nodiscard]] Status list(query::Context& context,
                              const std::string& tenant,
                              const std::function<void(const IncidentRow&, std::string_view json)>& visit) const;

  private:
    struct Line {
        const char* kind = nullptr;
        std::string tenant;
        std::string environment;
        int64_t time_ms = 0;
        std::string text;
    };

    [[nodiscard]] Status write_lines(const std::vector<Line>& lines) const;
    /// Visits the lines that contain `text`, newest first, until `visit` returns false.
    [[nodiscard]] Status scan(query::Context& context,
                              const char* kind,
                              const events::EventLogQuery& selection,
                              const std::string& text,
                              const std::function<bool(std::string_view)>& visit) const;
    [[nodiscard]] Result<std::vector<FiringPtr>> firings_by(query::Context& context,
                                                            const std::string& tenant,
                                                            std::string Firing::*field,
                                                            const std::string& value,
                                                            size_t limit) const;

    const query::LogSource& logs_;
    const Write write_;
    mutable std::mutex mutex_;             // guards what follows
    std::map<std::string, Line> unsaved_;  // reports by ID
    size_t unsaved_bytes_ = 0;
};

}  // namespace belfry::incident
