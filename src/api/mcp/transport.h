#pragma once

#include "base/result.h"
#include "http/message.h"

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::api::mcp {

struct Argument {
    std::string_view name;
    std::string_view param;  // of the handler
    std::string_view description;
    bool required = false;
};

/// A read-only tool. An error of `run` becomes a result with `isError`, so that the assistant can correct its call.
struct Tool {
    std::string_view name;
    std::string_view description;
    std::vector<Argument> arguments;
    std::function<Result<std::string>(http::Params given)> run;
};

/// Answers one message of the Model Context Protocol, in revisions with a handshake (up to 2025-11-25) and without one
/// (2026-07-28). Nothing is kept between requests.
[[nodiscard]] http::Response respond(std::span<const Tool> tools, const http::Request& request);

inline constexpr Argument START = {
    "start", "start", "Start time: RFC 3339, or relative such as now-6h. Default: one hour before the end."};
inline constexpr Argument END = {"end", "end", "End time in RFC 3339 format. Default: now."};

struct Seconds {
    int64_t start = 0;
    int64_t end = 0;
};
/// Replaces the arguments START and END with Unix times, in units of 1/`per_second` seconds.
[[nodiscard]] Result<Seconds> resolve_range(http::Params& given, int64_t now_ms, int64_t per_second = 1);

}  // namespace belfry::api::mcp
