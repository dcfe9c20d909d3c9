#pragma once

#include <string>
#include <string_view>

namespace belfry::forward {

/// Some services take an API key in the URL's path. Returns `text` with a hash in place of each segment of the path of
/// `target` that could be one. Offsets are saved under names made with it, so the result must never change.
[[nodiscard]] std::string with_path_tokens_hashed(std::string text, std::string_view target);

}  // namespace belfry::forward
