#pragma once

#include "api/pixie/result_encoder.h"
#include "query/pxl/compiler.h"

#include <memory>
#include <string>
#include <string_view>

// The protobuf messages of Pixie's VizierService (vizierapi.proto). Responses are returned as gRPC frames.

namespace belfry::pixie {

[[nodiscard]] Result<pxl::Script> decode_execute_request(std::string_view message);

/// ExecuteScriptResponse messages, each with exactly one of metadata, batch and statistics.
[[nodiscard]] std::unique_ptr<ResultEncoder> vizier_encoder(const std::string& query_id);
/// An ExecuteScriptResponse whose status has a CompilerError.
[[nodiscard]] std::string compiler_error_frame(const Error& error,
                                               const pxl::SourcePosition& position,
                                               std::string_view script);
/// A HealthCheckResponse or an ExecuteScriptResponse with only a status. Null is OK.
[[nodiscard]] std::string status_frame(const Error* error);

}  // namespace belfry::pixie
