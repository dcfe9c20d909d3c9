#include "cluster/routes.h"

#include "base/number.h"
#include "cluster/node.h"
#include "datapath/wal_status.h"
#include "http/route_table.h"

namespace belfry::cluster {
namespace {

std::string why_not_writable(const NodeApi& with) {
    if (const std::vector<std::string> reasons = with.readiness.reasons(); !reasons.empty()) return reasons.front();
    const queue::QueueStatus wal = with.wal.snapshot();
    if (datapath::is_stalled(wal)) return "the disk has stalled";
    if (!wal.write_error.empty()) return "writes to the write-ahead log are failing";  // the error may contain paths
    if (with.node != nullptr) return with.node->status().why_not_writable();
    return wal.disk_guard == queue::DiskGuard::full ? "the disk is full" : "";
}

http::Response probe(const NodeApi& with, const http::Request& request) {
    std::string failure = why_not_writable(with);
    if (failure.empty() && with.shards && request.param("ignore_shards") != "true" && !with.shards().is_writable)
        failure = "it cannot write to the shards; see `belfry shards status`";
    http::Response out;
    out.status = failure.empty() ? 200 : 503;
    out.content_type = "text/plain; charset=utf-8";
    out.body = failure.empty() ? "Belfry is writable.\n" : fmt::format("Belfry is not writable.\n{}\n", failure);
    out.set_header("Cache-Control", "no-store");
    return out;
}

http::Response list_nodes(const NodeApi& with, const http::Request& /*request*/) {
    if (with.node == nullptr) return http::json_response(report_nodes(std::nullopt));
    ClusterFacts facts = with.node->status().poll();
    if (with.shards) facts.shards = with.shards();
    return http::json_response(report_nodes(facts));
}

http::Response change_node(const NodeApi& with,
                           const http::Request& request,
                           const std::function<Status(NodeId)>& change) {
    if (with.node == nullptr)
        return http::error_response(make_error(Code::conflict, "this server is not part of a cluster"));
    const auto id = parse_uint(request.path_params.at("node"));
    if (!id || *id > UINT32_MAX) return http::error_response(make_error(Code::invalid, "the node ID must be a number"));
    const Status done = change(static_cast<NodeId>(*id));
    return done.ok() ? http::empty_response() : http::error_response(done.error());
}

http::Response move_leadership(const NodeApi& with, const http::Request& request) {
    return change_node(with, request, [&](NodeId id) { return with.node->move_leadership(id); });
}

http::Response remove_node(const NodeApi& with, const http::Request& request) {
    return change_node(with, request,
                       [&](NodeId id) { return with.node->membership().remove(id, request.identity.user); });
}

}  // namespace

void add_node_routes(http::Router& router, const NodeApi& api) {
    using http::Access;
    const http::RouteTable<NodeApi> rows = {
        {"GET", "/api/v1/belfry/nodes", Access::read, list_nodes, {.allows_stale_credentials = true}},
        {"GET", "/-/writable", Access::open, probe},
        {"POST", "/api/v1/belfry/nodes/:node/lead", "server.manage", move_leadership},
        {"DELETE", "/api/v1/belfry/nodes/:node", "server.manage", remove_node},
    };
    http::add_routes(router, api, rows);
}

}  // namespace belfry::cluster
