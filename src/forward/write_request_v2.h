#pragma once

#include <string>
#include <string_view>

namespace belfry::forward {

/// Converts the samples of a remote write 1.0 message to 2.0, which has no place for metadata or exemplars without a sample.
[[nodiscard]] std::string to_remote_write_v2(std::string_view message);

}  // namespace belfry::forward
