#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace belfry::http {

/// The class of an action. It decides scheduling, CSRF protection and the default placement in a cluster.
/// `open`: anyone (health, login, static files). `ingest`: writing telemetry. `read`: reading it. `edit` and `change`:
/// everything else; with a cookie session, they require the CSRF header. On loopback, `ingest` needs no key.
enum class Access { open, ingest, read, edit, change };

enum class Scope : uint8_t {
    tenant,
    default_tenant,  // the server's own telemetry: denied to credentials that are bound to another tenant
    installation,    // denied to all credentials that are bound to a tenant
};

enum class Credential : uint8_t {
    none,
    token,         // of the route's own protocol, which its handler verifies
    unless_local,  // see AccessPolicy
    always,        // even on loopback, and with auth.mode = "off"
};

/// What the audit log records of an action's requests, besides denials.
enum class Auditing : uint8_t {
    changes,          // successful requests for which `Route::is_change` holds
    catalog_changes,  // of those, only the ones that wrote to the catalog: no dry runs
    all_requests,     // successful reads too
    captured_values,  // requests of callers who can see captured values
    without_path,     // like `changes`, but the path contains a credential, so entries have the route's pattern
};

/// What a route does. A role is a set of actions. The table is in actions.cpp.
struct Action {
    std::string_view name;  // "dashboards.write"
    Access access;
    uint32_t roles;  // a bit for each role that holds it
    std::string_view description;
    Scope scope = Scope::tenant;
    Credential credential = Credential::unless_local;
    Auditing auditing = Auditing::changes;
};

[[nodiscard]] std::span<const Action> all_actions();

/// The action that a route requires: its name, or an `Access` for the general action of that class. An unknown name is a BUG.
class Policy {
  public:
    // NOLINTBEGIN(google-explicit-constructor): route tables list names and `Access` values
    Policy(Access access = Access::change);
    Policy(std::string_view name);
    Policy(const char* name) : Policy(std::string_view(name)) {}
    Policy(const Action& action) : action_(&action) {}
    operator Access() const { return action_->access; }
    // NOLINTEND(google-explicit-constructor)

    [[nodiscard]] const Action& action() const { return *action_; }

  private:
    const Action* action_;  // a row of the static table
};

}  // namespace belfry::http
