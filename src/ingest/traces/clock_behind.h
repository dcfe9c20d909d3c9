#pragma once

#include <string_view>

namespace belfry::ingest {

/// The message of the `try_again` error for a batch whose spans are all in the future. Unlike other retriable errors,
/// it says nothing about whether the next batch can be written.
inline constexpr std::string_view SPAN_CLOCK_BEHIND =
    "the server's clock appears to be behind the span timestamps (span.future_max): retry later";

}  // namespace belfry::ingest
