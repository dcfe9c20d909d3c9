#pragma once

#include "base/counter.h"

namespace belfry::audit {

inline Counter audit_summarized_total("belfry_audit_summarized_total",
                                      "Audit events that were counted in a summary entry, without their details.");
inline Counter audit_write_failures_total("belfry_audit_write_failures_total",
                                          "Failed writes to the audit log, which are retried.");

}  // namespace belfry::audit
