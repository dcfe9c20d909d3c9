#pragma once

#include "base/hash.h"

namespace belfry {

/// `hash64` with each half of `seeds`, in about the time of one, because the processor overlaps their multiplications.
[[nodiscard]] Hash128 hash128(std::string_view bytes, Hash128 seeds);

}  // namespace belfry
