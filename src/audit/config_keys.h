#pragma once

#include "schema/key.h"

namespace belfry::audit {

struct AuditConfig;

[[nodiscard]] schema::Keys<AuditConfig> audit_keys();

}  // namespace belfry::audit
