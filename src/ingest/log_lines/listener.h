#pragma once

#include "http/router.h"
#include "ingest/logs/writer.h"
#include "ingest/receiver_stats.h"

namespace belfry::ingest::log_lines {

/// Bodies of any length, a line each:
///
///   POST /api/v1/import/logs   JSON records and plain lines, also mixed; parsed like a tailed file
///   POST /insert/jsonline      JSON records, as VictoriaLogs takes them
///
/// See ingest/logs/record.h for the parameters. `sink` and `stats` outlive the routes.
void register_routes(http::Router& router, LogSink& sink, ReceiverStats& stats);

}  // namespace belfry::ingest::log_lines
