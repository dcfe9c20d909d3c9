#include "alarm/rules/indicators.h"

#include "base/ascii.h"
#include "model/entity.h"
#include "query/promql/literal.h"
#include "query/promql/print.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <functional>

namespace belfry::alarm {
namespace {

/// Replaces each `$name` in one pass, so that a `$` in a replacement stays text.
std::string fill_placeholders(std::string_view text, const std::function<std::string(std::string_view)>& value_of) {
    std::string out;
    for (size_t at = text.find('$'); at != std::string_view::npos; at = text.find('$')) {
        const size_t end = std::min(text.find_first_not_of("abcdefghijklmnopqrstuvwxyz_", at + 1), text.size());
        out.append(text.substr(0, at)).append(value_of(text.substr(at + 1, end - at - 1)));
        text.remove_prefix(end);
    }
    return out.append(text);
}

std::string with_matchers(std::string_view query, const std::string& matchers) {
    return fill_placeholders(query, [&](std::string_view) { return matchers; });
}

std::string literal_pattern(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::string_view("\\.+*?()|[]{}^$").find(c) != std::string_view::npos) out += '\\';
        out += c;
    }
    return out;
}

std::string scope_matchers(const catalog::AlarmScope& scope) {
    std::string out = scope.name.empty() ? "service!=\"\"" : "service=" + promql::quote(scope.name);
    if (!scope.name_space.empty()) out += ", service_namespace=" + promql::quote(scope.name_space);
    if (!scope.environment.empty()) out += ", environment=" + promql::quote(scope.environment);
    return out;
}

std::string scope_in_words(const Indicator& indicator, const catalog::AlarmScope& scope) {
    model::EntityRef entity{.name = scope.name, .name_space = scope.name_space, .environment = scope.environment};
    if (scope.name.empty()) {
        entity.name =
            fmt::format("any {}{}{}", indicator.entity_type, scope.name_space.empty() ? "" : " in ", scope.name_space);
        entity.name_space.clear();
    }
    return entity.display_name();
}

std::string quantity_text(double value, std::string_view unit, int digits) {
    const auto rounded = [digits](double number) {
        return number >= std::pow(10, digits - 1) ? fmt::format("{:.0f}", number)
                                                  : fmt::format("{:.{}g}", number, digits);
    };
    if (unit == "ratio") return rounded(value * 100) + " %";
    if (unit == "seconds") return value < 1 ? rounded(value * 1000) + " ms" : rounded(value) + " s";
    return rounded(value) + std::string(unit);
}

std::string compared(std::string_view value, const Indicator& indicator, const catalog::AlarmDefinition& definition) {
    return fmt::format("({}) {} {}", value, indicator.op, definition.threshold.value_or(indicator.threshold));
}

Status check_indicator_fields(const Indicator& indicator, const catalog::AlarmDefinition& definition) {
    const double threshold = definition.threshold.value_or(indicator.threshold);
    if (!std::isfinite(threshold) || threshold < 0) return make_error(Code::invalid, "threshold must not be negative");
    if (indicator.unit == "none" && threshold != indicator.threshold)
        return make_error(Code::invalid, "threshold does not apply to the indicator {}", indicator.key);
    if (indicator.unit == "ratio" && indicator.threshold < 1 && threshold >= 1)
        return make_error(Code::invalid, "threshold must be below 100 %; it is a ratio, so 0.05 means 5 %");
    if (indicator.entity_type == "host" && !(definition.entity.name_space + definition.entity.environment).empty())
        return make_error(Code::invalid, "entity: a host has no namespace or environment");
    if (!definition.match_by.empty()) return make_error(Code::invalid, "match_by cannot be combined with an indicator");
    return {};
}

}  // namespace

const Indicator* find_indicator(std::string_view key) {
    const auto all = indicators();
    const auto found = std::ranges::find(all, key, &Indicator::key);
    return found == all.end() ? nullptr : &*found;
}

Status apply_indicator(catalog::AlarmDefinition& definition) {
    if (definition.indicator.empty()) return {};
    std::string key = lower(definition.indicator);
    std::ranges::replace(key, '-', '_');
    const Indicator* indicator = find_indicator(key);
    if (indicator == nullptr) {
        std::vector<std::string_view> keys;
        for (const Indicator& known : indicators())
            keys.push_back(known.key);
        return make_error(Code::invalid, "indicator must be one of {}, not {}",
                          fmt::format("{}", fmt::join(keys, ", ")), definition.indicator);
    }
    TRY(check_indicator_fields(*indicator, definition));
    std::string value = value_query(*indicator, definition.entity);
    const std::string matchers = scope_matchers(definition.entity);
    if (!indicator->baseline.empty())
        value = fmt::format("({0}) unless ({0}) <= {1}", value, with_matchers(indicator->baseline, matchers));
    for (const std::string& guard : indicator->guards)
        value = fmt::format("({}) and ({})", value, with_matchers(guard, matchers));
    definition.indicator = key;
    definition.threshold = definition.threshold.value_or(indicator->threshold);
    definition.language = catalog::AlarmLanguage::promql;
    definition.expression = compared(value, *indicator, definition);
    return {};
}

std::string value_query(const Indicator& indicator, const catalog::AlarmScope& scope) {
    if (indicator.entity_type != "host") return with_matchers(indicator.value, scope_matchers(scope));
    if (scope.name.empty()) return indicator.value;
    // An exporter that is scraped by address reports the host's name only in node_uname_info.
    return fmt::format("({0}) and on (instance) (node_load1{{instance=~{1}}} or node_uname_info{{nodename=~{1}}})",
                       indicator.value, promql::quote("(?i)" + literal_pattern(scope.name) + "(:[0-9]+)?"));
}

std::string evaluated_expression(const catalog::AlarmDefinition& definition) {
    const Indicator* indicator = find_indicator(definition.indicator);
    if (indicator == nullptr) return definition.expression;
    return compared(value_query(*indicator, definition.entity), *indicator, definition);
}

std::string query_for_services(std::string_view query, std::span<const std::string> names) {
    std::string pattern;
    for (const std::string& name : names)
        pattern.append(pattern.empty() ? "" : "|").append(literal_pattern(name));
    return with_matchers(query, "service=~" + promql::quote(pattern));
}

std::string condition_in_words(const catalog::AlarmDefinition& definition) {
    const Indicator* indicator = find_indicator(definition.indicator);
    if (indicator == nullptr) return "";
    const std::string condition = fill_placeholders(indicator->condition, [&](std::string_view name) {
        return name == "entity"
                   ? scope_in_words(*indicator, definition.entity)
                   : quantity_text(definition.threshold.value_or(indicator->threshold), indicator->unit, 6);
    });
    return condition + (definition.for_ms > 0 ? " for " + promql::print_duration_ms(definition.for_ms) : "") + ".";
}

std::string indicator_summary(const Indicator& indicator, model::LabelsView labels, double value) {
    const auto entity = model::identify(labels).subject();
    const std::string fact = fill_placeholders(indicator.summary, [&](std::string_view name) {
        if (name == "novelty") return std::string(value > 1 ? "returning" : "new");  // see belfry_exception_new
        return name == "value" ? quantity_text(value, indicator.unit, 2) : std::string(labels.get(name));
    });
    return fmt::format("{}: {}.", entity ? entity->display_name() : std::string(labels.get("instance")), fact);
}

}  // namespace belfry::alarm
