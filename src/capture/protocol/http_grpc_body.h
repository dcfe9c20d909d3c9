#pragma once

#include <string>
#include <string_view>

namespace belfry::capture {

/// The messages at the beginning of a gRPC body, one per line, in Protobuf's text format with field numbers for names:
/// `1: "world" 2 { 1: 7 }`. The body may be truncated. `redact` hides map values and binary fields that have a secret name.
[[nodiscard]] std::string grpc_body_text(std::string_view body, size_t bytes_max, bool redact = true);

/// The last `grpc-status` in a part of a gRPC-Web body, which ends with its trailers. Empty if there is none.
[[nodiscard]] std::string_view grpc_web_status(std::string_view bytes);

}  // namespace belfry::capture
