#pragma once

#include "http/router.h"

namespace belfry::http {

/// What the audit log is told about a denied request (401 or 403). Valid during the call.
struct AccessEvent {
    const Request& request;  // for Kafka, the method is "KAFKA" and the path is the name of the API
    const Action& action;
    int status;
};

/// What is allowed without a credential, and who is told of decisions.
struct AccessPolicy {
    bool auth_off = false;         // everybody on loopback may do everything; the server refuses other listeners
    bool loopback_reads = false;   // this machine reads telemetry, and may select any tenant
    bool loopback_ingests = true;  // this machine writes telemetry
    /// Called on the request's thread, at the node that received it. May be null.
    std::function<void(const AccessEvent&)> audit = {};

    /// Otherwise, a local client without a credential is confined to the default tenant.
    [[nodiscard]] bool opens_all_tenants() const { return auth_off || loopback_reads; }
};

/// Does a header say that a proxy passed this request on? Then it comes from elsewhere, although its peer is this
/// machine. Many proxies say nothing: see ProxyWatch.
[[nodiscard]] bool is_forwarded(const Request& request);

enum class Verdict { allowed, needs_login, forbidden };

/// The one decision: the action's roles, scope and credential requirement against an identity. It has no side effects.
[[nodiscard]] Verdict authorise(Policy required, const Identity& identity, const AccessPolicy& policy);

/// Enforces that decision: nothing if the request is allowed, otherwise its 401 or 403 response, counted and audited.
/// A handler whose action depends on the body omits `policy`; the dispatcher audits the response that it returns.
[[nodiscard]] std::optional<Response> authorize(const Request& request,
                                                Policy required,
                                                const AccessPolicy& policy = {});

/// For handlers that show more to some callers. `tenant`: where the action would apply, if not in the request's tenant.
[[nodiscard]] bool may(const Identity& identity, Policy required, std::string_view tenant = {});

/// Tells the audit hook of a response that is a denial.
void audit_response(const Request& request, Policy required, const AccessPolicy& policy, const Response& response);

/// A 401 response.
[[nodiscard]] Response unauthenticated_response(std::string_view message);

/// May it see what belongs to the whole installation: configuration, files, what is scraped, this host? All of that is of
/// the default tenant, so a credential that is bound to another one may not.
[[nodiscard]] bool sees_installation(const Identity& identity);

}  // namespace belfry::http
