#pragma once

#include "base/number.h"
#include "model/span.h"

#include <cmath>
#include <string_view>

namespace belfry::model {

/// The decimal number in a string attribute, such as Zipkin's tag "503"; of kind `none` for any other string.
[[nodiscard]] inline AttributeValue number_in(std::string_view text) {
    if (text.find_first_not_of("0123456789+-.eE") != std::string_view::npos) return {};
    if (const auto integer = parse_int(text)) return {.kind = ValueKind::integer, .integer = *integer};
    const auto real = parse_double(text);
    return real && std::isfinite(*real) ? AttributeValue{.kind = ValueKind::real, .real = *real} : AttributeValue{};
}

}  // namespace belfry::model
