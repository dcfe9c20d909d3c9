#pragma once

#include "base/result.h"
#include "cluster/links/links.h"
#include "net/address.h"
#include "net/listener.h"
#include "net/loop.h"

#include <functional>
#include <memory>
#include <optional>

namespace belfry::cluster {

/// Accepts connections from other nodes before the server has opened its port, and closes all others.
struct LinkListener {
    /// `links` outlives the result.
    [[nodiscard]] static Result<LinkListener> open(Links& links, const net::Address& listen);

    std::unique_ptr<net::Loop> loop;
    std::unique_ptr<net::TcpListener> listener;
};

/// Finds out whether a cluster with this secret still has a member at `listen`: its other nodes keep reconnecting there.
/// Listens until one of them completes a handshake, which is returned, or until `keep_waiting` returns false; that
/// function may block briefly. Every connection is rejected, so clients retry.
[[nodiscard]] Result<std::optional<Greeting>> detect_existing_cluster(
    Links::Parts node, const net::Address& listen, const std::function<Result<bool>()>& keep_waiting);

}  // namespace belfry::cluster
