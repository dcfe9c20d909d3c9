// All actions, and the roles that hold them.
#include "base/result.h"
#include "http/permission.h"
#include "http/policy.h"
#include "http/roles.h"

#include <algorithm>

namespace belfry::http {
namespace {

constexpr uint32_t ADMIN_ONLY = 0;  // Role::admin holds every action
constexpr uint32_t SIGNED_IN = 1U << 0;
constexpr uint32_t INGEST_KEY = 1U << 1;  // also monasca-agent
constexpr uint32_t READ_KEY = 1U << 2;    // also monasca-read-only-user
constexpr uint32_t MONASCA_USER = 1U << 3;
constexpr uint32_t VIEWER = 1U << 4;
constexpr uint32_t EDITOR = 1U << 5;
constexpr uint32_t TENANT_ADMIN = 1U << 6;
constexpr uint32_t PXL_PAYLOADS = 1U << 7;  // these three in the order of PERMISSION_NAMES
constexpr uint32_t PXL_TRACE = 1U << 8;
constexpr uint32_t PXL_EXPORT = 1U << 9;

constexpr uint32_t EDITORS = EDITOR | TENANT_ADMIN;
constexpr uint32_t WRITERS = EDITORS | MONASCA_USER;
constexpr uint32_t READERS = WRITERS | VIEWER | READ_KEY;

constexpr Action ACTION_TABLE[] = {
    // The general actions, in the order of `Access`.
    {"public", Access::open, SIGNED_IN, "Health checks, version discovery and sign-in", Scope::tenant,
     Credential::none},
    {"telemetry.write", Access::ingest, WRITERS | INGEST_KEY, "Ingest telemetry and produce to topics"},
    {"data.read", Access::read, READERS, "Read telemetry, topics, alarms and definitions"},
    {"resources.write", Access::edit, WRITERS, "Apply resources; each kind also requires its own action", Scope::tenant,
     Credential::unless_local, Auditing::catalog_changes},
    {"server.manage", Access::change, ADMIN_ONLY, "Reload, backups, compaction, nodes, shards and the demo",
     Scope::installation},

    {"identity.use", Access::open, SIGNED_IN, "Use the Keystone API for one's own account", Scope::tenant,
     Credential::token},
    {"monitors.ping", Access::open, SIGNED_IN, "Report to a heartbeat monitor", Scope::tenant, Credential::token,
     Auditing::without_path},
    {"account.manage", Access::edit, SIGNED_IN, "Change one's own password and end one's own sessions"},
    {"server.read", Access::read, READERS, "Read the server's own metrics", Scope::default_tenant},
    {"queue.consume", Access::read, WRITERS | READ_KEY, "Join consumer groups and commit offsets"},
    {"agents.connect", Access::ingest, WRITERS | INGEST_KEY, "Open an agent's query channel", Scope::tenant,
     Credential::always},

    {"alarms.write", Access::edit, WRITERS, "Change alarm definitions and anomaly monitors; acknowledge alarms"},
    {"silences.write", Access::edit, WRITERS, "Create and expire silences"},
    {"notifications.write", Access::edit, WRITERS, "Change receivers and routing"},
    {"transforms.write", Access::edit, WRITERS, "Change metric transforms"},
    {"queue.manage", Access::edit, WRITERS, "Delete and configure topics; delete and reset consumer groups"},
    {"monitors.tokens", Access::edit, WRITERS, "See the URLs of heartbeat monitors"},

    {"dashboards.write", Access::change, EDITORS, "Change dashboards"},
    {"monitors.write", Access::change, EDITORS, "Change uptime monitors"},
    {"rules.write", Access::change, EDITORS, "Change LogQL rule groups"},
    {"slos.write", Access::change, EDITORS, "Change SLOs"},
    {"errors.write", Access::change, EDITORS, "Resolve, ignore and delete error groups"},

    {"keys.manage", Access::change, TENANT_ADMIN, "List, create and revoke the tenant's API keys"},
    {"members.manage", Access::change, TENANT_ADMIN, "Invite and remove the tenant's members, and change their roles"},
    {"audit.read", Access::change, TENANT_ADMIN, "Search the tenant's audit log"},
    {"agents.manage", Access::change, TENANT_ADMIN, "Remove agents"},
    {"telemetry.delete", Access::change, TENANT_ADMIN, "Delete series, logs and archived traces"},

    {"users.manage", Access::change, ADMIN_ONLY, "Manage all users, admin keys and login links", Scope::installation},
    {"backups.download", Access::change, ADMIN_ONLY, "Download a backup of all data", Scope::installation,
     Credential::unless_local, Auditing::all_requests},
    {"scrape.write", Access::change, ADMIN_ONLY, "Change scrape jobs", Scope::installation},
    {"destinations.write", Access::change, ADMIN_ONLY, "Change PxL export destinations", Scope::installation,
     Credential::always},

    {"pxl.read", Access::read, READERS, "Read PxL scripts, schedules and the capture status", Scope::tenant,
     Credential::always},
    {"pxl.run", Access::read, READERS, "Run PxL scripts and read profiles", Scope::tenant, Credential::always,
     Auditing::captured_values},
    {"pxl.write", Access::edit, WRITERS, "Change PxL scripts and schedules", Scope::tenant, Credential::always},
    {"pxl.payloads", Access::read, PXL_PAYLOADS, "Read captured headers, bodies and statements", Scope::tenant,
     Credential::always},
    {"pxl.record", Access::edit, PXL_PAYLOADS, "Record the captured values of a service for 15 minutes", Scope::tenant,
     Credential::always},
    {"pxl.trace", Access::read, PXL_TRACE, "Use tracepoints", Scope::tenant, Credential::always},
    {"pxl.export", Access::read, PXL_EXPORT, "Export from PxL scripts", Scope::tenant, Credential::always},
};

uint32_t role_bits(const Identity& identity) {
    const auto has = [&identity](std::string_view role) { return std::ranges::count(identity.roles, role) > 0; };
    uint32_t out = identity.user.empty() ? 0 : SIGNED_IN;
    if (identity.role == Role::ingest || identity.also_ingests) out |= INGEST_KEY;
    if (identity.role == Role::read) out |= has(VIEWER_ROLE) ? VIEWER : READ_KEY;
    if (identity.role == Role::editor) out |= MONASCA_USER;
    if (identity.role == Role::editor && identity.tenant_bound)
        out |= (has(EDITOR_ROLE) ? EDITOR : 0) | (has(TENANT_ADMIN_ROLE) ? TENANT_ADMIN : 0);
    for (size_t i = 0; i < PERMISSION_NAMES.size(); ++i)
        if (has(PERMISSION_NAMES[i])) out |= PXL_PAYLOADS << i;
    return out;
}

}  // namespace

bool writes_by_tenant_role(const Identity& identity) {
    const auto has = [&identity](std::string_view role) { return std::ranges::count(identity.roles, role) > 0; };
    return identity.role != Role::admin && !has(MONASCA_USER_ROLE) && (has(EDITOR_ROLE) || has(TENANT_ADMIN_ROLE));
}

std::span<const Action> all_actions() {
    return ACTION_TABLE;
}

Policy::Policy(Access access) : action_(&ACTION_TABLE[static_cast<size_t>(access)]) {}

Policy::Policy(std::string_view name) : action_(std::ranges::find(ACTION_TABLE, name, &Action::name)) {
    INVARIANT(action_ != std::end(ACTION_TABLE), "every action is listed in http/actions.cpp");
}

bool has_role_for(const Identity& identity, const Action& action) {
    return identity.role == Role::admin || (role_bits(identity) & action.roles) != 0;
}

}  // namespace belfry::http
