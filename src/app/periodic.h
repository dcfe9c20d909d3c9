#pragma once

#include "base/periodic.h"

namespace belfry::app {

using belfry::Periodic;

}  // namespace belfry::app
