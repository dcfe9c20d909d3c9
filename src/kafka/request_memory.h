#pragma once

#include "base/request_memory.h"

namespace belfry::kafka {

using RequestMemory = belfry::RequestMemory;

}  // namespace belfry::kafka
