#pragma once

#include "api/pixie/pixie_api.h"

namespace belfry::pixie {

/// GET /api/v1/capture/profile.
void add_profile_route(http::Router& router, const PxlParts& parts);

}  // namespace belfry::pixie
