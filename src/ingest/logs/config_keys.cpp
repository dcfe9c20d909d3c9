#include "ingest/logs/config_keys.h"

#include "ingest/logs/log_config.h"

namespace belfry::ingest {

using namespace schema;

Keys<LogConfig> log_keys() {
    return {
        bytes_key(
            "logs.line_bytes_max", {1'024, 16 * MIB}, &LogConfig::line_bytes_max,
            "Maximum length of a log line. Longer lines are truncated and counted in belfry_ingest_lines_cut_total."),
        count_key("logs.labels_max", "labels", {1, 1'000}, &LogConfig::labels_max,
                  "Maximum number of labels per log stream. Further labels become fields. Values that differ from line "
                  "to line should not be stream labels."),
        bytes_key("logs.label_bytes_max", {16, 64 * 1'024}, &LogConfig::label_bytes_max,
                  "Maximum length of a stream label value."),
        count_key("logs.streams_max", "streams", {1, 10'000'000}, &LogConfig::streams_max,
                  "Maximum number of log streams per day. Lines of further streams are stored under their service, "
                  "with the other labels as fields, and counted in belfry_ingest_lines_past_streams_total."),
        duration_key("logs.future_max", {0, DAY}, &LogConfig::future_ms_max,
                     "Log lines with a timestamp further in the future than this are rejected."),
    };
}

}  // namespace belfry::ingest
