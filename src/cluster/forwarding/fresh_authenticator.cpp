#include "cluster/forwarding/fresh_authenticator.h"

namespace belfry::cluster {

Result<http::Identity> FreshAuthenticator::authenticate(const http::Request& request) {
    return confirm(request, inner_.authenticate(request));
}

Result<http::Identity> FreshAuthenticator::confirm(const http::Request& request, Result<http::Identity> known) {
    const bool is_known = known.ok() && known->role != http::Role::none;
    // writes go to the node that leads anyway, and need not wait twice
    const bool reads = request.method == "GET" || request.method == "HEAD";
    const bool shows_nothing = known.ok() && !is_known && !request.headers.contains("cookie");
    if (shows_nothing || (is_known && !reads)) return known;
    catch_up_();
    return inner_.authenticate(request);
}

}  // namespace belfry::cluster
