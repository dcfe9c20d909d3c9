#include "api/pixie/telemetry_tables.h"

#include "base/json.h"
#include "base/time_units.h"
#include "codec/otlp_value.h"
#include "model/span_text.h"

namespace belfry::pixie {
namespace {

using model::Matcher;
using table::Cell;

table::Field string_field(std::string name, std::string description) {
    return {.name = std::move(name), .type = table::Type::string, .description = std::move(description)};
}

table::Field value_field(std::string description) {
    return {.name = "value", .type = table::Type::float64, .description = std::move(description)};
}

Cell kept_in(std::string& scratch, std::string text) {
    scratch = std::move(text);
    return std::string_view(scratch);
}

/// A JSON object of (name, value) pairs, without the metric name.
template <typename Pairs>
std::string labels_json(const Pairs& labels) {
    JsonWriter json;
    json.begin_object();
    for (const auto& [name, value] : labels)
        if (name != model::METRIC_NAME) json.field(name, value);
    return json.end_object().take();
}

/// If the script requires a value for the column, selects the streams or series that have it in this label.
Status add_label_hint(const RowWriter& out, size_t column, std::string_view label, model::Matchers& matchers) {
    const auto value = out.hint(column);
    if (!value) return {};
    Matcher matcher = TRY(Matcher::make(Matcher::Op::equal, std::string(label), std::string(*value)));
    matchers.push_back(std::move(matcher));
    return {};
}

// ---- metrics

enum MetricColumn : uint8_t {
    metric_name = 1,
    metric_service,
    metric_job,
    metric_instance,
    metric_labels,
    metric_value
};
/// The labels of the columns from `metric_name` to `metric_instance`.
constexpr std::string_view METRIC_COLUMN_LABELS[] = {model::METRIC_NAME, "service", "job", "instance"};

int64_t ms_rounded_up(int64_t time_ns) {
    constexpr int64_t MS_NS = 1'000'000;
    return time_ns / MS_NS + (time_ns % MS_NS > 0 ? 1 : 0);
}

Result<model::Matchers> metric_matchers(const RowWriter& out) {
    model::Matchers matchers;
    for (size_t column = metric_name; column <= metric_instance; ++column)
        TRY(add_label_hint(out, column, METRIC_COLUMN_LABELS[column - metric_name], matchers));
    // a selection needs a matcher that excludes the empty value
    if (std::all_of(matchers.begin(), matchers.end(), [](const Matcher& one) { return one.matches_empty(); })) {
        Matcher any_name = TRY(Matcher::make(Matcher::Op::not_equal, std::string(model::METRIC_NAME), ""));
        matchers.push_back(std::move(any_name));
    }
    return matchers;
}

Status read_metrics(const query::MetricSource& source, query::Context& context, RowWriter& out) {
    const model::TimeRange range{ms_rounded_up(out.request().from_ns), ms_rounded_up(out.request().to_ns)};
    const model::Matchers matchers = TRY(metric_matchers(out));
    const auto selected = TRY(source.select(context, matchers, range));
    model::SampleColumns samples;
    for (size_t series = 0; series < selected->series().size(); ++series) {
        TRY(selected->read(series, range, samples, context));
        const model::LabelsView labels = selected->series()[series].labels;
        std::string all_labels;
        size_t sample = 0;
        const RowWriter::CellOf cell_of = [&](size_t column, std::string&) -> Cell {
            if (column == metric_value) return samples.values[sample];
            if (column != metric_labels) return labels.get(METRIC_COLUMN_LABELS[column - metric_name]);
            if (all_labels.empty()) all_labels = labels_json(labels);
            return std::string_view(all_labels);
        };
        for (; sample < samples.size(); ++sample)
            if (!model::is_stale(samples.values[sample]) && !out.add(ns_of_ms(samples.times_ms[sample]), cell_of))
                return {};
    }
    return {};
}

// ---- logs

enum LogColumn : uint8_t { log_service = 1, log_level, log_message, log_trace_id, log_labels, log_metadata };
constexpr std::string_view LOG_SERVICE_LABEL = "service_name";

/// From the line's structured metadata, or else from its stream.
std::string_view log_label(const model::LogLine& line, std::string_view name) {
    for (const model::Label& label : line.metadata)
        if (label.name == name) return label.value;
    return line.stream.get(name);
}

Cell log_cell(const model::LogLine& line, size_t column, std::string& scratch) {
    switch (column) {
        case log_service: return line.stream.get(LOG_SERVICE_LABEL);
        case log_level: return log_label(line, model::LEVEL_LABEL);
        case log_message: return line.text;
        case log_trace_id: return log_label(line, "trace_id");
        case log_labels: return kept_in(scratch, labels_json(line.stream));
        default: return kept_in(scratch, labels_json(line.metadata));
    }
}

Status read_logs(const query::LogSource& source, query::Context& context, RowWriter& out) {
    static constexpr std::string_view LEVELS[] = {"trace", "debug", "info", "warn", "error", "fatal"};
    model::LogScan scan{.from_ns = std::max<int64_t>(out.request().from_ns, 0), .to_ns = out.request().to_ns};
    TRY(add_label_hint(out, log_service, LOG_SERVICE_LABEL, scan.streams));
    for (const std::string_view level : LEVELS)
        if (out.hint(log_level) == level) scan.levels.push_back(level);
    if (const auto text = out.hint(log_message); text && !text->empty()) scan.contained.emplace_back(*text);
    if (const auto id = out.hint(log_trace_id); id && !id->empty())
        scan.fields.push_back({"trace_id", std::string(*id)});
    return source.scan(context, scan, model::LogOrder::oldest_first, [&out](const model::LogLine& line) {
        return out.add(line.time_ns,
                       [&line](size_t column, std::string& scratch) { return log_cell(line, column, scratch); });
    });
}

// ---- spans

enum SpanColumn : uint8_t {
    span_trace_id = 1,
    span_span_id,
    span_parent_id,
    span_service,
    span_name,
    span_kind,
    span_status,
    span_status_message,
    span_latency,
    span_attributes,
    span_resource,
};

std::string attributes_json(std::span<const model::Attribute> attributes) {
    JsonWriter json;
    json.begin_object();
    for (const model::Attribute& attribute : attributes)
        codec::append_json(json.key(attribute.key), attribute.value);
    return json.end_object().take();
}

Cell span_cell(const model::SpanBatch& batch, const model::Span& span, size_t column, std::string& scratch) {
    switch (column) {
        case span_trace_id: return kept_in(scratch, model::hex_of(span.trace_id));
        case span_span_id: return kept_in(scratch, model::hex_of(span.span_id));
        case span_parent_id: return kept_in(scratch, model::hex_of(span.parent_id));
        case span_service: return model::service_of(batch, span);
        case span_name: return span.name;
        case span_kind: return model::word_for(span.kind);
        case span_status: return model::word_for(span.status);
        case span_status_message: return span.status_message;
        case span_latency: return model::duration_ns_of(span);
        case span_attributes: return kept_in(scratch, attributes_json(batch.attributes_of(span.attributes)));
        default: return kept_in(scratch, attributes_json(batch.attributes_of(batch.resource_of(span).attributes)));
    }
}

model::TraceScan span_scan(const RowWriter& out) {
    const pxl::ScanRequest& request = out.request();
    model::TraceScan scan{.from_ns = std::max<int64_t>(request.from_ns, 0), .to_ns = request.to_ns};
    scan.whole_traces = false;
    scan.needs.events = false;
    if (std::all_of(request.columns.begin(), request.columns.end(), [](size_t one) { return one < span_attributes; }))
        scan.needs.keys = std::vector<std::string>{"service.name"};
    for (const auto& [column, field] :
         {std::pair{span_service, model::SpanField::service}, {span_name, model::SpanField::name}})
        if (const auto text = out.hint(column); text && !text->empty())
            scan.conditions.push_back({.field = field, .value = {.kind = model::ValueKind::text, .text = *text}});
    return scan;
}

Status read_spans(const query::TraceSource& source, query::Context& context, RowWriter& out) {
    const auto add_all = [&out](const model::SpanBatch& batch) {
        return std::all_of(batch.spans.begin(), batch.spans.end(), [&](const model::Span& span) {
            return out.add(span.start_ns, [&](size_t column, std::string& scratch) {
                return span_cell(batch, span, column, scratch);
            });
        });
    };
    const auto wanted_id = out.hint(span_trace_id);
    if (!wanted_id) return source.scan(context, span_scan(out), add_all);
    const Result<model::TraceId> id = model::parse_trace_id(*wanted_id);
    return id.ok() ? source.find(context, *id, add_all) : Status();
}

// ---- alarms

enum AlarmColumn : uint8_t {
    alarm_id = 1,
    alarm_name,
    alarm_state,
    alarm_severity,
    alarm_reason,
    alarm_labels,
    alarm_value
};

Cell alarm_cell(const model::Alarm& alarm, size_t column, std::string& scratch) {
    switch (column) {
        case alarm_id: return std::string_view(alarm.id);
        case alarm_name: return std::string_view(alarm.name);
        case alarm_state: return model::to_string(alarm.state);
        case alarm_severity: return model::to_string(alarm.severity);
        case alarm_reason: return std::string_view(alarm.reason);
        case alarm_labels: return kept_in(scratch, labels_json(alarm.labels));
        default: return alarm.value.value_or(std::numeric_limits<double>::quiet_NaN());
    }
}

Status read_alarms(const catalog::AlarmStore& store, query::Context& context, RowWriter& out) {
    auto alarms = store.alarms(context.tenant());
    std::stable_sort(alarms.begin(), alarms.end(),
                     [](const auto& a, const auto& b) { return a->state_updated_ms < b->state_updated_ms; });
    for (const auto& alarm : alarms) {
        TRY(context.check());
        const auto cell_of = [&alarm](size_t column, std::string& scratch) {
            return alarm_cell(*alarm, column, scratch);
        };
        if (!out.add(ns_of_ms(alarm->state_updated_ms), cell_of)) break;
    }
    return {};
}

}  // namespace

std::shared_ptr<const pxl::TableSource> metrics_table(const query::MetricSource& source, CatchUp catch_up) {
    return make_table({
        .name = "metrics",
        .description = "Stored metric samples, series by series",
        .relation = {string_field("name", "Metric name"), string_field("service", "The label service"),
                     string_field("job", "The label job"), string_field("instance", "The label instance"),
                     string_field("labels", "All labels, as JSON"),
                     value_field("Sample value; the sum of a native histogram")},
        .catch_up = std::move(catch_up),
        .read = [&source](query::Context& context, RowWriter& out) { return read_metrics(source, context, out); },
    });
}

std::shared_ptr<const pxl::TableSource> logs_table(const query::LogSource& source, CatchUp catch_up) {
    return make_table({
        .name = "logs",
        .description = "Stored log lines",
        .relation = {string_field("service", "The label service_name"),
                     string_field("level", "trace, debug, info, warn, error or fatal"),
                     string_field("message", "Text of the log line"),
                     string_field("trace_id",
                                  "The metadata field or label trace_id; use px.pluck for one in a JSON message"),
                     string_field("labels", "Stream labels, as JSON"),
                     string_field("metadata", "Structured metadata, as JSON")},
        .catch_up = std::move(catch_up),
        .read = [&source](query::Context& context, RowWriter& out) { return read_logs(source, context, out); },
    });
}

std::shared_ptr<const pxl::TableSource> spans_table(const query::TraceSource& source, CatchUp catch_up) {
    return make_table({
        .name = "spans",
        .description = "Stored trace spans; time_ is the start of the span",
        .relation = {string_field("trace_id", "Trace ID in hex"),
                     string_field("span_id", "Span ID in hex"),
                     string_field("parent_span_id", "ID of the parent span; empty for a root span"),
                     string_field("service", "The resource attribute service.name"),
                     string_field("name", "Operation name"),
                     string_field("kind", "unspecified, internal, server, client, producer or consumer"),
                     string_field("status", "unset, ok or error"),
                     string_field("status_message", "Error description"),
                     {.name = "latency",
                      .semantic = table::Semantic::duration_ns,
                      .description = "Duration of the span"},
                     string_field("attributes", "Span attributes, as JSON"),
                     string_field("resource", "Resource attributes, as JSON")},
        .catch_up = std::move(catch_up),
        .read = [&source](query::Context& context, RowWriter& out) { return read_spans(source, context, out); },
    });
}

std::shared_ptr<const pxl::TableSource> alarms_table(const catalog::AlarmStore& store, CatchUp catch_up) {
    return make_table({
        .name = "alarms",
        .description = "The current state of each alarm; time_ is its last state change",
        .relation = {string_field("id", "Alarm ID"), string_field("name", "Name of the definition or rule"),
                     string_field("state", "OK, UNDETERMINED or ALARM"),
                     string_field("severity", "LOW, MEDIUM, HIGH or CRITICAL"),
                     string_field("reason", "Why the alarm is in this state"),
                     string_field("labels", "Labels, as JSON"),
                     value_field("The value at the last change of state; NaN if there is none")},
        .catch_up = std::move(catch_up),
        .read = [&store](query::Context& context, RowWriter& out) { return read_alarms(store, context, out); },
    });
}

}  // namespace belfry::pixie
