#pragma once

#include "base/result.h"
#include "query/context.h"
#include "query/log_source.h"
#include "query/quantile_sketch.h"
#include "query/trace_source.h"

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::query {

/// What spans are put together by, beside the service that made them.
enum class SpanGrouping : uint8_t {
    exceptions,  // type, and message without its numbers; of events
    databases,   // system, database, query
    queues,      // system, queue, what is done
    outside,     // who answers requests that no traced service answers
};
inline constexpr size_t GROUP_PARTS_MAX = 3;

struct SpanGroup {
    std::string service;
    std::array<std::string, GROUP_PARTS_MAX> parts;
    uint64_t count = 0;
    uint64_t errors = 0;
    int64_t total_ns = 0;
    int64_t max_ns = 0;
    QuantileSketch durations;  // in nanoseconds
    int64_t first_ns = 0;      // when the first and the last one began
    int64_t last_ns = 0;
    model::TraceId trace_id{};  // of the last one; none: a line of logs without a trace
    model::SpanId span_id{};
    std::string detail;  // of the last one: message and stack trace of an exception
};

struct GroupQuery {
    SpanGrouping by = SpanGrouping::exceptions;
    std::string service;  // "" = all
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    std::string environment;  // skips the spans of other environments; "" = all
};
/// All groups of the range, those with most spans first. Newer programs tell exceptions by lines of logs: with `logs` these
/// count, too, and one that is told both ways counts once.
[[nodiscard]] Result<std::vector<SpanGroup>> group_spans(const TraceSource& source,
                                                         const GroupQuery& query,
                                                         Context& context,
                                                         const LogSource* logs = nullptr);

}  // namespace belfry::query
