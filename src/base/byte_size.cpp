#include "base/byte_size.h"

namespace belfry {

std::string format_size(double bytes) {
    static constexpr const char* UNITS[] = {"B", "KiB", "MiB", "GiB", "TiB"};
    size_t unit = 0;
    while (bytes >= 1024 && unit + 1 < std::size(UNITS)) {
        bytes /= 1024;
        ++unit;
    }
    return bytes < 10 && unit > 0 ? fmt::format("{:.1f} {}", bytes, UNITS[unit])
                                  : fmt::format("{:.0f} {}", bytes, UNITS[unit]);
}

}  // namespace belfry
