#include "api/auth/exposure.h"

namespace belfry::api {

Status check_exposure(const Exposure& exposure) {
    for (const Listener& listener : exposure.listeners) {
        if (listener.loopback) continue;
        if (!exposure.auth) {
            return make_error(Code::invalid,
                              "auth is off and {} is reachable from other machines, so anyone could change anything; "
                              "listen on 127.0.0.1 or enable auth",
                              listener.address);
        }
        if (!listener.tls && !exposure.has_keys && !exposure.allow_open) {
            return make_error(
                Code::invalid,
                "{} is reachable from other machines, but TLS is off and no key exists: start on 127.0.0.1 and create "
                "a key (belfry keys create NAME --scope ingest), or add --i-know-this-is-open",
                listener.address);
        }
    }
    return {};
}

}  // namespace belfry::api
