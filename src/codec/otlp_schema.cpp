#include "codec/otlp_schema.h"

namespace belfry::codec {
namespace {

using Type = JsonField::Type;
using BadValue = JsonMessage::BadValue;

// messages that refer to one another need a declaration before
extern const JsonMessage ANY_VALUE;

constexpr JsonField KEY_VALUE_FIELDS[] = {
    {"key", 1, Type::text},
    {"value", 2, Type::message, &ANY_VALUE},
};
constexpr JsonMessage KEY_VALUE{KEY_VALUE_FIELDS};
constexpr JsonField ARRAY_FIELDS[] = {{"values", 1, Type::message, &ANY_VALUE, {}, true}};
constexpr JsonMessage ARRAY{ARRAY_FIELDS};
constexpr JsonField KEY_VALUE_LIST_FIELDS[] = {{"values", 1, Type::message, &KEY_VALUE, {}, true}};
constexpr JsonMessage KEY_VALUE_LIST{KEY_VALUE_LIST_FIELDS};
constexpr JsonField ANY_VALUE_FIELDS[] = {
    {"stringValue", 1, Type::text},
    {"boolValue", 2, Type::boolean},
    {.name = "intValue", .number = 3, .type = Type::varint, .double_number = 4},
    {"doubleValue", 4, Type::float64},
    {"arrayValue", 5, Type::message, &ARRAY},
    {"kvlistValue", 6, Type::message, &KEY_VALUE_LIST},
    {"bytesValue", 7, Type::base64},
};
const JsonMessage ANY_VALUE{ANY_VALUE_FIELDS, BadValue::as_text};

constexpr JsonField attributes(uint32_t number) {
    return {"attributes", number, Type::message, &KEY_VALUE, {}, true};
}

constexpr JsonField RESOURCE_FIELDS[] = {attributes(1)};
constexpr JsonMessage RESOURCE{RESOURCE_FIELDS, BadValue::omit};
constexpr JsonField SCOPE_FIELDS[] = {{"name", 1, Type::text}, {"version", 2, Type::text}, attributes(3)};
constexpr JsonMessage SCOPE{SCOPE_FIELDS, BadValue::omit};

constexpr JsonField EXEMPLAR_FIELDS[] = {
    {"timeUnixNano", 2, Type::fixed64}, {"asDouble", 3, Type::float64},
    {"spanId", 4, Type::hex},           {"traceId", 5, Type::hex},
    {"asInt", 6, Type::fixed64},        {"filteredAttributes", 7, Type::message, &KEY_VALUE, {}, true},
};
constexpr JsonMessage EXEMPLAR{EXEMPLAR_FIELDS, BadValue::omit};

constexpr JsonField exemplars(uint32_t number) {
    return {"exemplars", number, Type::message, &EXEMPLAR, {}, true};
}

constexpr JsonField NUMBER_POINT_FIELDS[] = {
    {"startTimeUnixNano", 2, Type::fixed64},
    {"timeUnixNano", 3, Type::fixed64},
    {"asDouble", 4, Type::float64},
    exemplars(5),
    {.name = "asInt", .number = 6, .type = Type::fixed64, .double_number = 4},
    attributes(7),
    {"flags", 8, Type::varint},
};
constexpr JsonMessage NUMBER_POINT{NUMBER_POINT_FIELDS};

constexpr JsonField HISTOGRAM_POINT_FIELDS[] = {
    {"startTimeUnixNano", 2, Type::fixed64},
    {"timeUnixNano", 3, Type::fixed64},
    {"count", 4, Type::fixed64},
    {"sum", 5, Type::float64},
    {"bucketCounts", 6, Type::fixed64, nullptr, {}, true},
    {"explicitBounds", 7, Type::float64, nullptr, {}, true},
    exemplars(8),
    attributes(9),
    {"flags", 10, Type::varint},
};
constexpr JsonMessage HISTOGRAM_POINT{HISTOGRAM_POINT_FIELDS};

constexpr JsonField BUCKETS_FIELDS[] = {
    {"offset", 1, Type::zigzag},
    {"bucketCounts", 2, Type::varint, nullptr, {}, true},
};
constexpr JsonMessage BUCKETS{BUCKETS_FIELDS};

constexpr JsonField EXPONENTIAL_POINT_FIELDS[] = {
    attributes(1),
    {"startTimeUnixNano", 2, Type::fixed64},
    {"timeUnixNano", 3, Type::fixed64},
    {"count", 4, Type::fixed64},
    {"sum", 5, Type::float64},
    {"scale", 6, Type::zigzag},
    {"zeroCount", 7, Type::fixed64},
    {"positive", 8, Type::message, &BUCKETS},
    {"negative", 9, Type::message, &BUCKETS},
    {"flags", 10, Type::varint},
    exemplars(11),
    {"zeroThreshold", 14, Type::float64},
};
constexpr JsonMessage EXPONENTIAL_POINT{EXPONENTIAL_POINT_FIELDS};

constexpr JsonField QUANTILE_FIELDS[] = {{"quantile", 1, Type::float64}, {"value", 2, Type::float64}};
constexpr JsonMessage QUANTILE{QUANTILE_FIELDS};
constexpr JsonField SUMMARY_POINT_FIELDS[] = {
    {"startTimeUnixNano", 2, Type::fixed64},
    {"timeUnixNano", 3, Type::fixed64},
    {"count", 4, Type::fixed64},
    {"sum", 5, Type::float64},
    {"quantileValues", 6, Type::message, &QUANTILE, {}, true},
    attributes(7),
    {"flags", 8, Type::varint},
};
constexpr JsonMessage SUMMARY_POINT{SUMMARY_POINT_FIELDS};

constexpr std::pair<std::string_view, uint64_t> TEMPORALITIES[] = {
    {"AGGREGATION_TEMPORALITY_UNSPECIFIED", 0},
    {"AGGREGATION_TEMPORALITY_DELTA", 1},
    {"AGGREGATION_TEMPORALITY_CUMULATIVE", 2},
};
constexpr JsonField points(const JsonMessage& of) {
    return {"dataPoints", 1, Type::message, &of, {}, true};
}
constexpr JsonField TEMPORALITY{"aggregationTemporality", 2, Type::enumeration, nullptr, TEMPORALITIES};

constexpr JsonField GAUGE_FIELDS[] = {points(NUMBER_POINT)};
constexpr JsonMessage GAUGE{GAUGE_FIELDS, BadValue::empty};
constexpr JsonField SUM_FIELDS[] = {points(NUMBER_POINT), TEMPORALITY, {"isMonotonic", 3, Type::boolean}};
constexpr JsonMessage SUM{SUM_FIELDS, BadValue::empty};
constexpr JsonField HISTOGRAM_FIELDS[] = {points(HISTOGRAM_POINT), TEMPORALITY};
constexpr JsonMessage HISTOGRAM{HISTOGRAM_FIELDS, BadValue::empty};
constexpr JsonField EXPONENTIAL_FIELDS[] = {points(EXPONENTIAL_POINT), TEMPORALITY};
constexpr JsonMessage EXPONENTIAL{EXPONENTIAL_FIELDS, BadValue::empty};
constexpr JsonField SUMMARY_FIELDS[] = {points(SUMMARY_POINT)};
constexpr JsonMessage SUMMARY{SUMMARY_FIELDS, BadValue::empty};

constexpr JsonField METRIC_FIELDS[] = {
    {"name", 1, Type::text},
    {"description", 2, Type::text},
    {"unit", 3, Type::text},
    {"gauge", 5, Type::message, &GAUGE},
    {"sum", 7, Type::message, &SUM},
    {"histogram", 9, Type::message, &HISTOGRAM},
    {"exponentialHistogram", 10, Type::message, &EXPONENTIAL},
    {"summary", 11, Type::message, &SUMMARY},
};
constexpr JsonMessage METRIC{METRIC_FIELDS};
constexpr JsonField SCOPE_METRICS_FIELDS[] = {
    {"scope", 1, Type::message, &SCOPE},
    {"instrumentationLibrary", 1, Type::message, &SCOPE},  // its name before OTLP 0.15
    {"metrics", 2, Type::message, &METRIC, {}, true},
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage SCOPE_METRICS{SCOPE_METRICS_FIELDS};
constexpr JsonField RESOURCE_METRICS_FIELDS[] = {
    {"resource", 1, Type::message, &RESOURCE},
    {"scopeMetrics", 2, Type::message, &SCOPE_METRICS, {}, true},
    {"instrumentationLibraryMetrics", 2, Type::message, &SCOPE_METRICS, {}, true},  // its name before OTLP 0.15
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage RESOURCE_METRICS{RESOURCE_METRICS_FIELDS};
constexpr JsonField REQUEST_FIELDS[] = {{"resourceMetrics", 1, Type::message, &RESOURCE_METRICS, {}, true}};
constexpr JsonMessage REQUEST{REQUEST_FIELDS};

constexpr std::pair<std::string_view, uint64_t> SPAN_KINDS[] = {
    {"SPAN_KIND_UNSPECIFIED", 0}, {"SPAN_KIND_INTERNAL", 1}, {"SPAN_KIND_SERVER", 2},
    {"SPAN_KIND_CLIENT", 3},      {"SPAN_KIND_PRODUCER", 4}, {"SPAN_KIND_CONSUMER", 5},
};
constexpr std::pair<std::string_view, uint64_t> STATUS_CODES[] = {
    {"STATUS_CODE_UNSET", 0},
    {"STATUS_CODE_OK", 1},
    {"STATUS_CODE_ERROR", 2},
};
constexpr JsonField EVENT_FIELDS[] = {
    {"timeUnixNano", 1, Type::fixed64},
    {"name", 2, Type::text},
    attributes(3),
    {"droppedAttributesCount", 4, Type::varint},
};
constexpr JsonMessage EVENT{EVENT_FIELDS, BadValue::omit};
constexpr JsonField LINK_FIELDS[] = {
    {"traceId", 1, Type::hex},
    {"spanId", 2, Type::hex},
    {"traceState", 3, Type::text},
    attributes(4),
    {"droppedAttributesCount", 5, Type::varint},
    {"flags", 6, Type::fixed32},
};
constexpr JsonMessage LINK{LINK_FIELDS, BadValue::omit};
constexpr JsonField STATUS_FIELDS[] = {
    {"message", 2, Type::text},
    {"code", 3, Type::enumeration, nullptr, STATUS_CODES},
};
constexpr JsonMessage STATUS{STATUS_FIELDS, BadValue::omit};
constexpr JsonField SPAN_FIELDS[] = {
    {"traceId", 1, Type::hex},
    {"spanId", 2, Type::hex},
    {"traceState", 3, Type::text},
    {"parentSpanId", 4, Type::hex},
    {"name", 5, Type::text},
    {"kind", 6, Type::enumeration, nullptr, SPAN_KINDS},
    {"startTimeUnixNano", 7, Type::fixed64},
    {"endTimeUnixNano", 8, Type::fixed64},
    attributes(9),
    {"droppedAttributesCount", 10, Type::varint},
    {"events", 11, Type::message, &EVENT, {}, true},
    {"droppedEventsCount", 12, Type::varint},
    {"links", 13, Type::message, &LINK, {}, true},
    {"droppedLinksCount", 14, Type::varint},
    {"status", 15, Type::message, &STATUS},
    {"flags", 16, Type::fixed32},
};
constexpr JsonMessage SPAN{SPAN_FIELDS, BadValue::omit};
constexpr JsonField SCOPE_SPANS_FIELDS[] = {
    {"scope", 1, Type::message, &SCOPE},
    {"instrumentationLibrary", 1, Type::message, &SCOPE},  // its name before OTLP 0.15
    {"spans", 2, Type::message, &SPAN, {}, true},
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage SCOPE_SPANS{SCOPE_SPANS_FIELDS};
constexpr JsonField RESOURCE_SPANS_FIELDS[] = {
    {"resource", 1, Type::message, &RESOURCE},
    {"scopeSpans", 2, Type::message, &SCOPE_SPANS, {}, true},
    {"instrumentationLibrarySpans", 2, Type::message, &SCOPE_SPANS, {}, true},  // its name before OTLP 0.15
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage RESOURCE_SPANS{RESOURCE_SPANS_FIELDS};
constexpr JsonField TRACE_REQUEST_FIELDS[] = {{"resourceSpans", 1, Type::message, &RESOURCE_SPANS, {}, true}};
constexpr JsonMessage TRACE_REQUEST{TRACE_REQUEST_FIELDS};

constexpr std::pair<std::string_view, uint64_t> SEVERITIES[] = {
    {"SEVERITY_NUMBER_UNSPECIFIED", 0}, {"SEVERITY_NUMBER_TRACE", 1},   {"SEVERITY_NUMBER_TRACE2", 2},
    {"SEVERITY_NUMBER_TRACE3", 3},      {"SEVERITY_NUMBER_TRACE4", 4},  {"SEVERITY_NUMBER_DEBUG", 5},
    {"SEVERITY_NUMBER_DEBUG2", 6},      {"SEVERITY_NUMBER_DEBUG3", 7},  {"SEVERITY_NUMBER_DEBUG4", 8},
    {"SEVERITY_NUMBER_INFO", 9},        {"SEVERITY_NUMBER_INFO2", 10},  {"SEVERITY_NUMBER_INFO3", 11},
    {"SEVERITY_NUMBER_INFO4", 12},      {"SEVERITY_NUMBER_WARN", 13},   {"SEVERITY_NUMBER_WARN2", 14},
    {"SEVERITY_NUMBER_WARN3", 15},      {"SEVERITY_NUMBER_WARN4", 16},  {"SEVERITY_NUMBER_ERROR", 17},
    {"SEVERITY_NUMBER_ERROR2", 18},     {"SEVERITY_NUMBER_ERROR3", 19}, {"SEVERITY_NUMBER_ERROR4", 20},
    {"SEVERITY_NUMBER_FATAL", 21},      {"SEVERITY_NUMBER_FATAL2", 22}, {"SEVERITY_NUMBER_FATAL3", 23},
    {"SEVERITY_NUMBER_FATAL4", 24},
};
constexpr JsonField LOG_RECORD_FIELDS[] = {
    {"timeUnixNano", 1, Type::fixed64},
    {"severityNumber", 2, Type::enumeration, nullptr, SEVERITIES},
    {"severityText", 3, Type::text},
    {"body", 5, Type::message, &ANY_VALUE},
    attributes(6),
    {"droppedAttributesCount", 7, Type::varint},
    {"flags", 8, Type::fixed32},
    {"traceId", 9, Type::hex},
    {"spanId", 10, Type::hex},
    {"observedTimeUnixNano", 11, Type::fixed64},
    {"eventName", 12, Type::text},
};
constexpr JsonMessage LOG_RECORD{LOG_RECORD_FIELDS, BadValue::omit};
constexpr JsonField SCOPE_LOGS_FIELDS[] = {
    {"scope", 1, Type::message, &SCOPE},
    {"instrumentationLibrary", 1, Type::message, &SCOPE},  // its name before OTLP 0.15
    {"logRecords", 2, Type::message, &LOG_RECORD, {}, true},
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage SCOPE_LOGS{SCOPE_LOGS_FIELDS};
constexpr JsonField RESOURCE_LOGS_FIELDS[] = {
    {"resource", 1, Type::message, &RESOURCE},
    {"scopeLogs", 2, Type::message, &SCOPE_LOGS, {}, true},
    {"instrumentationLibraryLogs", 2, Type::message, &SCOPE_LOGS, {}, true},  // its name before OTLP 0.15
    {"schemaUrl", 3, Type::text},
};
constexpr JsonMessage RESOURCE_LOGS{RESOURCE_LOGS_FIELDS};
constexpr JsonField LOGS_REQUEST_FIELDS[] = {{"resourceLogs", 1, Type::message, &RESOURCE_LOGS, {}, true}};
constexpr JsonMessage LOGS_REQUEST{LOGS_REQUEST_FIELDS};

}  // namespace

const JsonMessage& export_logs_request() {
    return LOGS_REQUEST;
}
const JsonMessage& key_value_message() {
    return KEY_VALUE;
}
const JsonMessage& export_metrics_request() {
    return REQUEST;
}
const JsonMessage& export_trace_request() {
    return TRACE_REQUEST;
}

}  // namespace belfry::codec
