#include "api/pixie/recording_routes.h"

#include "base/json.h"
#include "base/number.h"
#include "http/permission.h"
#include "http/route_table.h"

namespace belfry::pixie {
namespace {

constexpr int64_t RECORDING_MS = 900'000;
/// A task is this, an HTTP method, a space and the service. A script's task begins with its protocol version instead.
constexpr std::string_view RECORDING_TASK = "record ";

Result<http::Response> serve_recording(const PxlParts& parts, const http::Request& request) {
    const fleet::Task task{
        .tenant = request.identity.tenant,
        .body = fmt::format("{}{} {}", RECORDING_TASK, request.method, request.path_params.at("service")),
        .timeout_ms = parts.fleet.timeout_ms,
        .includes_servers = http::sees_capture(request.identity)};
    std::vector<fleet::NodeResponse> nodes;
    if (parts.fleet.reaches_other_nodes && parts.fleet.reaches_other_nodes(request.identity)) {
        query::Budget budget(parts.limits, parts.clock);
        Result<std::vector<fleet::NodeResponse>> others = fleet::read_all(*parts.fleet.start(task, budget));
        // Some may have begun to record, so the request succeeds and is audited.
        nodes = others.ok() ? *std::move(others)
                            : std::vector<fleet::NodeResponse>{{.name = "other nodes", .body = others.error()}};
    }
    if (task.includes_servers)
        nodes.push_back({.name = parts.metadata()->host_name, .body = run_recording_task(parts, true, task.body)});

    int64_t remaining_ms = 0;
    uint64_t node_count = 0;
    JsonWriter json;
    json.begin_object().key("warnings").begin_array();
    for (const fleet::NodeResponse& node : nodes) {
        if (!node.body.ok()) {
            json.string(fmt::format("{}: {}", node.name, node.body.error().message));
        } else if (const std::optional<int64_t> node_ms = parse_int(*node.body)) {
            remaining_ms = std::max(remaining_ms, *node_ms);
            ++node_count;
        }
    }
    json.end_array().field("nodes", node_count).field("remaining_ms", remaining_ms);
    return http::json_response(json.end_object().take());
}

}  // namespace

bool is_recording_task(std::string_view body) {
    return body.starts_with(RECORDING_TASK);
}

Result<std::string> run_recording_task(const PxlParts& parts, bool allows_payloads, std::string_view body) {
    body.remove_prefix(RECORDING_TASK.size());
    const std::string_view method = body.substr(0, body.find(' '));
    const std::string_view service = body.substr(std::min(method.size() + 1, body.size()));
    if (!allows_payloads) return make_error(Code::invalid, "agent.payloads is off");
    if (!parts.record) return std::string();
    std::optional<int64_t> duration_ms;
    if (method == "PUT" || method == "DELETE") duration_ms = method == "PUT" ? RECORDING_MS : 0;
    const std::optional<int64_t> remaining_ms = TRY(parts.record(service, duration_ms));
    return remaining_ms ? std::to_string(*remaining_ms) : std::string();
}

void add_recording_routes(http::Router& router, const PxlParts& parts) {
    http::add_routes<PxlParts>(router, parts,
                               {{"GET", "/api/v1/capture/recordings/:service", "pxl.read", serve_recording},
                                {"PUT DELETE", "/api/v1/capture/recordings/:service", "pxl.record", serve_recording}});
}

}  // namespace belfry::pixie
