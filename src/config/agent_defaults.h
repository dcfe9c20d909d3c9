#pragma once

#include "config/load.h"

namespace belfry::config {

/// The defaults that `forward.only` and `agent.ports` change, without the keys that the user has set.
[[nodiscard]] Result<Overrides> agent_defaults(const Loaded& loaded);

}  // namespace belfry::config
