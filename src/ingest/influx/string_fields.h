#pragma once

#include "ingest/http_answer.h"
#include "ingest/influx/map.h"
#include "ingest/logs/writer.h"

namespace belfry::ingest::influx {

/// Stores one log line for each line with string fields that the finished `mapper` has read, and reports to `stats`.
/// Its text is the field `message`, or else all string fields as logfmt.
[[nodiscard]] WriteAnswer store_string_fields(const LineMapper& mapper,
                                              const http::Request& request,
                                              LogSink& sink,
                                              ReceiverStats& stats);

}  // namespace belfry::ingest::influx
