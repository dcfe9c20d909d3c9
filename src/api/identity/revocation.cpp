#include "api/identity/revocation.h"

#include "catalog/invitation.h"
#include "catalog/key_permissions.h"
#include "http/roles.h"

#include <algorithm>

namespace belfry::api {
namespace {

class AccountRights {
  public:
    AccountRights(const catalog::Account* account, const std::vector<std::string>& admin_roles) {
        if (account != nullptr && account->enabled) projects_ = account->projects;
        for (const auto& [tenant, roles] : projects_)
            is_admin_ |= std::ranges::find_first_of(roles, admin_roles) != roles.end();
    }

    [[nodiscard]] bool is_admin() const { return is_admin_; }
    [[nodiscard]] bool manages(const std::string& tenant) const {
        const auto roles = projects_.find(tenant);
        return is_admin_ ||
               (roles != projects_.end() && std::ranges::count(roles->second, http::TENANT_ADMIN_ROLE) > 0);
    }

  private:
    std::map<std::string, std::vector<std::string>> projects_;
    bool is_admin_ = false;
};

bool may_create(const AccountRights& rights, const catalog::Snapshot& snapshot, const catalog::ApiKey& key) {
    const bool is_editor_key = key.scope != catalog::Scope::admin &&
                               catalog::key_permissions(snapshot, key) == std::vector{std::string(http::EDITOR_ROLE)};
    return is_editor_key ? rights.manages(key.tenant) : rights.is_admin();
}

}  // namespace

std::vector<catalog::Definition> revocations_of(const catalog::Snapshot& snapshot,
                                                const catalog::Account& before,
                                                const catalog::Account* after,
                                                const std::vector<std::string>& admin_roles) {
    const AccountRights had(&before, admin_roles);
    const AccountRights has(after, admin_roles);
    std::vector<catalog::Definition> out;
    // "local" is also the data directory's key. An earlier account can have had the same name.
    for (const catalog::ApiKey* key :
         catalog::privileged_keys_from(snapshot, before.name == "local" ? "" : before.name))
        if (key->created_ms >= before.created_ms && may_create(had, snapshot, *key) && !may_create(has, snapshot, *key))
            catalog::add_key_removal(snapshot, *key, out);
    for (const auto documents = snapshot.documents(catalog::INVITATION); const auto& [id, document] : *documents)
        if (catalog::read_invitation(*document).creator_id == before.id && !has.manages(document->tenant))
            out.emplace_back(catalog::RemoveDocument{document->kind, id});
    for (const auto documents = snapshot.documents(catalog::CREDENTIAL); const auto& [id, document] : *documents) {
        const Result<catalog::Credential> credential = catalog::read_credential(*document);
        if (credential.ok() && credential->user_id == before.id &&
            (after == nullptr || !after->projects.contains(credential->project)))
            out.emplace_back(catalog::RemoveDocument{document->kind, id});
    }
    return out;
}

}  // namespace belfry::api
