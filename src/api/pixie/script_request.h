#pragma once

#include "api/pixie/script_library.h"
#include "api/pixie/script_run.h"
#include "base/json.h"

#include <functional>
#include <string_view>

namespace belfry::pixie {

using FindScript = std::function<Result<NamedScript>(std::string_view name)>;

/// Reads the body of `POST /api/v1/pxl`. The `vis` object of the request, or else of the named script, supplies default
/// arguments, and also the entry points unless the request has `funcs`.
[[nodiscard]] Result<RunRequest> parse_script_request(std::string_view body, const FindScript& find);

/// The error, with the `line` and `column` at which the compiler rejected the script.
[[nodiscard]] http::Response compile_error_response(Error error, const pxl::SourcePosition& position);

}  // namespace belfry::pixie
