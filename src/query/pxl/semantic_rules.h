#pragma once

#include "table/types.h"

#include <span>

namespace belfry::pxl {

// The `SemanticRule`s of operators and aggregates. They give the same results as Pixie's.

[[nodiscard]] table::Semantic semantic_of_first(std::span<const table::Semantic> arguments);
/// Bytes, durations, throughputs and percentages keep their unit in `abs`, `mean`, `min` and `max`.
[[nodiscard]] table::Semantic semantic_of_quantity(std::span<const table::Semantic> arguments);
/// The same units, except durations.
[[nodiscard]] table::Semantic semantic_of_sum(std::span<const table::Semantic> arguments);
/// For `+` and `-`: the unit that both operands have, except percentages.
[[nodiscard]] table::Semantic semantic_of_addition(std::span<const table::Semantic> arguments);
/// A count or bytes per duration is a throughput.
[[nodiscard]] table::Semantic semantic_of_division(std::span<const table::Semantic> arguments);
/// What both branches have.
[[nodiscard]] table::Semantic semantic_of_select(std::span<const table::Semantic> arguments);
[[nodiscard]] table::Semantic semantic_of_quantiles(std::span<const table::Semantic> arguments);

}  // namespace belfry::pxl
