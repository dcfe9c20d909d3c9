#pragma once

#include <cstdint>

namespace belfry::audit {

struct AuditConfig {
    int64_t retention_ms = 400 * 86'400'000LL;  // covers a yearly review
    uint32_t rate_max = 60;                     // detailed entries per minute, user and category
    uint32_t denials_max = 100'000;             // stored; about 40 MB
};

}  // namespace belfry::audit
