#pragma once

#include "insight/collector.h"
#include "insight/significance.h"
#include "query/logql/found_patterns.h"

#include <array>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

namespace belfry::insight {

/// Indexes of per-window arrays.
inline constexpr size_t LOG_BASELINE = 0;
inline constexpr size_t LOG_INCIDENT = 1;

[[nodiscard]] inline bool is_error_log_level(std::string_view level) {
    return level == "error" || level == "fatal";
}

/// The lines that were read of one entity.
struct EntityLogs {
    struct Line {
        int64_t time_ns = 0;
        uint64_t request = 0;  // a hash of the trace ID, or else of the stream and the second
        uint32_t kind = 0;     // in `patterns`
        bool has_trace_id = false;
    };
    struct Window {
        std::vector<Line> lines;
        double stored_lines = 0;
        // The shares that were read of the error lines and of the others.
        double error_coverage = 1;
        double other_coverage = 1;
    };
    logql::FoundPatterns patterns{INT64_MAX};  // of both windows
    std::array<Window, 2> windows;
    int64_t first_ns = INT64_MAX;  // no line in the windows is older
    bool is_new = false;           // it has no lines in the baseline or during the day before
};

struct LogReadLimits {
    uint64_t whole_bytes = 24 << 20;  // the smallest services are read completely, up to this total
    size_t error_blocks = 160;        // of the other services
    size_t other_blocks = 64;
    size_t lines_per_block = 500;
};

/// Reads both windows, and reports what it skips in `omissions`.
[[nodiscard]] Result<std::map<model::EntityRef, EntityLogs>> read_log_sample(const CollectorInput& input,
                                                                             query::Context& context,
                                                                             LogReadLimits limits,
                                                                             std::vector<Omission>& omissions);

/// `collect_logs` with other limits.
[[nodiscard]] Status collect_logs_within(const CollectorInput& input,
                                         query::Context& context,
                                         LogReadLimits limits,
                                         Findings& out);

}  // namespace belfry::insight
