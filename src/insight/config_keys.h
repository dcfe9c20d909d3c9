#pragma once

#include "schema/key.h"

namespace belfry::insight {

struct InsightConfig;

[[nodiscard]] schema::Keys<InsightConfig> insight_keys();  // [insights]

}  // namespace belfry::insight
