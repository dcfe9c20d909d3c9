#include "ingest/machine/readings.h"

#include "base/utf8.h"

namespace belfry::ingest::machine {

void Readings::add(std::string_view name, std::string_view help, std::optional<double> value, LabelList labels) {
    if (!value) return;
    // Firmware strings need not be UTF-8.
    for (model::Label& label : labels)
        label.value = label.value.substr(0, utf8_prefix(label.value.substr(0, LABEL_BYTES_MAX)));
    labels.push_back({model::METRIC_NAME, name});
    insert(model::Labels::from(std::move(labels)).bytes(), *value);
    if (families.contains(name)) return;
    model::MetricMetadata& family = families[std::string(name)];
    family.name = name;
    family.type = name.ends_with("_total") ? model::MetricType::counter : model::MetricType::gauge;
    family.help = help;
}

bool Readings::insert(const std::string& series, double value) {
    if (values.size() < SERIES_MAX) return values.emplace(series, value).second;
    fail(fmt::format("more than {} series; the rest is dropped", SERIES_MAX));
    return true;
}

void Readings::merge(const Readings& other) {
    for (const auto& [series, value] : other.values)
        insert(series, value);
    families.insert(other.families.begin(), other.families.end());
    fail(other.error);
}

void Readings::fail(std::string_view message) {
    constexpr std::string_view MORE = " (and further errors)";
    if (error.empty())
        error = message;
    else if (!message.empty() && message != error && !error.ends_with(MORE))
        error += MORE;
}

LabelList with_label(LabelList labels, std::string_view name, std::string_view value) {
    labels.push_back({name, value});
    return labels;
}

}  // namespace belfry::ingest::machine
