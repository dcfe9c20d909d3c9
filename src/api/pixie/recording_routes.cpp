#include "api/pixie/recording_routes.h"

#include "base/json.h"
#include "base/number.h"
#include "http/permission.h"
#include "http/route_table.h"

namespace belfry::pixie {
namespace {

constexpr int64_t RECORDING_MS = 900'000;
/// A task is this prefix and a JSON object. A script's task begins with its protocol version instead.
constexpr std::string_view RECORDING_TASK = "record ";

std::string recording_task_body(const http::Request& request) {
    JsonWriter json;
    json.begin_object().field("method", request.method).field("service", request.path_params.at("service"));
    for (const char* name : {"service_namespace", "environment"})
        if (const std::optional<std::string> value = request.param(name)) json.field(name, *value);
    return std::string(RECORDING_TASK) + json.end_object().take();
}

Result<http::Response> serve_recording(const PxlParts& parts, const http::Request& request) {
    const fleet::Task task{.tenant = request.identity.tenant,
                           .body = recording_task_body(request),
                           .timeout_ms = parts.fleet.timeout_ms,
                           .includes_servers = http::sees_capture(request.identity)};
    std::vector<fleet::NodeResponse> nodes;
    if (parts.fleet.reaches_other_nodes && parts.fleet.reaches_other_nodes(request.identity)) {
        query::Budget budget(parts.limits, parts.clock);
        Result<std::vector<fleet::NodeResponse>> others = fleet::read_all(*parts.fleet.start(task, budget));
        // Some may have begun to record, so the request succeeds and is audited.
        if (others.ok())
            nodes = *std::move(others);
        else
            nodes.push_back({.name = "other nodes", .body = others.error()});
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
    const JsonView task = TRY(JsonView::parse(body.substr(RECORDING_TASK.size())));
    const std::string method = task.string_or("method", "");
    const table::ServiceSelector service{.name = task.string_or("service", ""),
                                         .name_space = task.get("service_namespace").as_string(),
                                         .environment = task.get("environment").as_string()};
    if (service.name.empty()) return make_error(Code::invalid, "a recording needs a service");
    if (!allows_payloads) return make_error(Code::invalid, "agent.payloads is off");
    if (!parts.record) return std::string();
    std::optional<int64_t> duration_ms;
    if (method == "PUT" || method == "DELETE") duration_ms = method == "PUT" ? RECORDING_MS : 0;
    const std::optional<int64_t> remaining_ms = TRY(parts.record(service, duration_ms));
    return remaining_ms ? std::to_string(*remaining_ms) : std::string();
}

void add_recording_routes(http::Router& router, const PxlParts& parts) {
    static constexpr std::string_view SCOPE[] = {"service_namespace", "environment"};
    http::add_routes<PxlParts>(router, parts,
                               {{"GET", "/api/v1/capture/recordings/:service", "pxl.read", serve_recording},
                                {"PUT DELETE",
                                 "/api/v1/capture/recordings/:service",
                                 "pxl.record",
                                 serve_recording,
                                 {.audited_parameters = SCOPE}}});
}

}  // namespace belfry::pixie
