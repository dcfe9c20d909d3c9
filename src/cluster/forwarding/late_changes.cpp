#include "cluster/forwarding/late_changes.h"

#include "base/jitter.h"
#include "base/number.h"
#include "base/scope_exit.h"
#include "cluster/forwarding/retry_responses.h"

namespace belfry::cluster {
namespace {

constexpr int64_t CONFIRMATION_MS = 3'000;

// Earlier versions ignore these. Clients cannot set them, because a header name has no spaces.
constexpr const char* TICKET_HEADER = "proxy ticket";
constexpr const char* SENDER_HEADER = "proxy node";

}  // namespace

LateChangeFence::LateChangeFence(Links& links) : links_(links), next_number_(random_between(1, INT64_MAX / 2)) {
    links_.rpc_server().set_handler(Call::confirm, [this](NodeId, const std::string& ticket) -> Result<std::string> {
        const std::lock_guard lock(mutex_);
        if (!tickets_.contains(ticket)) return make_error(Code::unavailable, "it has stopped waiting");
        return std::string();
    });
}

LateChangeFence::~LateChangeFence() {
    links_.rpc_server().set_handler(Call::confirm, nullptr);
}

Result<std::string> LateChangeFence::await(http::Request& request, const std::function<Result<std::string>()>& send) {
    // A former leader would renew a ticket that may have expired.
    if (request.headers.contains(TICKET_HEADER)) return make_error(Code::try_again, "the leader has changed");
    std::unique_lock lock(mutex_);
    const auto ticket = tickets_.insert(std::to_string(next_number_++)).first;
    request.headers[TICKET_HEADER] = *ticket;
    lock.unlock();
    const ScopeExit invalidate([&] {
        lock.lock();
        tickets_.erase(ticket);
    });
    return send();
}

void LateChangeFence::set_sender(http::Request& request, NodeId follower) {
    request.headers[SENDER_HEADER] = std::to_string(follower);
}

http::Handler LateChangeFence::wrap(const http::Route& route) {
    if (!route.is_change()) return route.handler;
    return std::bind_front(&LateChangeFence::run_if_awaited, this, route.handler);
}

http::Response LateChangeFence::run_if_awaited(const http::Handler& handler, const http::Request& request) {
    const std::string_view ticket = request.header(TICKET_HEADER);
    if (ticket.empty()) return handler(request);
    const auto follower = static_cast<NodeId>(parse_int(request.header(SENDER_HEADER)).value_or(0));
    const Result<std::string> confirmed = links_.call(follower, Call::confirm, ticket, CONFIRMATION_MS);
    if (confirmed.ok()) return handler(request);
    return not_carried_out(fmt::format("the leader has not run the request, because node {} did not confirm it: {}",
                                       follower, confirmed.error().message));
}

}  // namespace belfry::cluster
