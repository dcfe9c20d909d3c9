#pragma once

#include "audit/log.h"
#include "catalog/audit_table.h"
#include "http/router.h"

namespace belfry::audit {

/// All outlive the router.
struct AuditParts {
    const AuditConfig& config;
    const catalog::AuditTable& table;
    Log& log;
};

void add_audit_routes(http::Router& router, const AuditParts& parts);

}  // namespace belfry::audit
