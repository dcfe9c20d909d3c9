#pragma once

#include "schema/key.h"

namespace belfry::cluster {

struct ClusterConfig;

[[nodiscard]] schema::Keys<ClusterConfig> cluster_keys();

}  // namespace belfry::cluster
