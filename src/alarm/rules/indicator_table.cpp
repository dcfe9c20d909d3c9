// The indicators. docs/internals/alarms.md gives the reasons for the windows and guards.
#include "alarm/rules/indicators.h"

#include <fmt/format.h>

namespace belfry::alarm {
namespace {

/// `range` is "[2m]" or "[2d] offset 1h".
std::string over_requests(std::string_view function, std::string_view range, std::string_view matchers = "") {
    return fmt::format(
        "sum by (service, service_namespace, environment) ({}(belfry_service_requests_total{{$scope{}}}{}))", function,
        matchers, range);
}

std::string request_count(std::string_view range) {
    return over_requests("increase", range);
}

std::string error_count(std::string_view range) {
    return over_requests("increase", range, ", outcome=\"error\"");
}

/// A lower bound. Timeouts stay visible on a connection whose statuses are hidden, so known outcomes are not a fair sample.
std::string error_ratio(std::string_view range) {
    return fmt::format("{} / ({} > 0)", error_count(range), request_count(range));
}

std::string worst_error_ratio(std::string_view range) {
    return fmt::format("{} / ({} > 0)", over_requests("increase", range, ", outcome!=\"success\""),
                       request_count(range));
}

/// Zero for a service whose series have ended within `memory`.
std::string requests_per_second(std::string_view range, std::string_view memory) {
    return fmt::format("{} or 0 * {}", over_requests("rate", range), over_requests("last_over_time", memory));
}

std::string duration_histogram(std::string_view range) {
    return fmt::format(
        "sum by (service, service_namespace, environment) (rate(belfry_service_request_duration_seconds{{$scope}}{}))",
        range);
}

std::string p95_latency(std::string_view range) {
    return fmt::format("histogram_quantile(0.95, {})", duration_histogram(range));
}

/// The lower quartile of the last hour, which an earlier incident does not raise. The comparison drops NaN.
std::string usual_level(std::string_view value, std::string_view offset) {
    return fmt::format("quantile_over_time(0.25, ({} >= 0)[1h:1m] offset {})", value, offset);
}

/// A job's internal spans count as its requests too, so only their kind tells it from a server.
std::string has_spans(std::string_view kinds) {
    return fmt::format(
        "group by (service, service_namespace, environment) "
        "(traces_spanmetrics_calls_total{{$scope, span_kind=~\"SPAN_KIND_({})\"}})",
        kinds);
}

/// A service without an environment, while its name has just appeared with one.
std::string gained_environment() {
    return fmt::format("({} and on (service) ({} > 0 unless {}))",
                       over_requests("last_over_time", "[10m]", ", environment=\"\""), request_count("[1m]"),
                       over_requests("last_over_time", "[1d] offset 8m"));
}

std::vector<Indicator> make_indicator_table() {
    const std::string has_traffic = fmt::format("{} >= 20 and {} > 0", request_count("[2m]"), request_count("[1m]"));
    const std::string mean_latency = fmt::format("histogram_avg({})", duration_histogram("[2m]"));
    const std::string was_active = fmt::format("({} > bool 0)[1h:1m]", request_count("[1m]"));
    return {
        {.key = "error_rate",
         .title = "Error rate",
         .unit = "ratio",
         .value = error_ratio("[5m]"),
         .threshold = 0.05,
         .for_ms = 120'000,
         .condition = "More than $threshold of requests to $entity fail",
         .summary = "$value of requests fail",
         .worst_case = worst_error_ratio("[5m]")},
        {.key = "latency",
         .title = "p95 latency",
         .unit = "seconds",
         .value = p95_latency("[5m]"),
         .threshold = 1,
         .for_ms = 120'000,
         .condition = "The p95 latency of $entity is above $threshold",
         .summary = "p95 latency is $value"},
        {.key = "request_rate",
         .title = "Low request rate",
         .measure = "Request rate",
         .unit = "/s",
         .value = requests_per_second("[5m]", "[1d]"),
         .op = "<",
         .threshold = 0.1,
         .for_ms = 300'000,
         .condition = "The request rate of $entity is below $threshold",
         .summary = "the request rate is $value"},
        {.key = "request_rate_high",
         .title = "High request rate",
         .measure = "Request rate",
         .unit = "/s",
         .value = over_requests("rate", "[5m]"),
         .threshold = 100,
         .for_ms = 300'000,
         .no_data = catalog::NoData::ok,
         .condition = "The request rate of $entity is above $threshold",
         .summary = "the request rate is $value"},
        {.key = "new_exception",
         .title = "New or returning exception",
         .unit = "none",
         .value = "max by (service, service_namespace, environment, type) "
                  "(belfry_exception_new{$scope})",
         .no_data = catalog::NoData::ok,
         .condition = "A new exception occurs in $entity, or a resolved one returns",
         .summary = "$novelty exception $type"},
        {.key = "error_jump",
         .title = "Jump in error rate",
         .measure = "Error rate",
         .unit = "ratio",
         .value = error_ratio("[2m]"),
         .threshold = 0.05,
         .for_ms = 150'000,
         .no_data = catalog::NoData::ok,
         .condition = "The error rate of $entity is above $threshold and three times its usual level",
         .summary = "$value of requests fail",
         .baseline = fmt::format("clamp_max(3 * {}, 0.5)", usual_level(error_ratio("[2m]"), "2m")),
         .guards = {has_traffic, error_count("[2m]") + " >= 5"},
         .worst_case = worst_error_ratio("[2m]")},
        {.key = "latency_jump",
         .title = "Jump in p95 latency",
         .measure = "p95 latency",
         .unit = "seconds",
         .value = p95_latency("[2m]"),
         .threshold = 0.25,
         .for_ms = 180'000,
         .no_data = catalog::NoData::ok,
         .condition = "The p95 latency of $entity is above $threshold and three times its usual level",
         .summary = "p95 latency is $value",
         .baseline = "3 * " + usual_level(p95_latency("[2m]"), "1m"),
         .guards = {has_traffic, fmt::format("{} or sum_over_time({}) >= 45", has_spans("SERVER|CONSUMER"), was_active),
                    fmt::format("{} > 2 * {}", mean_latency, usual_level(mean_latency, "1m"))}},
        {.key = "service_silent",
         .title = "Service disappears",
         .measure = "Request rate",
         .unit = "none",
         .value = requests_per_second("[2m]", "[10m]"),
         .op = "<=",
         .for_ms = 60'000,
         .no_data = catalog::NoData::ok,
         .condition = "After steady traffic, $entity reports no requests",
         .summary = "it has stopped reporting requests",
         .lag_ms = 120'000,
         // It was busy until it stopped. It has run for most of an hour, or it is a new server that has never paused.
         .guards =
             {request_count("[6m]") + " >= 30 unless " + gained_environment(), has_spans("SERVER|CONSUMER"),
              fmt::format(
                  "sum_over_time({0}) >= 45 or (sum_over_time({0}) >= 3 and {2} unless resets({0}) > 1 unless {1})",
                  was_active, over_requests("last_over_time", "[8d] offset 1h"), has_spans("SERVER"))}},
        {.key = "host_cpu",
         .entity_type = "host",
         .title = "CPU usage",
         .unit = "ratio",
         .value = "1 - avg by (instance) (rate(node_cpu_seconds_total{mode=\"idle\"}[5m]))",
         .threshold = 0.9,
         .for_ms = 600'000,
         .condition = "CPU usage on $entity is above $threshold",
         .summary = "CPU usage is $value"},
        {.key = "host_memory",
         .entity_type = "host",
         .title = "Memory usage",
         .unit = "ratio",
         .value = "1 - min by (instance) (node_memory_MemAvailable_bytes / node_memory_MemTotal_bytes)",
         .threshold = 0.9,
         .for_ms = 300'000,
         .condition = "Memory usage on $entity is above $threshold",
         .summary = "memory usage is $value"},
        {.key = "host_disk",
         .entity_type = "host",
         .title = "Disk usage",
         .unit = "ratio",
         .value = "1 - min by (instance, mountpoint) (node_filesystem_avail_bytes{" BELFRY_ON_DISK
                  "} / node_filesystem_size_bytes)",
         .threshold = 0.9,
         .for_ms = 300'000,
         .condition = "A file system on $entity is more than $threshold full",
         .summary = "$mountpoint is $value full"},
        {.key = "host_load",
         .entity_type = "host",
         .title = "Load per CPU",
         .unit = "ratio",
         .value = "max by (instance) (node_load5) / count by (instance) (node_cpu_seconds_total{mode=\"idle\"})",
         .threshold = 2,
         .for_ms = 600'000,
         .condition = "The load average of $entity is above $threshold of its CPU count",
         .summary = "the load average is $value of the CPU count"},
    };
}

}  // namespace

std::span<const Indicator> indicators() {
    static const std::vector<Indicator> table = make_indicator_table();
    return table;
}

}  // namespace belfry::alarm
