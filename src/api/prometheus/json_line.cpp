#include "api/prometheus/json_line.h"

#include "api/prometheus/render.h"
#include "base/json.h"
#include "base/number.h"
#include "model/sample.h"

#include <cmath>

namespace belfry::api {
namespace {

void append_list(std::string& out, std::string_view name, const std::vector<double>& numbers) {
    out.append(",\"").append(name).append("\":[");
    for (size_t i = 0; i < numbers.size(); i++) {
        if (i > 0) out += ',';
        append_json_value(out, numbers[i]);
    }
    out += ']';
}

void append_spans(std::string& out, std::string_view name, const std::vector<model::Histogram::Span>& spans) {
    out.append(",\"").append(name).append("\":[");
    for (size_t i = 0; i < spans.size(); i++)
        out += fmt::format("{}[{},{}]", i > 0 ? "," : "", spans[i].offset, spans[i].length);
    out += ']';
}

}  // namespace

void append_json_metric(std::string& out, model::LabelsView labels) {
    out += R"({"metric":{)";
    for (const model::Label& label : labels) {
        if (label.name.empty()) continue;  // the tenant
        if (out.back() != '{') out += ',';
        append_json_string(out, label.name);
        out += ':';
        append_json_string(out, label.value);
    }
    out += '}';
}

void append_json_value(std::string& out, double value) {
    if (std::isfinite(value))
        append_double(out, value);
    else if (std::isinf(value))
        out += value > 0 ? R"("Infinity")" : R"("-Infinity")";
    else
        out += model::is_stale(value) ? R"("StaleNaN")" : "null";
}

void append_json_histogram(std::string& out, const model::Histogram& h) {
    out += fmt::format(R"({{"schema":{},"count":)", h.schema);
    append_json_value(out, h.count);
    out += R"(,"sum":)";
    append_json_value(out, h.sum);
    out += R"(,"zero_threshold":)";
    append_json_value(out, h.zero_threshold);
    out += R"(,"zero_count":)";
    append_json_value(out, h.zero_count);
    append_spans(out, "positive_spans", h.positive_spans);
    append_list(out, "positive_buckets", h.positive_buckets);
    append_spans(out, "negative_spans", h.negative_spans);
    append_list(out, "negative_buckets", h.negative_buckets);
    if (!h.custom_bounds.empty()) append_list(out, "custom_bounds", h.custom_bounds);
    switch (h.reset_hint) {
        case model::Histogram::ResetHint::unknown: break;
        case model::Histogram::ResetHint::reset: out += R"(,"reset_hint":"reset")"; break;
        case model::Histogram::ResetHint::not_reset: out += R"(,"reset_hint":"not_reset")"; break;
        case model::Histogram::ResetHint::gauge: out += R"(,"reset_hint":"gauge")"; break;
    }
    out += '}';
}

void append_json_exemplars(std::string& out, model::LabelsView series, std::span<const model::Exemplar> exemplars) {
    append_json_metric(out, series);
    out += R"(,"values":[],"timestamps":[],"exemplars":[)";
    for (const model::Exemplar& exemplar : exemplars) {
        if (out.back() != '[') out += ',';
        out += R"({"labels":)";
        append_labels(out, exemplar.labels);
        out += R"(,"value":)";
        append_json_value(out, exemplar.value);
        out += fmt::format(R"(,"timestamp":{}}})", exemplar.time_ms);
    }
    out += "]}\n";
}

void append_json_warnings(std::string& out, Warnings& warnings) {
    for (const std::string& warning : warnings.finish()) {
        out += R"({"warning":)";
        append_json_string(out, warning);
        out += "}\n";
    }
}

}  // namespace belfry::api
