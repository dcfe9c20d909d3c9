#pragma once

#include "api/pixie/pixie_api.h"

namespace belfry::pixie {

/// /api/v1/capture/recordings/:service, which applies to this node and to all that its scripts reach.
void add_recording_routes(http::Router& router, const PxlParts& parts);

[[nodiscard]] bool is_recording_task(std::string_view body);
/// Returns the remaining milliseconds as text, which is empty if this node is not in metadata mode.
[[nodiscard]] Result<std::string> run_recording_task(const PxlParts& parts,
                                                     bool allows_payloads,
                                                     std::string_view body);

}  // namespace belfry::pixie
