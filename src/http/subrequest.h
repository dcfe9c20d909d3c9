#pragma once

#include "http/access.h"

#include <string>

namespace belfry::http {

/// Runs the GET route at `path` (not percent-encoded) on this thread, with the caller's identity, cancellation and query
/// slot. It is authorized and audited like any request. The response has its whole body, or is an error if that would
/// exceed `body_bytes_max`. `router` is the server's, not that of a leader-only component. With `json_body`,
/// it runs a POST route that reads.
[[nodiscard]] Response run_subrequest(const Router& router,
                                      const AccessPolicy& policy,
                                      const Request& caller,
                                      std::string path,
                                      Params query,
                                      size_t body_bytes_max = 16 << 20,
                                      std::string json_body = {});

}  // namespace belfry::http
