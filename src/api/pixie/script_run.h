#pragma once

#include "api/pixie/pixie_api.h"
#include "api/pixie/result_encoder.h"
#include "query/pxl/compiler.h"

#include <memory>
#include <optional>

namespace belfry::pixie {

struct RunRequest {
    pxl::Script script;
    /// False: `df.stream()` is ignored, and its table has the rows that exist.
    bool allows_streams = true;
    /// False: a script that exports or traces is rejected. For runs that the user did not start explicitly.
    bool allows_exports = true;
    // A saved script gets a permission only if its author had it, too.
    bool may_export = true;
    bool may_trace = true;
    // Of a scheduled run.
    std::optional<pxl::RunWindow> window;
    std::optional<pxl::ExportEndpoint> destination;  // for exports without an endpoint
    bool requires_live_nodes = false;  // it fails before any export if `RunSummary::misses_live_node` is set
    int64_t settled_ns = INT64_MIN;    // a node whose clock is earlier does not have all of the window's rows yet
    bool is_backtest = false;          // exports nothing, and reads no rows after the window
};

/// Compiles and runs a script, and sets the body of `response`: whole, in parts, or as a live stream. If the compiler rejects
/// the script, `error_position` is set. `parts` outlives the response.
[[nodiscard]] Status run_script(const PxlParts& parts,
                                const http::Request& request,
                                const RunRequest& run,
                                std::unique_ptr<ResultEncoder> encoder,
                                http::Response& response,
                                std::optional<pxl::SourcePosition>& error_position);

}  // namespace belfry::pixie
