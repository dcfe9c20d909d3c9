#include "query/pxl/otel_module.h"

#include "base/ascii.h"
#include "query/pxl/data_frame.h"
#include "query/pxl/script_limits.h"
#include "query/pxl/term.h"

#include <algorithm>

namespace belfry::pxl {
namespace {

using table::Semantic;
using table::Type;
using OtelArguments = std::span<const ScriptValue>;

/// In the order of their numbers in OTLP.
constexpr std::string_view SPAN_KIND_NAMES[] = {"SPAN_KIND_UNSPECIFIED", "SPAN_KIND_INTERNAL", "SPAN_KIND_SERVER",
                                                "SPAN_KIND_CLIENT",      "SPAN_KIND_PRODUCER", "SPAN_KIND_CONSUMER"};
constexpr int64_t DEFAULT_SPAN_KIND = 2;
constexpr int64_t DEFAULT_EXPORT_TIMEOUT_S = 5;
constexpr int64_t EXPORT_TIMEOUT_S_MAX = 86'400;
/// The HTTP client sets these.
constexpr std::string_view RESERVED_HEADERS[] = {"host",         "connection",       "content-length",
                                                 "content-type", "content-encoding", "transfer-encoding"};

Status check_export(const Environment& environment) {
    if (!environment.may_export) return make_error(Code::invalid, "px.export needs the permission pxl-export");
    if (environment.exports_disabled)
        return make_error(Code::invalid,
                          "px.export is disabled for this request; run the script explicitly, for example with "
                          "'belfry px run'");
    return {};
}

/// The arguments are checked by `px.export`, which has the DataFrame.
template <OtelObject::Kind KIND>
Result<ScriptValue> make_otel_object(Compilation& compilation, const CallArguments& arguments) {
    return ScriptValue(OtelObject{KIND, &compilation.lists.emplace_back(ScriptList{.items = arguments.positional})});
}

std::optional<OtelArguments> otel_arguments(const ScriptValue& value, OtelObject::Kind kind) {
    const auto* object = std::get_if<OtelObject>(&value);
    if (object == nullptr || object->kind != kind) return std::nullopt;
    return OtelArguments(object->arguments->items);
}

/// Keys and values in turn. None is an empty dictionary.
Result<OtelArguments> dictionary_items(const ScriptValue& value, std::string_view what) {
    if (is_none(value)) return OtelArguments();
    const auto* list = std::get_if<const ScriptList*>(&value);
    if (list == nullptr || !(*list)->is_dict) return wrong_value(what, "a dictionary", value);
    return OtelArguments((*list)->items);
}

Result<std::string> string_or_default(const ScriptValue& value, std::string_view what, std::string_view fallback) {
    if (is_none(value)) return std::string(fallback);
    return std::string(TRY(as_string(value, what)));
}

bool is_ascii_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

bool is_alphanumeric_or(std::string_view text, std::string_view punctuation) {
    return !text.empty() && std::all_of(text.begin(), text.end(), [&](char c) {
        return is_ascii_letter(c) || (c >= '0' && c <= '9') || punctuation.find(c) != std::string_view::npos;
    });
}

std::string_view unit_of(Semantic semantic) {
    switch (semantic) {
        case Semantic::duration_ns:
        case Semantic::duration_ns_quantiles: return "ns";
        case Semantic::bytes: return "By";
        case Semantic::throughput_per_ns: return "/ns";
        case Semantic::throughput_bytes_per_ns: return "By/ns";
        default: return "";
    }
}

Status check_endpoint_header(std::string_view name, std::string_view value) {
    if (!is_alphanumeric_or(name, "-_.")) return make_error(Code::invalid, "'{:.60}' is not a valid header name", name);
    if (std::ranges::count(RESERVED_HEADERS, std::string_view(lower(name))) > 0)
        return make_error(Code::invalid, "the header '{}' cannot be set", name);
    if (std::ranges::any_of(value, [](unsigned char c) { return c < ' '; }))
        return make_error(Code::invalid, "the header '{:.60}' contains a control character", name);
    return {};
}

Result<ExportEndpoint> read_endpoint(const ScriptValue& value) {
    const std::optional<OtelArguments> found = otel_arguments(value, OtelObject::Kind::endpoint);
    if (!found) return wrong_value("'endpoint'", "a px.otel.Endpoint", value);
    const OtelArguments arguments = *found;
    ExportEndpoint endpoint;
    endpoint.url = TRY(as_string(arguments[0], "'url'"));
    if (!is_alphanumeric_or(endpoint.url, "-._~:/[]%"))
        return make_error(Code::invalid, "'url' must have the form [SCHEME://]HOST[:PORT][/PATH]");
    const OtelArguments headers = TRY(dictionary_items(arguments[1], "'headers'"));
    for (size_t i = 0; i < headers.size(); i += 2) {
        const std::string_view name = TRY(as_string(headers[i], "a header name"));
        const std::string_view text = TRY(as_string(headers[i + 1], "a header value"));
        TRY(check_endpoint_header(name, text));
        endpoint.headers.emplace_back(name, text);
    }
    const bool insecure = !is_none(arguments[2]) && TRY(as_integer(arguments[2], "'insecure'")) != 0;
    if (endpoint.url.find("://") == std::string::npos) endpoint.url.insert(0, insecure ? "http://" : "https://");
    const int64_t timeout_s =
        is_none(arguments[3]) ? DEFAULT_EXPORT_TIMEOUT_S : TRY(as_integer(arguments[3], "'timeout'"));
    if (timeout_s < 0 || timeout_s > EXPORT_TIMEOUT_S_MAX)
        return make_error(Code::invalid, "'timeout' must be from 0 to {} seconds", EXPORT_TIMEOUT_S_MAX);
    endpoint.timeout_ms = timeout_s * 1000;
    return endpoint;
}

/// Turns a `px.otel.Data` into an `ExportSpec` and the columns that it refers to.
class ExportBuilder {
  public:
    ExportBuilder(Compilation& compilation, DataFrame frame) : compilation_(compilation), frame_(std::move(frame)) {}

    Status build(OtelArguments data) {
        auto spec = std::make_shared<ExportSpec>();
        spec->resource = TRY(attributes(data[0], "'resource'"));
        if (std::ranges::count(spec->resource, "service.name", &ExportAttribute::key) == 0)
            return make_error(Code::invalid, "'resource' must have the attribute 'service.name'");
        if (items_of(data[1]).empty()) return make_error(Code::invalid, "'data' must not be empty");
        for (const ScriptValue& item : items_of(data[1]))
            TRY(add_item(item, *spec));
        if (!is_none(data[2])) spec->endpoint = TRY(read_endpoint(data[2]));
        const DataFrame exported = TRY(compute_columns(compilation_, frame_, columns_));
        TRY(add_output(compilation_, exported, "_export"));
        compilation_.plan.outputs.back().export_spec = std::move(spec);
        return {};
    }

  private:
    Status add_item(const ScriptValue& item, ExportSpec& spec) {
        if (const auto gauge = otel_arguments(item, OtelObject::Kind::gauge)) return add_gauge(*gauge, spec);
        if (const auto summary = otel_arguments(item, OtelObject::Kind::summary)) return add_summary(*summary, spec);
        if (const auto span = otel_arguments(item, OtelObject::Kind::span)) return add_span(*span, spec);
        return wrong_value("an item of 'data'", "a Gauge, a Summary or a Span", item);
    }

    Status add_gauge(OtelArguments arguments, ExportSpec& spec) {
        const Term value = TRY(as_term(arguments[1], "'value'"));
        const Type type = value.expression->type == Type::int64 ? Type::int64 : Type::float64;
        ExportMetric gauge = TRY(metric(arguments, value));
        gauge.value = TRY(column(value, "'value'", type));
        spec.metrics.push_back(std::move(gauge));
        return {};
    }

    Status add_summary(OtelArguments arguments, ExportSpec& spec) {
        const OtelArguments quantiles = TRY(dictionary_items(arguments[3], "'quantile_values'"));
        if (quantiles.empty()) return make_error(Code::invalid, "'quantile_values' must not be empty");
        const Term first = TRY(as_term(quantiles[1], "a quantile's value"));
        ExportMetric summary = TRY(metric(arguments, first));
        summary.count = TRY(column(arguments[1], "'count'", Type::int64));
        summary.value = TRY(column(arguments[2], "'sum'", Type::float64));
        for (size_t i = 0; i < quantiles.size(); i += 2) {
            const table::Column* key = constant_of(quantiles[i]);
            if (key == nullptr || key->type != Type::float64 || !(key->floats[0] >= 0 && key->floats[0] <= 1))
                return make_error(Code::invalid, "the keys of 'quantile_values' must be floats from 0.0 to 1.0");
            const size_t index = TRY(column(quantiles[i + 1], "a quantile's value", Type::float64));
            summary.quantiles.emplace_back(key->floats[0], index);
        }
        std::ranges::sort(summary.quantiles);  // as OTLP requires
        spec.metrics.push_back(std::move(summary));
        return {};
    }

    /// The arguments of both kinds begin with the name, and end with the description, attributes and unit.
    Result<ExportMetric> metric(OtelArguments arguments, const Term& measured) {
        ExportMetric out;
        out.name = TRY(as_string(arguments[0], "the metric name"));
        if (!is_alphanumeric_or(out.name, "_.-") || !is_ascii_letter(out.name[0]))
            return make_error(Code::invalid, "the metric name '{:.60}' must match [A-Za-z][A-Za-z0-9_.-]*", out.name);
        const OtelArguments last = arguments.last(3);
        out.description = TRY(string_or_default(last[0], "'description'", ""));
        out.attributes = TRY(attributes(last[1], "'attributes'"));
        out.unit = TRY(string_or_default(last[2], "'unit'", unit_of(measured.expression->semantic)));
        if (!table::find_field(frame_.node->relation, "time_"))
            return make_error(Code::invalid, "a DataFrame that is exported as metrics must have the column 'time_'");
        const Term time = TRY(frame_column(compilation_, frame_, "time_"));
        out.time = TRY(column(time, "'time_'", Type::time64ns));
        return out;
    }

    Status add_span(OtelArguments arguments, ExportSpec& spec) {
        ExportSpan span;
        span.name = TRY(column(arguments[0], "the span name", Type::string));
        span.start_time = TRY(column(arguments[1], "'start_time'", Type::time64ns));
        span.end_time = TRY(column(arguments[2], "'end_time'", Type::time64ns));
        if (!is_none(arguments[3])) span.trace_id = TRY(column(arguments[3], "'trace_id'", Type::string));
        if (!is_none(arguments[4])) span.span_id = TRY(column(arguments[4], "'span_id'", Type::string));
        if (!is_none(arguments[5])) span.parent_span_id = TRY(column(arguments[5], "'parent_span_id'", Type::string));
        span.attributes = TRY(attributes(arguments[6], "'attributes'"));
        span.kind = is_none(arguments[7]) ? DEFAULT_SPAN_KIND : TRY(as_integer(arguments[7], "'kind'"));
        if (span.kind < 0 || span.kind >= std::ssize(SPAN_KIND_NAMES))
            return make_error(Code::invalid, "'kind' must be a span kind such as px.otel.trace.SPAN_KIND_CLIENT");
        if (!is_none(arguments[8])) span.failed = TRY(column(arguments[8], "'failed'", Type::boolean));
        spec.spans.push_back(std::move(span));
        return {};
    }

    Result<std::vector<ExportAttribute>> attributes(const ScriptValue& value, std::string_view what) {
        const OtelArguments items = TRY(dictionary_items(value, what));
        std::vector<ExportAttribute> out;
        for (size_t i = 0; i < items.size(); i += 2) {
            const std::string_view key = TRY(as_string(items[i], "an attribute key"));
            if (key.empty() || key.size() > SCRIPT_NAME_BYTES_MAX)
                return make_error(Code::invalid, "an attribute key must have 1 to {} bytes", SCRIPT_NAME_BYTES_MAX);
            const std::string label = fmt::format("the attribute '{}'", key);
            const Term term = TRY(as_term(items[i + 1], label));
            const Type type = term.expression->type;
            if (type == Type::uint128) return wrong_value(label, "a string, a number or a boolean", term);
            const size_t index = TRY(column(term, label, type));
            const bool is_service = type == Type::string && term.expression->semantic == Semantic::service_name;
            out.push_back({std::string(key), index, is_service});
        }
        return out;
    }

    Result<size_t> column(const ScriptValue& value, std::string_view what, Type type) {
        Term term = TRY(as_term(value, what));
        if (term.expression->type != type) {
            if (!conversion_cost(term.expression->type, type))
                return wrong_value(what, fmt::format("of type {}", name_of(type)), value);
            term = TRY(convert_term(compilation_, term, type));
        }
        if (columns_.size() == FRAME_COLUMNS_MAX)
            return make_error(Code::invalid, "an export has more than the limit of {} values", FRAME_COLUMNS_MAX);
        columns_.push_back(std::move(term));
        return columns_.size() - 1;
    }

    Compilation& compilation_;  // outlives this
    const DataFrame frame_;
    std::vector<Term> columns_;
};

}  // namespace

ScriptScope* make_otel_module(Compilation& compilation) {
    using enum OtelObject::Kind;
    static const std::vector<Builtin> builtins = {
        {"Data", {"resource", "data", "endpoint"}, 2, make_otel_object<data>},
        {"Endpoint", {"url", "headers", "insecure", "timeout"}, 1, make_otel_object<endpoint>},
        {"Gauge", {"name", "value", "description", "attributes", "unit"}, 2, make_otel_object<gauge>},
        {"Summary",
         {"name", "count", "sum", "quantile_values", "description", "attributes", "unit"},
         4,
         make_otel_object<summary>},
        {"Span",
         {"name", "start_time", "end_time", "trace_id", "span_id", "parent_span_id", "attributes", "kind", "failed"},
         3,
         make_otel_object<span>},
    };
    ScriptScope& otel = compilation.scopes.emplace_back(ScriptScope{.name = "px.otel", .check_access = check_export});
    ScriptScope& metric = compilation.scopes.emplace_back(ScriptScope{.name = "px.otel.metric"});
    ScriptScope& trace = compilation.scopes.emplace_back(ScriptScope{.name = "px.otel.trace"});
    ScriptScope* const owners[] = {&otel, &otel, &metric, &metric, &trace};
    for (size_t i = 0; i < std::size(owners); ++i)
        owners[i]->variables[builtins[i].name] = &builtins[i];
    for (int64_t kind = 0; kind < std::ssize(SPAN_KIND_NAMES); ++kind)
        trace.variables[SPAN_KIND_NAMES[kind]] = constant_term(Type::int64, kind);
    otel.variables["metric"] = &metric;
    otel.variables["trace"] = &trace;
    return &otel;
}

Result<ScriptValue> export_frame(Compilation& compilation, const CallArguments& arguments) {
    TRY(check_export(compilation.environment));
    DataFrame frame = TRY(as_frame(arguments.positional[0], "the table to export"));
    const std::optional<OtelArguments> data = otel_arguments(arguments.positional[1], OtelObject::Kind::data);
    if (!data) return wrong_value("'export_spec'", "a px.otel.Data", arguments.positional[1]);
    TRY(ExportBuilder(compilation, std::move(frame)).build(*data));
    return ScriptValue();
}

}  // namespace belfry::pxl
