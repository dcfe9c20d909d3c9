#pragma once

#include "api/pixie/pixie_api.h"

namespace belfry::pixie {

/// GET /api/v1/capture/profile. `profile_hz` converts samples to CPU time.
void add_profile_route(http::Router& router, const PxlParts& parts, uint64_t profile_hz);

}  // namespace belfry::pixie
