#pragma once

#include <string>
#include <vector>

namespace belfry {

/// Changes when a file that matches one of the paths or glob patterns appears, disappears, is written or gets other permissions.
[[nodiscard]] std::string signature_of_files(const std::vector<std::string>& patterns);

}  // namespace belfry
