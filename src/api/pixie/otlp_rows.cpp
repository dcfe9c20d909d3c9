// Rows are written in the JSON form of OTLP, which the codec's schema converts to protobuf.
#include "api/pixie/otlp_rows.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/json.h"
#include "catalog/account.h"
#include "codec/otlp_schema.h"

#include <cmath>

namespace belfry::pixie {
namespace {

constexpr size_t TRACE_ID_DIGITS = 32;
constexpr size_t SPAN_ID_DIGITS = 16;

using ServiceLists = std::vector<std::vector<std::string>>;  // by resource attribute; empty if it is not a list

class OtlpRowWriter {
  public:
    OtlpRowWriter(const table::Batch& batch, size_t row) : batch_(batch), row_(row) {}

    /// A ScopeMetrics or ScopeSpans.
    std::string scope(const pxl::ExportSpec& spec, OtlpSignal signal) {
        json_ = {};
        json_.begin_object().key(signal == OtlpSignal::metrics ? "metrics" : "spans").begin_array();
        if (signal == OtlpSignal::metrics) {
            for (const pxl::ExportMetric& metric : spec.metrics)
                write_metric(metric);
        } else {
            for (const pxl::ExportSpan& span : spec.spans)
                write_span(span, spec.is_scheduled ? row_hash(span, spec) : std::string());
        }
        return json_.end_array().end_object().take();
    }

    /// `combination` selects one service from each list.
    std::string resource(const pxl::ExportSpec& spec, const ServiceLists& lists, size_t combination) {
        json_ = {};
        json_.begin_object().key("attributes").begin_array();
        for (size_t i = 0; i < lists.size(); ++i) {
            if (lists[i].empty()) {
                write_attribute(spec.resource[i]);
                continue;
            }
            json_.begin_object().field("key", spec.resource[i].key).key("value").begin_object();
            json_.field("stringValue", lists[i][combination % lists[i].size()]).end_object().end_object();
            combination /= lists[i].size();
        }
        return json_.end_array().end_object().take();
    }

  private:
    [[nodiscard]] const table::Column& at(size_t column) const { return *batch_.columns[column]; }

    void write_number(std::string_view name, size_t column) {
        json_.key(name);
        if (at(column).type != table::Type::float64) {
            json_.integer(at(column).integers[row_]);
        } else if (const double value = at(column).floats[row_]; std::isinf(value)) {
            json_.string(value > 0 ? "Infinity" : "-Infinity");
        } else if (std::isnan(value)) {
            json_.string("NaN");
        } else {
            json_.number(value);
        }
    }

    void write_attribute(const pxl::ExportAttribute& attribute) {
        const table::Column& column = at(attribute.column);
        json_.begin_object().field("key", attribute.key).key("value").begin_object();
        if (column.type == table::Type::string)
            json_.field("stringValue", column.string_at(row_));
        else if (column.type == table::Type::boolean)
            json_.field("boolValue", column.integers[row_] != 0);
        else
            write_number(column.type == table::Type::float64 ? "doubleValue" : "intValue", attribute.column);
        json_.end_object().end_object();
    }

    void write_attributes(const std::vector<pxl::ExportAttribute>& attributes) {
        json_.key("attributes").begin_array();
        for (const pxl::ExportAttribute& attribute : attributes)
            write_attribute(attribute);
        json_.end_array();
    }

    void write_metric(const pxl::ExportMetric& metric) {
        json_.begin_object().field("name", metric.name).field("description", metric.description);
        json_.field("unit", metric.unit).key(metric.quantiles.empty() ? "gauge" : "summary").begin_object();
        json_.key("dataPoints").begin_array().begin_object();
        write_attributes(metric.attributes);
        write_number("timeUnixNano", metric.time);
        if (metric.quantiles.empty())
            write_number(at(metric.value).type == table::Type::float64 ? "asDouble" : "asInt", metric.value);
        else
            write_summary(metric);
        json_.end_object().end_array().end_object().end_object();
    }

    void write_summary(const pxl::ExportMetric& metric) {
        write_number("count", metric.count);
        write_number("sum", metric.value);
        json_.key("quantileValues").begin_array();
        for (const auto& [quantile, column] : metric.quantiles) {
            json_.begin_object().field("quantile", quantile);
            write_number("value", column);
            json_.end_object();
        }
        json_.end_array();
    }

    /// Empty unless the column has a valid ID. A 64-bit trace ID, as B3 has them, is padded.
    [[nodiscard]] std::string hex_id(std::optional<size_t> column, size_t digits) const {
        const std::string_view id = column ? at(*column).string_at(row_) : "";
        if (id.size() != digits && id.size() != SPAN_ID_DIGITS) return {};
        if (id.find_first_not_of("0123456789abcdefABCDEF") != std::string_view::npos) return {};
        if (id.find_first_not_of('0') == std::string_view::npos) return {};
        return std::string(digits - id.size(), '0').append(id);
    }

    /// 32 hexadecimal digits that depend only on the row and on which of the export's spans this is.
    [[nodiscard]] std::string row_hash(const pxl::ExportSpan& span, const pxl::ExportSpec& spec) const {
        std::string bytes;
        put_le(bytes, &span - spec.spans.data());
        for (const table::ColumnPtr& column : batch_.columns) {
            const table::Cell cell = column->cell_at(row_);
            if (const auto* text = std::get_if<std::string_view>(&cell)) put_sized(bytes, *text);
            if (const auto* integer = std::get_if<int64_t>(&cell)) put_le(bytes, *integer);
            if (const auto* real = std::get_if<double>(&cell)) put_le(bytes, *real);
        }
        const Hash128 hash = hash128(bytes);
        return fmt::format("{:016x}{:016x}", hash.high, hash.low);
    }

    /// An empty `fallback` stands for a random ID.
    [[nodiscard]] std::string hex_id_or(std::optional<size_t> column,
                                        size_t digits,
                                        const std::string& fallback) const {
        std::string id = hex_id(column, digits);
        return !id.empty() ? id : (fallback.empty() ? catalog::random_hex_id() : fallback).substr(0, digits);
    }

    void write_span(const pxl::ExportSpan& span, const std::string& fallback_id) {
        json_.begin_object().field("traceId", hex_id_or(span.trace_id, TRACE_ID_DIGITS, fallback_id));
        json_.field("spanId", hex_id_or(span.span_id, SPAN_ID_DIGITS, fallback_id));
        if (const std::string parent = hex_id(span.parent_span_id, SPAN_ID_DIGITS); !parent.empty())
            json_.field("parentSpanId", parent);
        json_.field("name", at(span.name).string_at(row_)).field("kind", span.kind);
        write_number("startTimeUnixNano", span.start_time);
        write_number("endTimeUnixNano", span.end_time);
        write_attributes(span.attributes);
        constexpr int64_t STATUS_CODE_ERROR = 2;
        if (span.failed && std::get<int64_t>(at(*span.failed).cell_at(row_)) != 0)
            json_.key("status").begin_object().field("code", STATUS_CODE_ERROR).end_object();
        json_.end_object();
    }

    const table::Batch& batch_;  // outlives this
    const size_t row_;
    JsonWriter json_;
};

/// Empty unless the text is a JSON array with strings.
std::vector<std::string> listed_services(std::string_view text) {
    std::vector<std::string> services;
    if (!text.starts_with('[')) return services;
    const Result<JsonView> list = JsonView::parse(text);
    for (size_t i = 0; list.ok() && i < list->size(); ++i)
        if (std::optional<std::string> service = list->at(i).as_string()) services.push_back(*std::move(service));
    return services;
}

}  // namespace

Status encode_otlp_row(const pxl::ExportSpec& spec,
                       OtlpSignal signal,
                       const table::Batch& batch,
                       size_t row,
                       const std::function<Status(std::string_view request)>& consume) {
    ServiceLists lists(spec.resource.size());
    size_t combinations = 1;
    for (size_t i = 0; i < lists.size(); ++i) {
        if (!spec.resource[i].may_be_list) continue;
        lists[i] = listed_services(batch.columns[spec.resource[i].column]->string_at(row));
        combinations *= std::max<size_t>(lists[i].size(), 1);
        if (combinations > RESOURCES_PER_ROW_MAX)
            return make_error(Code::exhausted, "the service lists of a row expand to more than {} resources",
                              RESOURCES_PER_ROW_MAX);
    }
    const bool is_metrics = signal == OtlpSignal::metrics;
    const codec::JsonMessage& schema = is_metrics ? codec::export_metrics_request() : codec::export_trace_request();
    OtlpRowWriter writer(batch, row);
    const std::string scope = writer.scope(spec, signal);
    for (size_t combination = 0; combination < combinations; ++combination) {
        const std::string json =
            fmt::format(R"({{"resource{0}":[{{"resource":{1},"scope{0}":[{2}]}}]}})", is_metrics ? "Metrics" : "Spans",
                        writer.resource(spec, lists, combination), scope);
        std::string request;
        TRY(codec::json_to_protobuf(json, schema, request));
        TRY(consume(request));
    }
    return {};
}

}  // namespace belfry::pixie
