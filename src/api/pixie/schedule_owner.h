#pragma once

#include "api/pixie/pixie_api.h"
#include "api/pixie/schedule.h"

#include <functional>
#include <string>
#include <string_view>

namespace belfry::pixie {

/// The current rights of an enabled user in a tenant; false if there are none.
using DescribeUser = std::function<bool(std::string_view user, std::string_view tenant, http::Identity& out)>;

/// Ties a schedule to the user or API key that saved it, so that revoking their access stops it.
struct ScheduleOwners {
    const PxlParts& parts;  // outlives this
    DescribeUser describe_user;

    /// For `Schedule::owner`. Empty for an author that the catalog does not know, such as a key file or a login link.
    [[nodiscard]] std::string owner_for(const Schedule& schedule) const;
    /// The permissions that the schedule was saved with and its owner still has. Fails if the owner may no longer save it.
    [[nodiscard]] Result<http::Identity> rights_of(const Schedule& schedule) const;
};

}  // namespace belfry::pixie
