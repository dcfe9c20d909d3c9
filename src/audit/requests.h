#pragma once

#include "audit/log.h"
#include "http/access.h"

#include <set>
#include <string>
#include <vector>

namespace belfry::audit {

[[nodiscard]] Actor actor_of(const http::Request& request);

/// The request that a thread is handling, which tells the audit log where a change came from.
struct RequestContext {
    Actor actor;
    size_t changes = 0;      // to the catalog
    size_t entry_bytes = 0;  // of their audit entries
    // Set by handlers.
    std::string detail = {};                      // names what the path identifies only by its ID
    bool creates_editor_key = false;              // stored as a read key, with its permissions in a later change
    std::set<std::string> captured_sources = {};  // where a script reads captured values from
};
/// Null outside of a handler that `audit_handlers` has wrapped.
[[nodiscard]] RequestContext* current_request();

/// Records the changes that an HTTP or Kafka request made outside the catalog, one entry per detail. Waits until they
/// are durable.
void record_changes(Log& log,
                    const http::Request& request,
                    const http::Action& action,
                    const std::vector<std::string>& details);

/// Gives handlers a context, and records access to captured values and the changes that get no entry from the catalog, such
/// as deleting logs. Call it before the routes are forwarded to the leader. `log` outlives the router.
void audit_handlers(http::Router& router, Log& log);

/// Adds the hook that records denials.
[[nodiscard]] http::AccessPolicy with_audit_hook(http::AccessPolicy policy, Log& log);

}  // namespace belfry::audit
