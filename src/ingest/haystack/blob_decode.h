#pragma once

#include "base/result.h"
#include "model/blob.h"

#include <string_view>

namespace belfry::ingest::haystack {

// What Haystack's clients send to its blob agent, by field number:
//
//   Blob               1 key   2 metadata* { 1 key   2 value }   3 content
//   Blob of Node's     1 client (the service)   2 eventid (of the span)   3 requestid   4 transactionid (of the trace)
//   older client       5 timestamp ms   6 contentType   7 content   8 blobType (0 request, 1 response)
//
// Belfry also takes the metadata `trace-id` and `span-id`, which say whose a blob is; otherwise only the span's attribute does
// that has its key. The older client has no key: it puts /getBlob/SERVICE/REQUEST/TRACE/PARENT/SPAN into the span.
// A forwarding Belfry adds the fields 16 trace ID and 17 span ID, as bytes.

[[nodiscard]] Result<model::Blob> decode_blob(std::string_view message);

}  // namespace belfry::ingest::haystack
