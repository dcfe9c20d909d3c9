#include "ingest/metric/label_check.h"

#include "base/bytes.h"
#include "base/utf8.h"
#include "model/bound_label.h"

namespace belfry::ingest {

namespace {

/// For messages: what the sender wrote, cut, with bytes that are no text replaced.
std::string shown(std::string_view text) {
    constexpr size_t SHOWN_BYTES = 80;
    std::string out(text.substr(0, std::min(SHOWN_BYTES, text.size())));
    out.resize(utf8_prefix(out));
    return out.size() < text.size() ? out + "..." : out;
}

}  // namespace

std::optional<LabelRefusal> canonical_labels(std::vector<model::Label>& labels,
                                             std::string_view tenant,
                                             const MetricConfig& limits,
                                             std::string& canonical) {
    const auto refuse = [](Refusal reason, std::string message) { return LabelRefusal{reason, std::move(message)}; };
    if (labels.size() > limits.labels_per_series_max)
        return refuse(Refusal::too_large, fmt::format("{} labels, limit {} (metric.labels_per_series_max)",
                                                      labels.size(), limits.labels_per_series_max));
    std::sort(labels.begin(), labels.end());
    canonical.clear();
    if (tenant != model::DEFAULT_TENANT) {
        put_sized(canonical, model::TENANT_LABEL);
        put_sized(canonical, tenant);
    }
    const size_t before = canonical.size();
    const auto named = std::lower_bound(labels.begin(), labels.end(), model::METRIC_NAME,
                                        [](const model::Label& l, std::string_view name) { return l.name < name; });
    const std::string_view metric_name =
        named != labels.end() && named->name == model::METRIC_NAME ? named->value : std::string_view();
    for (size_t i = 0; i < labels.size(); ++i) {
        const auto& [name, value] = labels[i];
        if (name.empty()) return refuse(Refusal::invalid_labels, "empty label name");
        if (i > 0 && labels[i - 1].name == name)
            return refuse(Refusal::duplicate_label, fmt::format("duplicate label \"{}\"", shown(name)));
        if (name.size() > limits.label_name_bytes_max)
            return refuse(Refusal::too_large,
                          fmt::format("label name \"{}\" has {} bytes, limit {} (metric.label_name_bytes_max)",
                                      shown(name), name.size(), limits.label_name_bytes_max));
        if (value.size() > limits.label_value_bytes_max)
            return refuse(Refusal::too_large,
                          fmt::format("value of label \"{}\" has {} bytes, limit {} (metric.label_value_bytes_max)",
                                      shown(name), value.size(), limits.label_value_bytes_max));
        if (!is_utf8(name))
            return refuse(Refusal::invalid_labels, fmt::format("label name \"{}\" is not UTF-8", shown(name)));
        if (!is_utf8(value))
            return refuse(Refusal::invalid_labels, fmt::format("value of label \"{}\" is not UTF-8", shown(name)));
        if (value.empty()) continue;
        put_sized(canonical, name);
        const std::optional<std::string> bound = model::canonical_bound(metric_name, name, value);
        put_sized(canonical, bound ? std::string_view(*bound) : value);
    }
    if (canonical.size() == before) return refuse(Refusal::invalid_labels, "series has no labels");
    return std::nullopt;
}

}  // namespace belfry::ingest
