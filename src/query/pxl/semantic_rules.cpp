#include "query/pxl/semantic_rules.h"

namespace belfry::pxl {

using table::Semantic;

Semantic semantic_of_first(std::span<const Semantic> arguments) {
    return arguments[0];
}

Semantic semantic_of_quantity(std::span<const Semantic> arguments) {
    switch (arguments[0]) {
        case Semantic::bytes:
        case Semantic::percent:
        case Semantic::duration_ns:
        case Semantic::throughput_per_ns:
        case Semantic::throughput_bytes_per_ns: return arguments[0];
        default: return Semantic::none;
    }
}

Semantic semantic_of_sum(std::span<const Semantic> arguments) {
    return arguments[0] == Semantic::duration_ns ? Semantic::none : semantic_of_quantity(arguments);
}

Semantic semantic_of_addition(std::span<const Semantic> arguments) {
    if (arguments[0] != arguments[1] || arguments[0] == Semantic::percent) return Semantic::none;
    return semantic_of_quantity(arguments);
}

Semantic semantic_of_division(std::span<const Semantic> arguments) {
    if (arguments[1] != Semantic::duration_ns) return Semantic::none;
    if (arguments[0] == Semantic::bytes) return Semantic::throughput_bytes_per_ns;
    return arguments[0] == Semantic::none ? Semantic::throughput_per_ns : Semantic::none;
}

Semantic semantic_of_select(std::span<const Semantic> arguments) {
    return arguments[1] == arguments[2] ? arguments[1] : Semantic::none;
}

Semantic semantic_of_quantiles(std::span<const Semantic> arguments) {
    return arguments[0] == Semantic::duration_ns ? Semantic::duration_ns_quantiles : Semantic::quantiles;
}

}  // namespace belfry::pxl
