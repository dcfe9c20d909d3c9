#pragma once

#include "http/grpc.h"

namespace belfry::http {

/// A gRPC method that builds its own response, so that it can stream messages through `Response::more`. It starts from
/// `grpc_response`; any HTTP error response is converted to a gRPC status.
using GrpcStreamMethod = std::function<Response(const Request& request, std::string_view message)>;

void add_grpc_stream(Router& router, std::string path, Policy access, GrpcStreamMethod method, GrpcLimits limits);

}  // namespace belfry::http
