#include "ingest/otlp/config_keys.h"

#include "ingest/otlp/otlp_config.h"

namespace belfry::ingest::otlp {

using namespace schema;

Keys<OtlpConfig> otlp_keys() {
    return {
        enum_key("otlp.translation_strategy",
                 {{"UnderscoreEscapingWithSuffixes", Translation::underscores_with_suffixes},
                  {"UnderscoreEscapingWithoutSuffixes", Translation::underscores_without_suffixes},
                  {"NoUTF8EscapingWithSuffixes", Translation::utf8_with_suffixes},
                  {"NoTranslation", Translation::none}},
                 &OtlpConfig::translation,
                 "How OpenTelemetry names are translated to metric and label names. The values are the same as in "
                 "Prometheus."),
        list_key(
            "otlp.promote_resource_attributes", "attribute", &OtlpConfig::promote_resource_attributes,
            "Resource attributes promoted to labels on every series, in addition to target_info. \"*\" promotes all."),
        switch_key("otlp.promote_scope", &OtlpConfig::promote_scope,
                   "Add the instrumentation scope's name, version, schema and attributes as labels to every series."),
        switch_key("otlp.native_histograms", &OtlpConfig::native_histograms,
                   "Store explicit-bucket histograms as native histograms with custom buckets, instead of one series "
                   "per bucket."),
        count_key("otlp.delta_streams_max", "streams", {1, 100'000'000}, &OtlpConfig::delta_streams_max,
                  "Maximum number of delta streams converted to cumulative in memory. Points of further streams are "
                  "rejected."),
        duration_key("otlp.delta_idle", {MINUTE, 30 * DAY}, &OtlpConfig::delta_idle_ms,
                     "A delta stream without points for this long expires. Its next point restarts the sum from zero."),
    };
}

}  // namespace belfry::ingest::otlp
