#pragma once

#include "base/result.h"
#include "query/pxl/export_spec.h"
#include "table/column.h"

#include <cstdint>
#include <functional>
#include <string_view>

namespace belfry::pixie {

enum class OtlpSignal : uint8_t { metrics, spans };

/// A row whose resource has lists of services is exported once per combination.
inline constexpr size_t RESOURCES_PER_ROW_MAX = 1000;

/// Passes each ResourceMetrics or ResourceSpans of a row to `consume`, as an OTLP request in protobuf form. Requests can be
/// concatenated.
[[nodiscard]] Status encode_otlp_row(const pxl::ExportSpec& spec,
                                     OtlpSignal signal,
                                     const table::Batch& batch,
                                     size_t row,
                                     const std::function<Status(std::string_view request)>& consume);

}  // namespace belfry::pixie
