#include "ingest/kubernetes/field_path.h"

#include "base/number.h"

#include <algorithm>
#include <cmath>

namespace belfry::ingest::kubernetes {
namespace {

struct QuantitySuffix {
    std::string_view text;
    double factor = 1;
    double divisor = 1;  // 350 * 0.001 is not 0.35
};
constexpr QuantitySuffix QUANTITY_SUFFIXES[] = {{"Ki", 0x1p10}, {"Mi", 0x1p20}, {"Gi", 0x1p30}, {"Ti", 0x1p40},
                                                {"Pi", 0x1p50}, {"Ei", 0x1p60}, {"n", 1, 1e9},  {"u", 1, 1e6},
                                                {"m", 1, 1e3},  {"k", 1e3},     {"M", 1e6},     {"G", 1e9},
                                                {"T", 1e12},    {"P", 1e15},    {"E", 1e18},    {""}};

JsonView element_with(const JsonView& array, std::string_view key, std::string_view value) {
    for (size_t i = 0; i < array.size(); ++i)
        if (JsonView element = array.at(i); FieldReader{element, element}.text(key) == value) return element;
    return {};
}

}  // namespace

std::string_view take_until(std::string_view& rest, char separator) {
    const std::string_view out = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(rest.size(), out.size() + 1));
    return out;
}

JsonView FieldReader::at(std::string_view path) const {
    JsonView out = path.starts_with('/') ? root : element;
    if (path.starts_with('/')) path.remove_prefix(1);
    while (!path.empty()) {
        std::string_view step = take_until(path, '.');
        out = out.get(take_until(step, '['));
        if (step.empty()) continue;
        const std::string_view key = take_until(step, '=');
        const std::string_view value = take_until(step, ']');
        out = element_with(out, key, value == "@" ? element.string_or("name", "") : std::string(value));
    }
    return out;
}

std::string FieldReader::text(std::string_view path) const {
    const JsonView value = at(take_until(path, '|'));
    if (value.is_bool() || value.is_number()) return value.dump();
    return value.as_string().value_or(std::string(path));
}

std::optional<double> parse_quantity(std::string_view text) {
    for (const QuantitySuffix& suffix : QUANTITY_SUFFIXES) {
        if (!text.ends_with(suffix.text)) continue;
        const std::optional<double> number = parse_double(text.substr(0, text.size() - suffix.text.size()));
        if (number && std::isfinite(*number)) return *number * suffix.factor / suffix.divisor;
    }
    return std::nullopt;
}

}  // namespace belfry::ingest::kubernetes
