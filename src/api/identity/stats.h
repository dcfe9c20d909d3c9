#pragma once

#include "base/counter.h"

namespace belfry::api {

inline CounterFamily identity_logins_total("belfry_identity_logins_total",
                                           "Authentication attempts, by method and outcome.",
                                           {"method", "outcome"});
inline Counter identity_tokens_refused_total("belfry_identity_tokens_refused_total",
                                             "Tokens rejected as invalid, expired or revoked.");
inline Counter identity_tokens_remembered_total("belfry_identity_tokens_remembered_total", "Token cache hits.");
inline Counter identity_tokens_revoked_total("belfry_identity_tokens_revoked_total", "Tokens revoked.");
inline Timing identity_hash_duration("belfry_identity_hash_duration_seconds", "Duration of password checks.");
inline CounterFamily keystone_requests_total("belfry_keystone_requests_total",
                                             "Token validation requests to the external Keystone, by outcome.",
                                             {"outcome"});
inline Counter keystone_cache_hits_total("belfry_keystone_cache_hits_total",
                                         "Cache hits for external Keystone tokens.");

}  // namespace belfry::api
