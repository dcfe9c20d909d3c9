#include "alarm/anomaly/monitor.h"

#include "catalog/document_json.h"

#include <cmath>

namespace belfry::alarm {
namespace {

constexpr int64_t STEP_MS_MIN = 1'000;
constexpr size_t NAME_BYTES_MAX = 200;
constexpr int64_t DEFAULT_TRAINING_MS = Seasons::KEPT_HOURS * 3'600'000;
constexpr int64_t CONFIGURED_TRAINING_MS = 7 * 86'400'000LL;
constexpr int64_t CONFIGURED_TRAINING_STEPS = 10'000;
constexpr std::array<std::string_view, 3> SENSITIVITIES = {"low", "medium", "high"};

Result<int64_t> whole(const JsonView& json, std::string_view name, int64_t fallback, int64_t least, int64_t most) {
    if (!json.has(name) || json.get(name).is_null()) return fallback;
    const std::optional<int64_t> value = json.get(name).as_int();
    if (!value || *value < least || *value > most)
        return make_error(Code::invalid, "{} must be a number from {} to {}", name, least, most);
    return *value;
}

Result<std::optional<Monitor::Forecast>> read_forecast(const JsonView& json) {
    if (json.is_null()) return std::optional<Monitor::Forecast>();
    const std::optional<double> limit = json.get("limit").as_double();
    if (!json.is_object() || !limit || !std::isfinite(*limit))
        return make_error(Code::invalid, "forecast must be {{\"limit\",\"rising\"?,\"window_ms\"?,\"method\"?}}");
    Monitor::Forecast out;
    out.limit = *limit;
    out.rising = json.bool_or("rising", true);
    out.window_ms = TRY(whole(json, "window_ms", out.window_ms, 60'000, 366 * 86'400'000LL));
    const std::string method = json.string_or("method", "linear");
    if (method != "linear" && method != "holt")
        return make_error(Code::invalid, "forecast.method must be linear or holt");
    out.smoothed = method == "holt";
    return std::optional(out);
}

Status read_monitor_query(const JsonView& json, Monitor& out) {
    const std::string language = json.string_or("language", "promql");
    if (language != "promql" && language != "logql" && language != "traceql")
        return make_error(Code::invalid, "language must be promql, logql or traceql");
    if (language == "logql") out.language = catalog::AlarmLanguage::logql;
    out.query = json.string_or("query", "");
    out.parsed = TRY(read_condition(out.query, out.language).context("query"));
    if (out.parsed.split && !out.parsed.whole)
        return make_error(Code::invalid, "query: remove the comparison; a monitor learns its own thresholds");
    out.parsed.split = false;
    out.unit = json.string_or("unit", "");
    return {};
}

/// Only the default detector adapts its step: the parameters of the others count steps.
Status read_monitor_times(const JsonView& json, Monitor& out) {
    const int64_t step_ms = TRY(whole(json, "step_ms", MONITOR_STEP_MS_DEFAULT, STEP_MS_MIN, 86'400'000));
    const int64_t fallback_ms = std::min(CONFIGURED_TRAINING_MS, CONFIGURED_TRAINING_STEPS * step_ms);
    const int64_t training_ms = TRY(whole(json, "training_ms", fallback_ms, 0, TRAINING_STEPS_MAX * step_ms));
    if (!out.has_default_detector() || !json.get("step_ms").is_null()) out.step_ms = step_ms;
    if (!out.has_default_detector() || !json.get("training_ms").is_null()) out.training_ms = training_ms;
    return {};
}

Status read_sensitivity(const JsonView& json, Monitor& out) {
    if (json.is_null()) return {};
    const auto index = catalog::index_of(SENSITIVITIES, json.as_string().value_or(""));
    if (!index) return make_error(Code::invalid, "sensitivity must be low, medium or high");
    out.sensitivity = static_cast<Sensitivity>(*index);
    if (out.sensitivity == Sensitivity::medium || out.has_default_detector()) return {};
    return make_error(Code::invalid, "sensitivity applies only to the default detector; set parameters.strong instead");
}

Status read_monitor_alarm(const JsonView& json, Monitor& out) {
    const JsonView receivers = json.get("receivers");
    if (!receivers.is_null() && !receivers.is_array()) return make_error(Code::invalid, "receivers must be a list");
    for (std::string& id : catalog::read_texts(receivers))
        if (std::ranges::count(out.receivers, id) == 0) out.receivers.push_back(std::move(id));
    const JsonView wanted = json.get("alarm");
    if (wanted.is_null()) return {};
    out.alarm_severity = model::parse_severity(wanted.string_or("severity", "MEDIUM"));
    if (!wanted.is_object() || !out.alarm_severity || wanted.size() > (wanted.has("severity") ? 1U : 0U))
        return make_error(Code::invalid, "alarm must be an object with only a severity: LOW, MEDIUM, HIGH or CRITICAL");
    return {};
}

/// Omits defaults, because the nodes of an earlier release reject unknown fields.
void write_optional_monitor_fields(JsonWriter& json, const Monitor& m) {
    if (m.step_ms) json.field("step_ms", *m.step_ms);
    if (m.training_ms) json.field("training_ms", *m.training_ms);
    if (m.language != catalog::AlarmLanguage::promql) json.field("language", catalog::to_string(m.language));
    if (m.sensitivity != Sensitivity::medium)
        json.field("sensitivity", SENSITIVITIES[static_cast<size_t>(m.sensitivity)]);
    if (!m.unit.empty()) json.field("unit", m.unit);
    if (m.alarm_severity)
        json.key("alarm").begin_object().field("severity", model::to_string(*m.alarm_severity)).end_object();
    if (!m.receivers.empty()) catalog::write_texts(json, "receivers", m.receivers);
}

}  // namespace

bool Monitor::has_default_detector() const {
    return detector.type == "auto" && detector.numbers.empty() && detector.interval == "welford";
}

int64_t Monitor::training_steps(int64_t used_step_ms) const {
    const int64_t default_ms = std::max(DEFAULT_TRAINING_MS, 2 * RobustDetector::WARMUP_VALUES * used_step_ms);
    return std::min(training_ms.value_or(default_ms) / used_step_ms, TRAINING_STEPS_MAX);
}

const std::vector<resource::Field>& monitor_fields() {
    using resource::Type;
    static const std::vector<resource::Field> FIELDS = {
        {"description", Type::string, "Shown with the monitor."},
        {.name = "query", .help = "A metric query.", .required = true},
        {.name = "language",
         .help = "The query's language.",
         .fallback = R"("promql")",
         .choices = {"promql", "logql", "traceql"}},
        {.name = "sensitivity",
         .help = "Higher values narrow the default detector's range.",
         .fallback = R"("medium")",
         .choices = {SENSITIVITIES.begin(), SENSITIVITIES.end()}},
        {.name = "alarm",
         .type = Type::object,
         .help = "Creates an alarm definition of the same name.",
         .fields = {{.name = "severity",
                     .help = "MEDIUM by default.",
                     .choices = {"LOW", "MEDIUM", "HIGH", "CRITICAL"}}}},
        {.name = "receivers",
         .type = Type::strings,
         .help = "Notified when the alarm fires and resolves.",
         .reference = "receiver",
         .stores_id = true},
        {"unit", Type::string, "For notifications. Inferred by default."},
        {"enabled", Type::boolean, "False pauses it.", "true"},
        {"step_ms", Type::duration, "The evaluation interval. Inferred by default."},
        {"training_ms", Type::duration, "The history that it trains on."},
        {"detector", Type::string, "The model.", R"("auto")"},
        {"parameters", Type::object, "The detector's numeric parameters."},
        {"interval", Type::string, "How the bands are estimated.", R"("welford")"},
        {.name = "tail",
         .help = "The side on which values are anomalous.",
         .fallback = R"("two")",
         .choices = {"two", "right", "left"}},
        {"hours", Type::list, "The active hours of the day in UTC: [from, to]."},
        {"m", Type::integer, "How many of the last n values must be anomalous."},
        {"n", Type::integer, "See m.", "1"},
        {.name = "forecast",
         .type = Type::object,
         .help = "Predicts when the value reaches a limit.",
         .fields = {{.name = "limit", .type = Type::number, .help = "The limit.", .required = true},
                    {"rising", Type::boolean, "Whether it is reached from below."},
                    {"window_ms", Type::duration, "The history that the trend is fitted to."},
                    {.name = "method", .help = "The trend model.", .choices = {"linear", "holt"}}}},
        {"labels", Type::labels, "Added to the series that it writes."},
    };
    return FIELDS;
}

Result<Monitor> read_monitor(const JsonView& json) {
    if (!json.is_object())
        return make_error(Code::invalid, "a monitor must be an object with name, query, step_ms, detector, ...");
    if (const auto key =
            resource::unknown_field(json, monitor_fields(), {"id", "created_ms", "updated_ms", "status", "condition"}))
        return make_error(Code::invalid, "unknown monitor field \"{}\"", *key);
    Monitor out;
    out.name = json.string_or("name", "");
    if (out.name.size() > NAME_BYTES_MAX)
        return make_error(Code::invalid, "name must be at most {} bytes", NAME_BYTES_MAX);
    out.description = json.string_or("description", "");
    TRY(read_monitor_query(json, out));
    out.enabled = json.bool_or("enabled", true);
    out.detector.type = json.string_or("detector", "auto");
    const std::string tail = json.string_or("tail", "two");
    const std::optional<Tail> parsed_tail = parse_tail(tail);
    if (!parsed_tail) return make_error(Code::invalid, "tail must be two, right or left");
    out.detector.tail = *parsed_tail;
    out.detector.interval = json.string_or("interval", "welford");
    const JsonView parameters = json.get("parameters");
    for (const std::string& key : parameters.keys()) {
        if (parameters.get(key).is_null()) continue;
        const std::optional<double> value = parameters.get(key).as_double();
        if (!value) return make_error(Code::invalid, "parameters.{} must be a number", key);
        out.detector.numbers[key] = *value;
    }
    TRY(check_detector(out.detector));
    TRY(read_monitor_times(json, out));
    TRY(read_sensitivity(json.get("sensitivity"), out));
    TRY(read_monitor_alarm(json, out));
    const JsonView hours = json.get("hours");
    if (!hours.is_null()) {
        const auto from = hours.at(0).as_int();
        const auto to = hours.at(1).as_int();
        if (hours.size() != 2 || !from || !to || *from < 0 || *from > 24 || *to < 0 || *to > 24)
            return make_error(Code::invalid, "hours must be [from, to], as hours of the day in UTC");
        out.filter.from_hour = static_cast<int>(*from);
        out.filter.to_hour = static_cast<int>(*to);
    }
    out.filter.n = static_cast<uint32_t>(TRY(whole(json, "n", 1, 1, 1'000)));
    out.filter.m = static_cast<uint32_t>(TRY(whole(json, "m", out.filter.n, 1, out.filter.n)));
    out.forecast = TRY(read_forecast(json.get("forecast")));
    out.labels = catalog::read_pairs(json.get("labels"));
    return out;
}

Result<Monitor> read_monitor(const catalog::Document& document) {
    Monitor out = TRY(read_monitor(TRY(JsonView::parse(document.json))).context("anomaly monitor {}", document.id));
    out.id = document.id;
    out.tenant = document.tenant;
    out.name = document.name;
    out.created_ms = document.created_ms;
    out.updated_ms = document.updated_ms;
    return out;
}

void write_monitor(JsonWriter& json, const Monitor& m) {
    json.field("description", m.description).field("query", m.query).field("enabled", m.enabled);
    write_optional_monitor_fields(json, m);
    json.field("detector", m.detector.type);
    json.key("parameters").begin_object();
    for (const auto& [name, value] : m.detector.numbers)
        json.field(name, value);
    json.end_object().field("interval", m.detector.interval).field("tail", to_string(m.detector.tail)).key("hours");
    if (m.filter.from_hour == m.filter.to_hour)
        json.null();
    else
        json.begin_array().integer(m.filter.from_hour).integer(m.filter.to_hour).end_array();
    json.field("m", m.filter.m).field("n", m.filter.n).key("forecast");
    if (m.forecast) {
        json.begin_object().field("limit", m.forecast->limit).field("rising", m.forecast->rising);
        json.field("window_ms", m.forecast->window_ms)
            .field("method", m.forecast->smoothed ? "holt" : "linear")
            .end_object();
    } else {
        json.null();
    }
    catalog::write_pairs(json, "labels", m.labels);
}

catalog::Document to_document(const Monitor& monitor) {
    JsonWriter json;
    json.begin_object();
    write_monitor(json, monitor);
    json.end_object();
    return {.kind = std::string(catalog::ANOMALY_MONITOR),
            .id = monitor.id,
            .tenant = monitor.tenant,
            .name = monitor.name,
            .json = json.take(),
            .created_ms = monitor.created_ms,
            .updated_ms = monitor.updated_ms,
            .updated_by = {}};
}

}  // namespace belfry::alarm
