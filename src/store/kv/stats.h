#pragma once

#include "base/counter.h"

namespace belfry::kv {

inline Counter repaired_pages{"belfry_store_repaired_pages_total", "Corrupt pages of store files restored from parity"};

}  // namespace belfry::kv
