#pragma once

#include "base/json.h"
#include "base/result.h"
#include "model/entity.h"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

// The request and the result of a root-cause analysis. api/schema/insights.api describes their JSON.

namespace belfry::insight {

/// From this confidence on, a notification repeats a cause.
inline constexpr double CONFIDENT_CAUSE = 0.5;
/// Text reports only count the candidates below this confidence.
inline constexpr double NOTABLE_CAUSE = 0.2;

struct Windows {
    int64_t start_ms = 0;
    int64_t end_ms = 0;  // later data is ignored
    int64_t baseline_start_ms = 0;
    int64_t baseline_end_ms = 0;
};

struct Evidence {
    std::string summary;
    std::string language;  // promql, logql, traceql or events
    std::string query;
    std::string path;  // the page that shows it, with its time range
};

struct Cause {
    model::EntityRef entity;
    double confidence = 0;
    std::string summary;  // one sentence that names the entity, without a final period
    std::vector<Evidence> evidence;
    bool is_unconnected = false;  // it has no known path to the scope
};

/// Something that the analysis could not examine, or examined only in part.
struct Omission {
    std::string signal;  // traces, logs, metrics or events
    std::string reason;

    friend bool operator==(const Omission&, const Omission&) = default;
};

struct Report {
    Windows windows;
    std::optional<model::EntityRef> scope;  // the entity with the symptom
    std::vector<Cause> causes;              // the likeliest first
    std::vector<Omission> not_examined;
};

/// `InsightEntity`, `InsightCause` and `Insights`, each as a whole object. The readers accept what the writers write.
void write_entity(JsonWriter& json, const model::EntityRef& entity);
void write_cause(JsonWriter& json, const Cause& cause);
void write_report(JsonWriter& json, const Report& report);
[[nodiscard]] model::EntityRef read_entity(const JsonView& json);
[[nodiscard]] Cause read_cause(const JsonView& json);
[[nodiscard]] Report read_report(const JsonView& json);

}  // namespace belfry::insight
