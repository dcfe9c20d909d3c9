# Haystack's trends as Belfry's metrics: for dashboards and alarms that ask for its names. Add it to rules.files.
# Durations are in milliseconds.
groups:
  - name: haystack OneMinute
    interval: 1m
    rules:
      - record: success-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[1m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[1m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sum by (service) (rate(traces_spanmetrics_latency_sum[1m])) / sum by (service) (rate(traces_spanmetrics_latency_count[1m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * min by (service) (min_over_time(traces_spanmetrics_latency_min[1m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * max by (service) (max_over_time(traces_spanmetrics_latency_max[1m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sqrt(clamp_min(sum by (service) (rate(traces_spanmetrics_latency_squares_total[1m])) / sum by (service) (rate(traces_spanmetrics_latency_count[1m])) - (sum by (service) (rate(traces_spanmetrics_latency_sum[1m])) / sum by (service) (rate(traces_spanmetrics_latency_count[1m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.5, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.95, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.99, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
      - record: success-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[1m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[1m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[1m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * min by (service, span_name) (min_over_time(traces_spanmetrics_latency_min[1m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * max by (service, span_name) (max_over_time(traces_spanmetrics_latency_max[1m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sqrt(clamp_min(sum by (service, span_name) (rate(traces_spanmetrics_latency_squares_total[1m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1m])) - (sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[1m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.5, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.95, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.99, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
  - name: haystack FiveMinute
    interval: 5m
    rules:
      - record: success-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[5m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[5m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sum by (service) (rate(traces_spanmetrics_latency_sum[5m])) / sum by (service) (rate(traces_spanmetrics_latency_count[5m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * min by (service) (min_over_time(traces_spanmetrics_latency_min[5m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * max by (service) (max_over_time(traces_spanmetrics_latency_max[5m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sqrt(clamp_min(sum by (service) (rate(traces_spanmetrics_latency_squares_total[5m])) / sum by (service) (rate(traces_spanmetrics_latency_count[5m])) - (sum by (service) (rate(traces_spanmetrics_latency_sum[5m])) / sum by (service) (rate(traces_spanmetrics_latency_count[5m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.5, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.95, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.99, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
      - record: success-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[5m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[5m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[5m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[5m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * min by (service, span_name) (min_over_time(traces_spanmetrics_latency_min[5m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * max by (service, span_name) (max_over_time(traces_spanmetrics_latency_max[5m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sqrt(clamp_min(sum by (service, span_name) (rate(traces_spanmetrics_latency_squares_total[5m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[5m])) - (sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[5m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[5m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.5, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.95, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.99, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[5m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FiveMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
  - name: haystack FifteenMinute
    interval: 15m
    rules:
      - record: success-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[15m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[15m] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sum by (service) (rate(traces_spanmetrics_latency_sum[15m])) / sum by (service) (rate(traces_spanmetrics_latency_count[15m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * min by (service) (min_over_time(traces_spanmetrics_latency_min[15m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * max by (service) (max_over_time(traces_spanmetrics_latency_max[15m])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sqrt(clamp_min(sum by (service) (rate(traces_spanmetrics_latency_squares_total[15m])) / sum by (service) (rate(traces_spanmetrics_latency_count[15m])) - (sum by (service) (rate(traces_spanmetrics_latency_sum[15m])) / sum by (service) (rate(traces_spanmetrics_latency_count[15m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.5, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.95, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.99, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
      - record: success-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[15m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[15m] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[15m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[15m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * min by (service, span_name) (min_over_time(traces_spanmetrics_latency_min[15m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * max by (service, span_name) (max_over_time(traces_spanmetrics_latency_max[15m])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sqrt(clamp_min(sum by (service, span_name) (rate(traces_spanmetrics_latency_squares_total[15m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[15m])) - (sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[15m])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[15m]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.5, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.95, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.99, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[15m]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "FifteenMinute", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
  - name: haystack OneHour
    interval: 1h
    rules:
      - record: success-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[1h] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName) (label_replace(sum by (service) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[1h] anchored)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sum by (service) (rate(traces_spanmetrics_latency_sum[1h])) / sum by (service) (rate(traces_spanmetrics_latency_count[1h])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * min by (service) (min_over_time(traces_spanmetrics_latency_min[1h])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * max by (service) (max_over_time(traces_spanmetrics_latency_max[1h])), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * sqrt(clamp_min(sum by (service) (rate(traces_spanmetrics_latency_squares_total[1h])) / sum by (service) (rate(traces_spanmetrics_latency_count[1h])) - (sum by (service) (rate(traces_spanmetrics_latency_sum[1h])) / sum by (service) (rate(traces_spanmetrics_latency_count[1h]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.5, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.95, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName) (label_replace(1000 * histogram_quantile(0.99, sum by (service) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
      - record: success-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code!="STATUS_CODE_ERROR"}[1h] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: failure-span
        expr: sum by (serviceName, operationName) (label_replace(label_replace(sum by (service, span_name) (increase(traces_spanmetrics_calls_total{status_code="STATUS_CODE_ERROR"}[1h] anchored)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "count", unit: "short"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[1h])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1h])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "mean", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * min by (service, span_name) (min_over_time(traces_spanmetrics_latency_min[1h])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "min", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * max by (service, span_name) (max_over_time(traces_spanmetrics_latency_max[1h])), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "max", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * sqrt(clamp_min(sum by (service, span_name) (rate(traces_spanmetrics_latency_squares_total[1h])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1h])) - (sum by (service, span_name) (rate(traces_spanmetrics_latency_sum[1h])) / sum by (service, span_name) (rate(traces_spanmetrics_latency_count[1h]))) ^ 2, 0)), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "std", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.5, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_50", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.95, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_95", unit: "ms"}
      - record: duration
        expr: sum by (serviceName, operationName) (label_replace(label_replace(1000 * histogram_quantile(0.99, sum by (service, span_name) (sum_over_time(traces_spanmetrics_latency_distribution[1h]))), "serviceName", "$1", "service", "(.*)"), "operationName", "$1", "span_name", "(.*)"))
        labels: {interval: "OneHour", mtype: "gauge", product: "haystack", stat: "*_99", unit: "ms"}
