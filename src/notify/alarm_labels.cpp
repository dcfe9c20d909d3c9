#include "notify/alarm_labels.h"

#include "model/entity.h"
#include "model/external_labels.h"
#include "notify/notice.h"

namespace belfry::notify {
namespace {

using Op = model::Matcher::Op;

// Lower case, as labels have it.
constexpr std::array<std::string_view, 4> SEVERITIES = {"low", "medium", "high", "critical"};

std::string_view severity_word(const model::Alarm& alarm) {
    return SEVERITIES[static_cast<size_t>(alarm.severity)];
}

bool has_monascas_severity(const model::Alarm& alarm) {
    return alarm.source == model::AlarmSource::threshold || alarm.source == model::AlarmSource::query;
}

void add_missing(model::Dimensions& labels, std::string_view name, std::string_view value) {
    const auto at = std::lower_bound(labels.begin(), labels.end(), name,
                                     [](const auto& pair, std::string_view wanted) { return pair.first < wanted; });
    if (at == labels.end() || at->first != name) labels.emplace(at, std::string(name), std::string(value));
}

/// Empty if the annotation is no external label.
std::string_view external_label_name(std::string_view annotation) {
    constexpr std::string_view prefix = model::EXTERNAL_LABEL_PREFIX;
    return annotation.starts_with(prefix) ? annotation.substr(prefix.size()) : std::string_view();
}

}  // namespace

model::Dimensions labels_of(const model::Alarm& alarm) {
    model::Dimensions out = alarm.labels;
    if (!std::is_sorted(out.begin(), out.end())) std::sort(out.begin(), out.end());
    add_missing(out, "alertname", alarm.name);
    if (has_monascas_severity(alarm)) add_missing(out, "severity", severity_word(alarm));
    return out;
}

std::string host_of(const model::Alarm& alarm) {
    using Field = model::EntityField;
    const model::EntityIdentity identity = model::identify_pairs(alarm.labels);
    const model::Label& host = identity.source(Field::host);
    const std::string_view instance = identity.get(Field::instance);
    if (!host.value.empty() && (host.name != "node" || instance.empty())) return std::string(host.value);
    if (!instance.empty()) return std::string(instance);
    for (const model::AlarmMetric& metric : alarm.metrics)
        if (const auto name = model::identify_pairs(metric.dimensions).get(Field::host); !name.empty())
            return std::string(name);
    return "";
}

// FNV-1a over names and values, each closed by the byte 255, which no UTF-8 has (model/signature.go of
// prometheus/common).
std::string fingerprint_of(const model::Alarm& alarm) {
    uint64_t hash = 14695981039346656037U;
    const auto add = [&](uint8_t byte) { hash = (hash ^ byte) * 1099511628211U; };
    for (const auto& [name, value] : labels_of(alarm))
        for (const std::string* text : {&name, &value}) {
            for (const char c : *text)
                add(static_cast<uint8_t>(c));
            add(255);
        }
    return fmt::format("{:016x}", hash);
}

std::string_view AlarmNames::name_of_ours(std::string_view name) const {
    if (name == "alarm_id") return alarm_->id;
    if (name == "alarm_severity") return severity_word(*alarm_);
    if (name == "alarm_state" || name == "state") return model::to_string(alarm_->state);
    if (name == "alarm_tenant" || name == "tenant") return alarm_->tenant;
    if (name == "alarmname") return alarm_->name;
    return {};
}

std::string_view AlarmNames::value(std::string_view name) const {
    for (const auto& [key, own] : labels_)
        if (key == name) return own;
    if (alarm_->source == model::AlarmSource::query && !name.empty())
        for (const auto& [key, external] : alarm_->annotations)
            if (external_label_name(key) == name) return external;
    return name_of_ours(name);
}

bool AlarmNames::matches(const model::Matcher& matcher) const {
    // A test for the presence of a label, such as tenant=~".+", means the label of a Prometheus alert and not Belfry's name.
    const bool tests_presence = matcher.value().empty() || matcher.value() == ".+";
    if (tests_presence && !has_monascas_severity(*alarm_) && (matcher.name() == "tenant" || matcher.name() == "state"))
        return matcher.matches(value_of(labels_, matcher.name()));
    const std::string_view seen = value(matcher.name());
    const bool positive = matcher.op() == Op::equal || matcher.op() == Op::regex;
    // A mute names the alarm, whatever else its labels call so.
    if (matcher.name() == "alarm_id" && positive && matcher.matches(alarm_->id)) return true;
    return matcher.matches(seen);
}

bool AlarmNames::matched_before(const model::Matcher& matcher) const {
    if (matcher.name() == "severity") return matcher.matches(severity_word(*alarm_));
    const std::string_view replaced = name_of_ours(matcher.name());
    return replaced.empty() ? matches(matcher) : matcher.matches(replaced);
}

bool AlarmNames::match(const model::Matchers& matchers, bool older) const {
    if (std::all_of(matchers.begin(), matchers.end(), [this](const auto& m) { return matches(m); })) return true;
    return older && std::all_of(matchers.begin(), matchers.end(), [this](const auto& m) { return matched_before(m); });
}

model::Dimensions forwarded_labels(const model::Alarm& alarm) {
    model::Dimensions out = labels_of(alarm);
    if (alarm.source == model::AlarmSource::outside) return out;
    for (const auto& [key, value] : alarm.annotations)
        if (const std::string_view name = external_label_name(key); !name.empty()) add_missing(out, name, value);
    add_missing(out, "alarm_id", alarm.id);
    add_missing(out, "alarmname", alarm.name);
    add_missing(out, "tenant", alarm.tenant);
    return out;
}

model::Dimensions names_of(const model::Alarm& alarm) {
    const AlarmNames names(alarm);
    model::Dimensions out;
    for (const char* name :
         {"alarm_id", "alarm_severity", "alarm_state", "alarm_tenant", "alarmname", "state", "tenant"}) {
        // Texts for alerts of other programs ask whether there is such a label.
        const bool common = std::string_view(name) == "state" || std::string_view(name) == "tenant";
        if (!common || alarm.source != model::AlarmSource::outside) out.emplace_back(name, names.value(name));
    }
    return out;
}

}  // namespace belfry::notify
