#include "insight/wording.h"

#include "base/number.h"

#include <cmath>

namespace belfry::insight {

std::string format_amount(double value) {
    const double size = std::abs(value);
    if (size < 0.0005) return "0";
    const double scale = size >= 10 ? 1 : size >= 1 ? 10 : size >= 0.01 ? 100 : 1000;
    return format_double(std::round(value * scale) / scale);
}

std::string format_seconds(double seconds) {
    return std::abs(seconds) < 0.9995 ? format_amount(seconds * 1000) + " ms" : format_amount(seconds) + " s";
}

std::string format_percent(double share) {
    return format_amount(share * 100) + " %";
}

}  // namespace belfry::insight
