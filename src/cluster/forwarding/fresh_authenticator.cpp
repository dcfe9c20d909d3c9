#include "cluster/forwarding/fresh_authenticator.h"

#include "http/router.h"

namespace belfry::cluster {

Result<http::Identity> FreshAuthenticator::authenticate(const http::Request& request) {
    return confirm(request, inner_.authenticate(request));
}

Result<http::Identity> FreshAuthenticator::confirm(const http::Request& request, Result<http::Identity> known) {
    const bool allows_stale = request.route != nullptr && request.route->options.allows_stale_credentials;
    if (is_stale_ && !allows_stale && is_stale_(request))
        return make_error(
            Code::try_again,
            "this node cannot verify credentials until it has caught up with a leader (shards.auth_grace)");
    const bool is_known = known.ok() && known->role != http::Role::none;
    // writes go to the node that leads anyway, and need not wait twice
    const bool reads = request.method == "GET" || request.method == "HEAD";
    const bool shows_nothing = known.ok() && !is_known && !request.headers.contains("cookie");
    if (shows_nothing) return known;
    if (is_known && !reads) return is_stale_ ? inner_.authenticate(request) : known;  // `is_stale_` may have caught up
    catch_up_();
    return inner_.authenticate(request);
}

}  // namespace belfry::cluster
