#include "cluster/forwarding/late_changes.h"

#include "base/jitter.h"
#include "base/number.h"
#include "base/scope_exit.h"
#include "cluster/forwarding/retry_responses.h"
#include "http/deferred.h"

namespace belfry::cluster {
namespace {

constexpr int64_t CONFIRMATION_MS = 3'000;
constexpr int64_t EARLIER_DELETIONS_MS = 20'000;
constexpr int64_t DELETION_POLL_MS = 50;

// Earlier versions ignore these. Clients cannot set them, because a header name has no spaces.
constexpr const char* TICKET_HEADER = "proxy ticket";
constexpr const char* SENDER_HEADER = "proxy node";

bool is_deletion(const http::Route& route) {
    return route.method == "DELETE" || route.pattern.ends_with("/delete") || route.pattern.ends_with("/delete_series");
}

/// The same for all aliases of a path.
std::string target_of(const http::Request& request) {
    std::string_view path = request.path;
    if (path.ends_with('/')) path.remove_suffix(1);
    return fmt::format("{}/{}", request.identity.tenant, path.substr(path.rfind('/') + 1));
}

}  // namespace

LateChangeFence::LateChangeFence(Links& links)
    : links_(links), next_number_(static_cast<uint64_t>(random_between(1, INT64_MAX / 2))) {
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
    if (route.method == "GET" || (route.access != http::Access::change && route.access != http::Access::edit))
        return route.handler;
    return [this, deletes = is_deletion(route), handler = route.handler](const http::Request& request) {
        return deletes ? run_deletion(handler, request) : run_if_awaited(handler, request);
    };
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

http::Response LateChangeFence::run_deletion(const http::Handler& handler, const http::Request& request) {
    std::unique_lock lock(mutex_);
    const std::pair own{target_of(request), next_number_++};
    // It keeps its place across attempts, so that later deletions cannot starve it.
    const uint64_t ticket = http::deferral_ticket(request).value_or(0);
    const uint64_t place = ticket != 0 ? ticket : own.second;
    if (deletions_.lower_bound({own.first, 0}) != deletions_.lower_bound({own.first, place}))
        return http::defer(later("an earlier deletion is still running; retry this one before you write matching data"),
                           {.retry_ms = DELETION_POLL_MS, .timeout_ms = EARLIER_DELETIONS_MS, .ticket = place});
    // It counts as running before its confirmation, and therefore before its client can send a retry.
    if (request.headers.contains(TICKET_HEADER)) deletions_.insert(own);
    lock.unlock();
    const ScopeExit end([&] {
        lock.lock();
        deletions_.erase(own);
    });
    return run_if_awaited(handler, request);
}

}  // namespace belfry::cluster
