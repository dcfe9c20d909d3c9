#pragma once

#include "forward/destination_config.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::forward {

struct RequestPart {
    std::string message;
    uint64_t items = 0;  // samples, spans or lines
};

/// Splits an uncompressed request into two of similar size, in order. Labels, resources and scopes are repeated where
/// both need them. Nothing when the request holds a single item.
[[nodiscard]] std::optional<std::array<RequestPart, 2>> split_request(Protocol protocol, std::string_view message);

/// The metadata of a remote write 1.0 message, and its series that have only exemplars.
[[nodiscard]] std::string without_samples(std::string_view message);

}  // namespace belfry::forward
