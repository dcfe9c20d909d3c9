#include "ingest/metric/exemplar_secrets.h"

#include "base/ascii.h"
#include "base/json.h"
#include "ingest/logs/scrub.h"
#include "ingest/metric/sample_check.h"

#include <algorithm>

namespace belfry::ingest {
namespace {

/// `trace_id`, `traceID`, `span-id`. An ID that has only digits can pass for a card number.
bool is_trace_context(const model::Label& label) {
    constexpr size_t ID_DIGITS_MAX = 32;
    std::string name = lower(label.name);
    std::erase_if(name, [](char c) { return c == '_' || c == '-' || c == '.'; });
    return (name == "traceid" || name == "spanid") && label.value.size() <= ID_DIGITS_MAX &&
           label.value.find_first_not_of("0123456789abcdefABCDEF") == std::string_view::npos;
}

/// The stream labels by which `span.secrets_kept` and the redaction counters identify the service of a series.
model::Labels service_of_series(const WireBatch& batch, uint32_t row) {
    std::vector<model::Label> decoded;
    std::vector<std::string> arena;
    if (!batch.decoder->decode(batch.series[row].wire, decoded, arena).ok()) return {};
    const model::Labels series = model::Labels::from(std::move(decoded));
    const std::string_view job = series.get("job");  // OTLP: [service.namespace/]service.name
    const std::string_view service = series.get(SERVICE_LABEL);
    return {{SERVICE_LABEL, service.empty() ? job.substr(job.rfind('/') + 1) : service}};
}

/// Monasca's API returns `value_meta` verbatim, but a redacted number is no longer valid JSON.
std::string as_json_object(std::string_view text) {
    if (JsonView::parse(text).ok()) return std::string(text);
    JsonWriter json;
    json.begin_object().field("redacted", text).end_object();
    return json.take();
}

std::optional<model::Labels> redacted_labels(const WireBatch& batch, size_t place, const LineSecrets& secrets) {
    const model::Exemplar& exemplar = batch.exemplars[place];
    model::LogLines fields;
    std::vector<model::Label> ids;
    std::vector<RenamedField> attributes;  // OTLP's dots have become underscores, and some rules depend on them
    for (const model::Label& label : exemplar.labels.view()) {
        if (is_trace_context(label)) {
            ids.push_back(label);
            continue;
        }
        fields.metadata.push_back(label);
        std::string& dotted = fields.texts.emplace_back(label.name);
        std::replace(dotted.begin(), dotted.end(), '_', '.');
        attributes.push_back({.original = dotted, .stored = label.name});
    }
    if (fields.metadata.empty()) return std::nullopt;
    const model::Labels service = service_of_series(batch, batch.exemplar_rows[place]);
    fields.streams.push_back({.labels = service.bytes(), .line_count = 1});
    fields.lines.emplace_back().metadata_count = static_cast<uint32_t>(fields.metadata.size());
    if (secrets.apply(fields, attributes) == 0) return std::nullopt;

    std::vector<model::Label> labels = std::move(ids);
    const size_t id_count = labels.size();
    for (model::Label label : fields.metadata) {
        if (label.name == model::VALUE_META) label.value = fields.texts.emplace_back(as_json_object(label.value));
        labels.push_back(label);
    }
    // A replacement can be longer than its secret. That must not get the exemplar rejected, and its IDs with it.
    const bool was_valid = check_exemplar(exemplar).empty();
    model::Exemplar out{.labels = model::Labels::from(labels)};
    while (was_valid && labels.size() > id_count && !check_exemplar(out).empty()) {
        labels.pop_back();
        out.labels = model::Labels::from(labels);
    }
    return std::move(out.labels);
}

}  // namespace

std::optional<WireBatch> redact_exemplars(const WireBatch& batch, const LineSecrets& secrets) {
    std::optional<WireBatch> out;
    for (size_t place = 0; place < batch.exemplars.size(); ++place) {
        std::optional<model::Labels> labels = redacted_labels(batch, place, secrets);
        if (!labels) continue;
        if (!out) out = batch;
        out->exemplars[place].labels = *std::move(labels);
    }
    return out;
}

}  // namespace belfry::ingest
