#pragma once

#include "api/pixie/fragment_messages.h"
#include "fleet/task.h"
#include "query/pxl/environment.h"

namespace belfry::pixie {

/// Runs a node's share of a distributed script on the tables of `environment`, and writes the response. `cursors` are from the
/// node's previous response, or empty. If `warnings` is set, it collects those of `context`, and they go into the response.
[[nodiscard]] Status run_fragments(const FragmentRequest& request,
                                   std::string_view cursors,
                                   const pxl::Environment& environment,
                                   query::Context& context,
                                   Warnings* warnings,
                                   const fleet::ResponseWriter& write);

}  // namespace belfry::pixie
