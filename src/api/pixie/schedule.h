#pragma once

#include "base/json.h"
#include "catalog/document.h"
#include "http/message.h"
#include "query/pxl/export_spec.h"
#include "resource/field.h"

#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

namespace belfry::pixie {

/// A named OTLP/HTTP receiver. Its headers are secret: no API returns their values.
struct Destination {
    static constexpr std::string_view KIND = "pxl_destination";

    std::string tenant;
    std::string name;
    pxl::ExportEndpoint endpoint;

    [[nodiscard]] catalog::Document to_document() const;
    [[nodiscard]] static std::string document_id(std::string_view tenant, std::string_view name);
    /// Reads `url` and `headers`.
    [[nodiscard]] static Result<pxl::ExportEndpoint> endpoint_from(const JsonView& json);
    [[nodiscard]] static Result<Destination> from_document(const catalog::Document& document);
};

/// A script that runs once for each window of `interval_ms`.
struct Schedule {
    static constexpr std::string_view KIND = "pxl_schedule";

    std::string id;
    std::string tenant;
    int64_t revision = 0;    // when it was last saved
    int64_t enabled_ms = 0;  // when it was last enabled; its first window contains this time
    http::Identity author;   // it runs with their permissions

    std::string name;
    std::string script;
    bool enabled = true;
    int64_t interval_ms = 0;
    int64_t delay_ms = 0;     // after the end of a window, for its last rows to arrive
    std::string destination;  // of exports without an endpoint; empty: Belfry's own stores
    bool alarm = false;       // the rows that it displays raise an alarm
    std::string owner;        // "user:ID" or "key:ID"; see ScheduleOwners

    /// Appends the fields that a user sets to an open object.
    void write_settings(JsonWriter& json) const;
    [[nodiscard]] catalog::Document to_document() const;
    [[nodiscard]] static const std::vector<resource::Field>& fields();
    [[nodiscard]] static Result<Schedule> from_request(std::string_view body);
    [[nodiscard]] static Result<Schedule> from_document(const catalog::Document& document);
};

struct ScheduleRun {
    int64_t from_ms = 0;
    int64_t to_ms = 0;
    int64_t ran_ms = 0;
    int64_t duration_ms = 0;
    std::string outcome;  // ok, incomplete, retrying or skipped
    int64_t attempts = 1;
    int64_t rows = 0;
    int64_t exported = 0;
    int64_t rejected = 0;
    std::string message;
    bool predates_capture = false;  // no node has captured rows this old; not stored
};

/// The checkpoint of a schedule and its recent runs. It is in the catalog, so a new leader continues at the same window.
struct ScheduleProgress {
    static constexpr std::string_view KIND = "pxl_schedule_progress";
    static constexpr size_t RUNS_MAX = 20;

    int64_t enabled_ms = 0;        // of the schedule; it starts afresh if that has changed
    int64_t next_ms = 0;           // where the next window begins
    std::deque<ScheduleRun> runs;  // newest first
    struct {
        int64_t ran_ms = 0;
        int64_t rows = 0;
    } alarm;  // the last run that displayed rows

    void write_runs(JsonWriter& json) const;
    [[nodiscard]] catalog::Document to_document(const Schedule& schedule) const;
    [[nodiscard]] static Result<ScheduleProgress> from_document(const catalog::Document& document);
};

}  // namespace belfry::pixie
