// The gRPC methods of Pixie's cloud API and of its VizierService that its clients need to run a script.
#include "api/pixie/pixie_api.h"
#include "api/pixie/script_run.h"
#include "api/pixie/stream_slot.h"
#include "api/pixie/visibility.h"
#include "api/pixie/vizier_messages.h"
#include "base/hash.h"
#include "codec/protobuf.h"
#include "http/grpc_stream.h"
#include "http/live_body.h"
#include "http/permission.h"

namespace belfry::pixie {
namespace {

constexpr http::GrpcLimits VIZIER_LIMITS{.message_bytes_max = 4 << 20, .ratio_max = 1'000};
constexpr uint64_t CS_HEALTHY = 1;

table::Uint128 uuid_from(std::string_view seed) {
    return {.high = hash64(seed, 1), .low = hash64(seed, 2)};
}

http::Response frames_response(std::string frames) {
    return http::grpc_response({.body = std::move(frames), .framed = true});
}

http::Response status_response(const Error& error) {
    return http::grpc_response(http::GrpcReply::refuse(http::grpc_code(error), error.message));
}

/// There is one cluster, whichever ID the client asks for.
///   GetClusterInfoResponse   1 clusters* (1 id (2 high_bits   3 low_bits)   2 status   6 cluster_name   8 vizier_version
///                                         9 pretty_cluster_name)
http::Response get_cluster_info(const PxlParts& parts, const http::Request& request, std::string_view) {
    const table::Uint128 uuid = uuid_from(parts.catalog.instance_id());
    std::string id;
    codec::ProtoWriter(id).varint(2, uuid.high);
    codec::ProtoWriter(id).varint(3, uuid.low);
    std::string name = environment_for(parts, request.identity).metadata->host_name;
    if (name.empty()) name = "belfry";
    std::string cluster;
    codec::ProtoWriter fields(cluster);
    fields.bytes(1, id);
    fields.varint(2, CS_HEALTHY);
    fields.bytes(6, name);
    fields.bytes(8, parts.version);
    fields.bytes(9, name);
    http::GrpcReply reply;
    codec::ProtoWriter(reply.body).bytes(1, cluster);
    return http::grpc_response(std::move(reply));
}

http::Response execute_script(const PxlParts& parts, const http::Request& request, std::string_view message) {
    const Result<pxl::Script> script = decode_execute_request(message);
    if (!script.ok()) return status_response(script.error());
    const std::string query_id = table::to_text(uuid_from(catalog::random_text(26)));
    http::Response response = frames_response("");
    std::optional<pxl::SourcePosition> position;
    const Status ran = run_script(parts, request, {.script = *script}, vizier_encoder(query_id), response, position);
    if (ran.ok()) return response;
    // Clients expect a compile error in a call that ends with OK.
    return position ? frames_response(compiler_error_frame(ran.error(), *position, script->text))
                    : status_response(ran.error());
}

/// Sends an OK status periodically until the client cancels the call.
http::Response health_check(const PxlParts& parts, const http::Request& request, std::string_view) {
    constexpr int64_t IDLE_MS = 500;  // also the longest delay of a shutdown
    Result<std::shared_ptr<void>> slot = take_stream_slot(parts.open_streams, request.identity.tenant);
    if (!slot.ok()) return status_response(slot.error());
    const auto poll = [&clock = parts.clock, held = *std::move(slot),
                       sent_ms = parts.clock.monotonic_ms()](std::string& out) mutable {
        if (clock.monotonic_ms() - sent_ms < HEARTBEAT_MS) return true;
        sent_ms = clock.monotonic_ms();
        out += status_frame(nullptr);
        return true;
    };
    http::Response response = frames_response(status_frame(nullptr));
    response.more = http::LiveBody{.poll = poll,
                                   .abort = [](const Error& reason, std::string& out) { out += status_frame(&reason); },
                                   .idle_ms = IDLE_MS};
    return response;
}

}  // namespace

void add_vizier_methods(http::Router& router, const PxlParts& parts) {
    struct Method {
        const char* path;
        http::Response (*call)(const PxlParts& parts, const http::Request& request, std::string_view message);
    };
    static constexpr Method METHODS[] = {
        {"/px.cloudapi.VizierClusterInfo/GetClusterInfo", get_cluster_info},
        {"/px.api.vizierpb.VizierService/ExecuteScript", execute_script},
        {"/px.api.vizierpb.VizierService/HealthCheck", health_check},
    };
    for (const Method& method : METHODS)
        http::add_grpc_stream(router, method.path, method.call == execute_script ? "pxl.run" : "pxl.read",
                              std::bind_front(method.call, parts), VIZIER_LIMITS);
}

}  // namespace belfry::pixie
