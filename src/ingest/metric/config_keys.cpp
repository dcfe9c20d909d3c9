#include "ingest/metric/config_keys.h"

#include "ingest/metric/writer.h"

namespace belfry::ingest {

using namespace schema;

Keys<MetricConfig> metric_keys() {
    return {
        count_key("metric.max_series", "series", {1, 1'000'000'000}, &MetricConfig::max_series,
                  "Maximum number of active series (written today or yesterday) across all tenants. Further new series "
                  "are rejected (400); the rest of the request is stored."),
        count_key("metric.max_series_per_tenant", "series", {0, 1'000'000'000}, &MetricConfig::max_series_per_tenant,
                  "Maximum number of active series per tenant. 0 disables the limit."),
        count_key("metric.max_series_per_metric", "series", {0, 1'000'000'000}, &MetricConfig::max_series_per_metric,
                  "Maximum number of active series per metric name and tenant. 0 disables the limit."),
        count_key("metric.max_values_per_label", "values", {0, 1'000'000'000}, &MetricConfig::max_values_per_label,
                  "Maximum number of distinct values per label name and tenant. New series beyond it are rejected "
                  "(400). 0 disables the limit."),
        count_key("metric.cardinality_pairs_max", "values", {1'000, 1'000'000'000},
                  &MetricConfig::cardinality_pairs_max,
                  "Maximum number of label values tracked for cardinality, at 32 to 48 bytes each. Further values are "
                  "neither counted nor limited."),
        bytes_key("metric.label_name_bytes_max", {16, 64 * KIB}, &MetricConfig::label_name_bytes_max,
                  "Maximum length of a label name. Series with a longer one are rejected."),
        bytes_key("metric.label_value_bytes_max", {16, MIB}, &MetricConfig::label_value_bytes_max,
                  "Maximum length of a label value. Series with a longer one are rejected."),
        count_key("metric.labels_per_series_max", "labels", {1, 60'000}, &MetricConfig::labels_per_series_max,
                  "Maximum number of labels per series. Series with more are rejected."),
        count_key("metric.histogram_buckets_max", "buckets", {16, 65'536}, &MetricConfig::histogram_buckets_max,
                  "Maximum number of buckets per native histogram. Histograms with more are rejected."),
        duration_key("metric.future_max", {0, 1000 * YEAR}, &MetricConfig::future_ms_max,
                     "Samples with a timestamp further in the future than this are rejected."),
    };
}

}  // namespace belfry::ingest
