#pragma once

#include "api/belfry/services.h"
#include "resource/kind.h"

namespace belfry::api {

/// An SLO is saved and deleted together with its alarm definitions.
[[nodiscard]] resource::Kind slo_kind(const ServiceApi& services);

}  // namespace belfry::api
