#pragma once

#include "model/labels.h"

#include <cstdint>
#include <string_view>

namespace belfry::queue {

/// The use of a limit that all tenants share.
struct SharedUse {
    uint64_t own = 0;  // of one tenant
    uint64_t total = 0;
    uint64_t limit = 0;

    /// The last quarter of the limit is reserved for the default tenant and for tenants that use less than a quarter.
    [[nodiscard]] bool is_in_reserve() const { return total >= limit - limit / 4; }
    [[nodiscard]] bool rejects(std::string_view tenant) const {
        return tenant != model::DEFAULT_TENANT && is_in_reserve() && own > limit / 4;
    }
};

}  // namespace belfry::queue
