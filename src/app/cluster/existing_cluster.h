#pragma once

#include "base/result.h"
#include "cluster/links.h"
#include "net/address.h"

#include <functional>
#include <optional>

namespace belfry::app {

/// Finds out whether a cluster with this secret still has a member at `listen`: its other nodes keep reconnecting there.
/// Listens until one of them completes a handshake, which is returned, or until `keep_waiting` returns false; that
/// function may block briefly. Every connection is rejected, so clients retry.
[[nodiscard]] Result<std::optional<cluster::Greeting>> detect_existing_cluster(
    cluster::Links::Parts node, const net::Address& listen, const std::function<Result<bool>()>& keep_waiting);

}  // namespace belfry::app
