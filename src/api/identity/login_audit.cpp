#include "api/identity/login_audit.h"

#include "audit/requests.h"

namespace belfry::api {

void audit_login(const IdentityService* service, const LoginAttempt& attempt) {
    if (service == nullptr || service->audit_log() == nullptr) return;
    const bool succeeded = attempt.failure.empty();
    const std::string name = attempt.account != nullptr ? attempt.account->name : attempt.user;
    audit::Entry entry{.category = succeeded ? audit::Category::login : audit::Category::denial,
                       .actor = {.user = succeeded ? name : "",
                                 .via = std::string(attempt.via),
                                 .address = std::string(attempt.address)},
                       .action = "login",
                       .target = name.empty() ? "" : "user " + name,
                       .detail = attempt.failure};
    if (const audit::RequestContext* request = audit::current_request())
        entry.actor.forwarded_for = request->actor.forwarded_for;
    if (attempt.account != nullptr)
        for (const auto& [tenant, roles] : attempt.account->projects)
            entry.tenants.push_back(tenant);
    service->audit_log()->note(std::move(entry));
}

}  // namespace belfry::api
