#include "audit/config_keys.h"

#include "audit/audit_config.h"

namespace belfry::audit {

using namespace schema;

Keys<AuditConfig> audit_keys() {
    return {
        duration_key("audit.retention", {DAY, 100 * YEAR}, &AuditConfig::retention_ms,
                     "Retention period of the audit log, independent of server.retention."),
        count_key("audit.rate_max", "per minute", {1, 100'000}, &AuditConfig::rate_max,
                  "Maximum detailed audit entries per user and category; further ones are counted in a summary entry. "
                  "Changes are never summarized."),
        count_key("audit.denials_max", "entries", {10, 100'000'000}, &AuditConfig::denials_max,
                  "Maximum stored denials; the oldest are deleted, and searches report that."),
    };
}

}  // namespace belfry::audit
