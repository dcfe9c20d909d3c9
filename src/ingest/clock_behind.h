#pragma once

#include <string_view>

namespace belfry::ingest {

/// Whether an error, or a response that quotes it, is that of a metric, span or log batch that is entirely in the future.
[[nodiscard]] inline bool reports_clock_behind(std::string_view text) {
    return text.find("the server's clock appears to be") != std::string_view::npos;
}

}  // namespace belfry::ingest
