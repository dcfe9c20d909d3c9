#include "cluster/forwarding/leader_proxy.h"

#include "api/query_warnings.h"
#include "base/log.h"
#include "http/deferred.h"

namespace belfry::cluster {
namespace {

using http::Access;

constexpr int64_t RETRY_MS = 20;
constexpr int64_t TAKEOVER_MS = 3'000;  // an election and the start of the leader's components, on a busy machine

/// Older releases assume that only an admin of the installation reaches a `change` route. For other callers, the forwarded
/// pattern has this suffix, so that an older leader rejects the request instead of, for example, creating an admin key.
constexpr const char* FOR_TENANT_ROLES = " for per-tenant roles";

std::string forwarded_pattern(const http::Route& route, const http::Identity& caller) {
    return route.access == Access::change && caller.tenant_bound ? route.pattern + FOR_TENANT_ROLES : route.pattern;
}

bool was_carried_out(const http::Response& response) {
    return response.status != 503 || !response.has_header(LeaderProxy::NOT_HERE);
}

void mark_as_stale(const http::Route& route, http::Response& response) {
    const std::vector<std::string> warnings = {
        "the result may be stale: this node cannot confirm that it has all acknowledged writes"};
    // Belfry's other routes return documents and stored bodies, which must stay unchanged.
    if (route.is_native() && route.options.warnings != http::WarningField::always)
        api::put_warning_header(warnings, response);
    else
        api::put_warnings(route, warnings, response);
}

/// In the memory of a long body whose blocks go to another node: its number there.
struct PassedUpload {
    uint64_t number = 0;
};

/// What the handler knew of the blocks before is at the node that led then.
http::Response begun_elsewhere() {
    return later("the leader changed during this upload; resend the whole request");
}

/// What a handler throws is an answer, too: there is no runner around it here.
http::Response run_safely(const http::Handler& handler, const http::Request& request) {
    try {
        return handler(request);
    } catch (const std::exception& error) {
        log_error("cluster", "a request handler threw an exception", {{"what", error.what()}, {"path", request.path}});
        return http::error_response(500, "internal", "internal error; see the leader's server log");
    }
}

/// The whole body of an answer that is made part by part.
Status collect(http::Response& response) {
    if (!response.more) return {};
    while (TRY(response.more(response.body)))
        if (response.body.size() > LeaderProxy::ANSWER_BYTES_MAX)
            return make_error(Code::too_large,
                              "a response larger than {} bytes cannot be proxied: send the request to the leader",
                              LeaderProxy::ANSWER_BYTES_MAX);
    response.more = nullptr;
    return {};
}

}  // namespace

bool runs_at_leader(const http::Route& route) {
    return route.placement() == http::Placement::leader;
}

LeaderProxy::~LeaderProxy() {
    parts_.links.rpc_server().set_handler(Call::request, nullptr);
    parts_.links.rpc_server().set_handler(Call::ingest, nullptr);
}

http::Handler LeaderProxy::wrap(const http::Route& route) {
    const bool always = runs_at_leader(route);
    const bool waits = parts_.before_read && route.placement() == http::Placement::any_node;
    const bool changes = route.access != Access::ingest;
    const bool can_defer = !route.options.grpc && !route.options.long_body;
    return [=, this, inner = fence_.wrap(route)](const http::Request& request) {
        if (!always) {
            const bool is_fresh = !waits || parts_.before_read();
            // what only the leader's engines know, this node's routes say so themselves
            http::Response here = inner(request);
            if (!is_fresh) mark_as_stale(route, here);
            if (was_carried_out(here)) return here;
        }
        http::Response out = run_at_leader(forwarded_pattern(route, request.identity), inner, request, changes);
        if (was_carried_out(out) || !can_defer) return out;
        return http::defer(
            std::move(out),
            {.retry_ms = RETRY_MS, .timeout_ms = TAKEOVER_MS, .ticket = http::deferral_ticket(request).value_or(0)});
    };
}

http::Response LeaderProxy::run_at_leader(const std::string& pattern,
                                          const http::Handler& inner,
                                          const http::Request& request,
                                          bool changes) {
    const Leader leader = parts_.leader();
    if (leader.here) {
        // A shard accepts a former leader's writes until it has a record of the new one.
        if (parts_.has_shards && !changes && !leader.has_lease)
            return not_carried_out("this node cannot confirm that it is still the leader; try again");
        const std::any* memory = request.block.memory;
        const bool was_passed_on = memory != nullptr && std::any_cast<PassedUpload>(memory) != nullptr;
        return was_passed_on ? begun_elsewhere() : inner(request);
    }
    if (leader.node != 0 && leader.node != parts_.links.self()) return forward(pattern, leader.node, request, changes);
    // This node may be cut off. Collectors retry by themselves, and may reach another node.
    const auto answer = changes || leader.node != 0 ? not_carried_out : later;
    return answer("the cluster has no leader at the moment; try again");
}

http::Response LeaderProxy::forward(const std::string& pattern,
                                    NodeId leader,
                                    const http::Request& request,
                                    bool changes) {
    ForwardedRequest passed{.pattern = pattern, .request = request};
    if (std::any* memory = request.block.memory) {
        if (!memory->has_value()) *memory = PassedUpload{next_upload_.fetch_add(1)};
        const auto* upload = std::any_cast<PassedUpload>(memory);
        if (upload == nullptr) return begun_elsewhere();
        passed.upload = upload->number;
    }
    const Call call = parts_.has_shards && !changes ? Call::ingest : Call::request;
    const auto send = [&] { return parts_.links.call(leader, call, encode_request(passed), ANSWER_MS); };
    const Result<std::string> bytes = changes ? fence_.await(passed.request, send) : send();
    if (!bytes.ok() && bytes.error().code == Code::too_large) return http::error_response(bytes.error());
    if (!bytes.ok()) {
        const auto answer = bytes.error().code == Code::try_again ? not_carried_out : later;
        return answer("the cluster leader is unavailable: " + bytes.error().message);
    }
    Result<ForwardedResponse> answer = decode_forwarded_response(*bytes);
    if (!answer.ok()) return http::error_response(answer.error());
    // who has changed something, or logged in, finds it here at once; samples are waited for by who reads
    if (changes && answer->response.status < 300) parts_.wait_for(answer->ends);
    return std::move(answer->response);
}

void LeaderProxy::serve_forwarded(const http::Router& router) {
    for (const http::Route& route : router.routes()) {
        routes_[{route.method, route.pattern}] = &route;
        if (route.access == Access::change) routes_[{route.method, route.pattern + FOR_TENANT_ROLES}] = &route;
    }
    RpcServer& rpc = parts_.links.rpc_server();
    if (parts_.has_shards) rpc.start_ingestion_threads();
    for (const Call call : {Call::request, Call::ingest})
        rpc.set_handler(call, [this](NodeId from, const std::string& bytes) { return answer(from, bytes); });
}

Result<std::string> LeaderProxy::answer(NodeId from, std::string_view bytes) {
    if (!parts_.leader().here) return make_error(Code::try_again, "this node is no longer the leader");
    ForwardedRequest passed = TRY(decode_request(bytes));
    const auto route = routes_.find({passed.request.method == "HEAD" ? "GET" : passed.request.method, passed.pattern});
    if (route == routes_.end())
        return make_error(Code::not_found, "the leader's version does not support {} {}", passed.request.method,
                          passed.pattern);
    LateChangeFence::set_sender(passed.request, from);
    ForwardedResponse out{.response = run(route->second->handler, from, passed)};
    TRY(collect(out.response));
    out.ends = parts_.ends();
    return encode_forwarded_response(out);
}

http::Response LeaderProxy::run(const http::Handler& handler, NodeId from, ForwardedRequest& passed) {
    if (passed.upload == 0) return run_safely(handler, passed.request);
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const std::pair key{from, passed.upload};
    std::shared_ptr<Upload> upload;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(uploads_, [&](const auto& one) { return now_ms - one.second->used_ms > UPLOAD_MS; });
        // A node numbers them anew after a restart: the first block never belongs to what is there.
        const bool is_first = passed.request.block.lines_before == 0;
        if (!is_first && !uploads_.contains(key)) return begun_elsewhere();
        auto& place = uploads_[key];
        if (is_first) place = std::make_shared<Upload>();
        place->used_ms = now_ms;
        upload = place;
    }
    passed.request.block.memory = &upload->memory;
    http::Response out = run_safely(handler, passed.request);
    if (passed.request.block.last || out.status >= 300) {
        const std::lock_guard lock(mutex_);
        uploads_.erase(key);
    }
    return out;
}

}  // namespace belfry::cluster
