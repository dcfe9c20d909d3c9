#pragma once

#include "app/cli/outcome.h"
#include "app/cli/remote.h"

#include <cstdio>
#include <string>

namespace belfry::app {

/// The script that a `px` command line names, with its arguments.
struct PxScript {
    std::string label;  // its name or path, for messages
    std::string text;
    std::string request;  // the body for POST /api/v1/pxl
    std::string help;     // set if `-- --help` was given: the list of its arguments
};

[[nodiscard]] Result<PxScript> load_px_script(const config::CommandLine& line, const Remote& remote, std::FILE* input);
[[nodiscard]] Result<JsonView> fetch_px_script(const Remote& remote, std::string_view name);

/// The message for an error response. A compile error has its position, the script's line and a caret below it.
[[nodiscard]] Outcome px_failure(const PxScript& script, const http::ClientResponse& response);

}  // namespace belfry::app
