#pragma once

#include "base/json.h"
#include "base/result.h"
#include "ingest/traces/span_builder.h"

namespace belfry::ingest::zipkin {

// Zipkin's JSON, a list of spans. Version 2:
//
//   {"traceId": 1-32 hex, "id": 1-16 hex, "parentId", "name", "kind": "CLIENT" | "SERVER" | "PRODUCER" | "CONSUMER",
//    "timestamp": us, "duration": us, "localEndpoint": {"serviceName", "ipv4", "ipv6", "port"}, "remoteEndpoint",
//    "annotations": [{"timestamp", "value"}], "tags": {"key": "value"}, "debug": bool, "shared": bool}
//
// Version 1 has no kind: it follows from "annotations": [{"timestamp", "value", "endpoint"}] (see SpanV1). Tags are
// "binaryAnnotations": [{"key", "value", "endpoint"}].
//
// Endpoints become service.name, peer.service and network.*.address and port; "shared" is the attribute zipkin.shared.

/// Adds the spans to `to`. Malformed ones get IDs of zeros, so that the writer rejects them individually.
[[nodiscard]] Status decode_v2(const JsonView& spans, SpanBuilder& to);
[[nodiscard]] Status decode_v1(const JsonView& spans, SpanBuilder& to);

}  // namespace belfry::ingest::zipkin
