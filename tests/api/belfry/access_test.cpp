#include "http/access.h"
#include "api/belfry/belfry_fixture.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::tests;

TEST_CASE("every resource against every role, from here and from elsewhere") {
    BelfryFixture f;
    const http::AccessPolicy policy;
    for (const http::Route& route : f.router.routes()) {
        if (route.access.action().name == "account.manage") continue;  // needs a user instead of a role
        for (const http::Role role :
             {http::Role::none, http::Role::ingest, http::Role::read, http::Role::editor, http::Role::admin}) {
            for (const bool loopback : {false, true}) {
                CAPTURE(route.pattern);
                CAPTURE(static_cast<int>(role));
                CAPTURE(loopback);
                const bool allowed =
                    authorise(route.access, {.role = role, .loopback = loopback}, policy) == http::Verdict::allowed;
                const bool reads = role == http::Role::read || role == http::Role::editor;
                const bool wanted = route.access == http::Access::open || role == http::Role::admin ||
                                    (route.access == http::Access::read && reads) ||
                                    (route.access == http::Access::edit && role == http::Role::editor);
                CHECK(allowed == wanted);
            }
        }
    }
}
