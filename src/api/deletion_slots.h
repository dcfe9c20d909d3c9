#pragma once

#include "http/router.h"

namespace belfry::api {

/// Runs the deletions of one target one at a time, so that none outlasts its retry, and limits how many workers the deletions of
/// series and log lines occupy. The others are deferred. In a cluster, call it after `LeaderProxy` has wrapped the handlers: a proxied
/// deletion then has its slot before its follower confirms it, and therefore before its client can send a retry.
void limit_concurrent_deletions(http::Router& router);

}  // namespace belfry::api
