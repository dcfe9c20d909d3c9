#include "api/pixie/schedule_owner.h"

#include "catalog/account.h"
#include "http/access.h"
#include "http/permission.h"

namespace belfry::pixie {
namespace {

constexpr std::string_view KEY_OWNER = "key:";
constexpr std::string_view USER_OWNER = "user:";

/// Without a role if the owner is gone.
http::Identity current_owner(const ScheduleOwners& owners, std::string_view owner, const std::string& tenant) {
    const auto snapshot = owners.parts.catalog.snapshot();
    http::Identity out;
    if (owner.starts_with(KEY_OWNER)) {
        // A key's permissions never change, so a valid key keeps all that the schedule was saved with.
        const auto key = snapshot->keys.find(owner.substr(KEY_OWNER.size()));
        if (key != snapshot->keys.end() && key->second.expires_ms.value_or(INT64_MAX) > owners.parts.clock.now_ms())
            out = {.role = http::Role::admin, .user = std::string(owner)};
    } else if (owner.starts_with(USER_OWNER) && owners.describe_user) {
        const auto* account =
            snapshot->document(catalog::ACCOUNT, owner.substr(USER_OWNER.size()), catalog::ACCOUNTS_TENANT);
        if (account == nullptr || !owners.describe_user(account->name, tenant, out)) return {};
    }
    return out;
}

}  // namespace

std::string ScheduleOwners::owner_for(const Schedule& schedule) const {
    std::string owner = schedule.author.user;
    const auto snapshot = parts.catalog.snapshot();
    if (const auto* account = snapshot->document_named(catalog::ACCOUNT, owner, catalog::ACCOUNTS_TENANT))
        owner = std::string(USER_OWNER) + account->id;
    // A login link or a Keystone user can have the name of an account with fewer rights.
    const http::Identity current = current_owner(*this, owner, schedule.tenant);
    const bool is_lesser = schedule.author.role == http::Role::admin && current.role != http::Role::admin;
    return !is_lesser && http::may(current, "pxl.write", schedule.tenant) ? owner : "";
}

Result<http::Identity> ScheduleOwners::rights_of(const Schedule& schedule) const {
    http::Identity out = schedule.author;
    if (schedule.owner.empty()) return out;
    const http::Identity current = current_owner(*this, schedule.owner, schedule.tenant);
    if (!http::may(current, "pxl.write", schedule.tenant))
        return make_error(Code::invalid, "its owner {} no longer has access; save the schedule to become its owner",
                          schedule.author.user);
    if (current.role != http::Role::admin) out.role = http::Role::read;
    for (size_t i = 0; i < http::PERMISSION_NAMES.size(); ++i)
        if (!http::holds_permission(current, static_cast<http::Permission>(i)))
            std::erase(out.roles, http::PERMISSION_NAMES[i]);
    return out;
}

}  // namespace belfry::pixie
