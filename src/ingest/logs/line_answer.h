#pragma once

#include "http/message.h"
#include "ingest/logs/writer.h"
#include "ingest/receiver_stats.h"

#include <string>

namespace belfry::ingest {

/// The `part` of `LineBuilder::detect_retries` for a request: only its own sender can retry it.
[[nodiscard]] uint64_t retry_part(const http::Request& request, uint64_t part = 0);

/// What every receiver of lines says and counts of a write.
void report_lines(const LineOutcome& outcome, size_t wire_bytes, std::string_view sender, ReceiverStats& stats);
/// Of that, what was refused.
void report_refused_lines(const LineOutcome& outcome, ReceiverStats& stats);
/// `2 of 10 lines refused, the others are stored; first: older than server.retention: "..."`
[[nodiscard]] std::string describe_refusals(const LineOutcome& outcome);

/// Writes the lines, reports them, and answers: 204; 400 with a sentence when some were refused (the others are stored, and
/// sent again they would be refused again); 503 with Retry-After for what passes by itself; 413, 400 or 500.
/// `decoded` is the first error among the items that were left out; the other lines are still stored.
[[nodiscard]] http::Response store_lines(
    LogSink& sink, LineBuilder lines, const http::Request& request, ReceiverStats& stats, const Status& decoded = {});
/// 400 with a sentence: some lines are refused, the others stored.
[[nodiscard]] http::Response refusal_answer(std::string message);
/// The same for a request that could not be read.
[[nodiscard]] http::Response refuse_lines(const Error& error, ReceiverStats& stats);

}  // namespace belfry::ingest
