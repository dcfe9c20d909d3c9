#pragma once

#include "http/body_budget.h"
#include "http/head.h"
#include "http/local_peer.h"
#include "http/message.h"
#include "http/router.h"
#include "net/connection.h"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace belfry::http {

/// A port by which HTTP comes in: the main one or an alias. Const while the server runs.
struct Entrance {
    std::string name;          // "main", "otlp", ... on the status page
    net::Address address;      // port 0 takes a free one
    std::string path_prefix;   // "/loki": paths are looked up below it first, then as they are
    bool for_proxies = false;  // nobody who comes by it counts as a program of this machine
};

/// Charges the memory that all queries share, until the result is destroyed. Null: there is not enough. Any thread.
using ReserveMemory = std::function<std::shared_ptr<void>(uint64_t bytes)>;

struct Upload;           // long_body.h
struct DeferredRequest;  // deferred.h

/// A request with its whole body, or a part of a long one, ready for a worker.
struct Job {
    RequestHead head;
    std::string body;
    std::shared_ptr<Upload> upload;  // of a long body that comes in parts
    bool last_part = true;
    BodyBudget::Lease lease;  // of the body's memory
    std::shared_ptr<const Entrance> entrance;
    std::string peer_host;
    std::shared_ptr<LocalPeer> local_peer;  // null: the peer's address is of another machine
    bool encrypted = false;
    std::shared_ptr<std::atomic<bool>> disconnected;
    int64_t ready_ns = 0;                       // monotonic
    BodyParts more;                             // set: not a request, but the next part of an answer under way
    bool chunked = true;                        // of such an answer
    std::weak_ptr<net::Connection> connection;  // where the reply goes; locked on the loop only
    int32_t stream = 0;                         // of HTTP/2; 0 in HTTP/1
    std::shared_ptr<DeferredRequest> deferred;  // set: no response yet, the handler is to be called again
    bool last_attempt = false;                  // it may not be deferred again
    bool is_shed = false;                       // a query or write that is rejected because too many are waiting
    std::optional<RouteMatch> match;            // set by the dispatcher when it first routes the job
    std::optional<Result<Identity>> identity;   // of a query, which is authenticated before it is scheduled
};

/// What a worker hands back.
struct Reply {
    net::Outgoing bytes = {};  // of HTTP/1, framed; of HTTP/2 the next part of a body
    bool close = false;        // of HTTP/1: the connection ends after it
    BodyParts more = {};       // null: this was all of it
    bool chunked = false;
    bool torn = false;       // the rest of an answer cannot be made
    bool go_on = false;      // no answer yet: the next part of a long body is wanted
    int32_t stream = 0;      // of HTTP/2
    Response response = {};  // of HTTP/2, framed by the connection
};

/// The next part of an answer, framed. Runs on a worker; what `more` throws is a torn answer.
[[nodiscard]] Reply next_part(BodyParts more, bool chunked);
/// Puts a part of a chunked body, which is the last or not, into its frame.
void frame_chunk(net::Outgoing& part, bool last);

}  // namespace belfry::http
