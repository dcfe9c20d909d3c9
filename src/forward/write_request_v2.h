#pragma once

#include <string>
#include <string_view>

namespace belfry::forward {

/// Converts a remote write 1.0 message to 2.0. It omits the metadata, and the exemplars of series without a sample in the message,
/// because 2.0 has no place for them.
[[nodiscard]] std::string to_remote_write_v2(std::string_view message);

}  // namespace belfry::forward
