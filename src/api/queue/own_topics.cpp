#include "api/queue/own_topics.h"

#include "api/loki/deleted_lines.h"
#include "api/otlp_json.h"
#include "api/prometheus/json_line.h"
#include "base/json.h"
#include "base/time.h"
#include "codec/log_lines_record.h"
#include "codec/metric_record.h"
#include "codec/span_record.h"
#include "kafka/record_batch.h"

namespace belfry::api {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t SECOND_NS = 1'000 * MS_NS;

std::string batch_of(std::string_view value, int64_t time_ms) {
    if (value.ends_with('\n')) value.remove_suffix(1);  // of the last line
    if (value.empty()) return {};
    return kafka::make_batch({{.timestamp_ms = time_ms, .key = std::nullopt, .value = value, .headers = {}}});
}

// ---------------------------------------------------------------- metrics

/// "" where they are not known.
std::vector<std::string> labels_of(const OwnTopicParts& parts,
                                   const std::vector<model::HeadId>& ids,
                                   uint64_t next_offset) {
    std::vector<std::string> out(ids.size());
    const auto take = [&](size_t place, std::string_view canonical) { out[place] = canonical; };
    parts.labels_of(ids, take);
    if (std::ranges::find(out, "") == out.end()) return out;
    parts.wait_applied(next_offset);  // new series, which the store has not taken yet
    parts.labels_of(ids, take);
    return out;
}

/// A line for what stands together of a series; histograms have lines of their own.
std::string metric_lines(const OwnTopicParts& parts, const queue::Record& record, std::string_view tenant) {
    model::MetricBatch decoded;
    const auto* batch = static_cast<const model::MetricBatch*>(record.decoded.get());
    if (batch == nullptr) {
        if (!codec::decode_metric_record(record.payload, decoded).ok()) return {};
        batch = &decoded;
    }
    std::vector<model::HeadId> ids;
    for (const model::HeadId id : batch->ids)
        if (ids.empty() || ids.back() != id) ids.push_back(id);
    const std::vector<std::string> labels = labels_of(parts, ids, record.next_offset());
    std::string out;
    std::string times;
    size_t histogram = 0;  // in histogram_rows
    size_t row = 0;
    for (const std::string& of : labels) {
        const model::HeadId id = batch->ids[row];
        const model::LabelsView series(of);
        const bool wanted = !of.empty() && series.tenant() == tenant;
        bool is_open = false;  // a line of plain values
        const auto end_line = [&] {
            if (std::exchange(is_open, false)) out += "],\"timestamps\":[" + times + "]}\n";
            times.clear();
        };
        for (; row < batch->sample_count() && batch->ids[row] == id; ++row) {
            const int64_t time_ms = batch->times_ms[batch->time_index[row]];
            const bool is_histogram =
                histogram < batch->histogram_rows.size() && batch->histogram_rows[histogram] == row;
            if (is_histogram) {
                const model::Histogram& native = *batch->histograms[histogram++];
                if (!wanted) continue;
                end_line();
                append_json_metric(out, series);
                out += ",\"histograms\":[";
                append_json_histogram(out, native);
                out += fmt::format("],\"timestamps\":[{}]}}\n", time_ms);
            } else if (wanted) {
                if (!is_open) {
                    append_json_metric(out, series);
                    out += ",\"values\":[";
                } else {
                    out += ',';
                    times += ',';
                }
                is_open = true;
                append_json_value(out, batch->values[row]);
                times += std::to_string(time_ms);
            }
        }
        end_line();
    }
    return out;
}

// ---------------------------------------------------------------- spans

/// An export request of OpenTelemetry.
std::string span_request(const queue::Record& record, std::string_view tenant) {
    codec::DecodedSpans decoded;
    const auto* spans = static_cast<const codec::DecodedSpans*>(record.decoded.get());
    if (spans == nullptr) {
        if (!codec::decode_span_record(record.payload, decoded).ok()) return {};
        spans = &decoded;
    }
    if (spans->tenant != tenant || spans->batch.spans.empty()) return {};
    JsonWriter json;
    json.begin_object().key("resourceSpans").begin_array();
    append_resource_spans(json, spans->batch, OtlpJson::standard);
    json.end_array().end_object();
    return json.take();
}

// ---------------------------------------------------------------- logs

std::string time_text(int64_t time_ns) {
    const int64_t fraction = ((time_ns % SECOND_NS) + SECOND_NS) % SECOND_NS;
    const DateTime at = date_time_at((time_ns - fraction) / MS_NS);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:09}Z", at.year, at.month, at.day, at.hour, at.minute,
                       at.second, fraction);
}

/// An object a line. What the line alone has does not replace a label of its stream.
std::string log_lines(loki::DeletedLines& deleted, const queue::Record& record, std::string_view tenant) {
    std::shared_ptr<const model::LogLines> lines;
    if (const auto* const live = static_cast<const codec::DecodedLogs*>(record.decoded.get())) {
        lines = live->lines;
    } else {
        Result<codec::DecodedLogs> decoded = codec::decode_log_record(record.payload);
        if (!decoded.ok()) return {};
        lines = std::move(decoded->lines);
    }
    if (!lines || lines->tenant != tenant) return {};
    const auto deletions = deleted.after(tenant, record.offset);
    if (!deletions.ok()) return {};
    std::string out;
    for (const model::LogLines::Stream& stream : lines->streams) {
        for (const model::LogLines::Line& line : lines->lines_of(stream)) {
            if (loki::DeletedLines::covers(*deletions, model::LabelsView(stream.labels), *lines, line)) continue;
            JsonWriter json;
            json.begin_object().field("_time", time_text(line.time_ns)).field("_msg", line.text);
            std::set<std::string_view> names = {"", "_time", "_msg"};  // "" is the tenant
            for (const model::Label& label : model::LabelsView(stream.labels))
                if (names.insert(label.name).second) json.field(label.name, label.value);
            for (const model::Label& label : lines->metadata_of(line))
                if (names.insert(label.name).second) json.field(label.name, label.value);
            json.end_object();
            out += json.text();
            out += '\n';
        }
    }
    return out;
}

}  // namespace

void add_own_topics(kafka::Broker& broker, const OwnTopicParts& parts) {
    using queue::Topic;
    const auto add = [&](const char* name, Topic topic, const auto& value_of) {
        broker.add_own_topic({.name = name,
                              .queue = &parts.log,
                              .topic = std::string(to_string(topic)),
                              .show = [value_of](const queue::Record& record, std::string_view tenant) {
                                  return batch_of(value_of(record, tenant), record.time_ms);
                              }});
    };
    add("belfry.metrics", Topic::metrics,
        [parts](const queue::Record& record, std::string_view tenant) { return metric_lines(parts, record, tenant); });
    add("belfry.spans", Topic::spans, span_request);
    add("belfry.logs", Topic::logs,
        [deleted = std::make_shared<loki::DeletedLines>(parts.log)](
            const queue::Record& record, std::string_view tenant) { return log_lines(*deleted, record, tenant); });
}

}  // namespace belfry::api
