#pragma once

#include "api/oidc/provider.h"
#include "api/team/routes.h"

namespace belfry::api {

struct OidcParts {
    TeamParts team;
    OidcProvider* provider = nullptr;  // null without single sign-on; outlives the router
};

void add_oidc_routes(http::Router& router, const OidcParts& parts);

}  // namespace belfry::api
