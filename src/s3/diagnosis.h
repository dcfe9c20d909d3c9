#pragma once

#include "base/result.h"
#include "http/fetch.h"
#include "s3/options.h"

#include <cstdint>

namespace belfry::s3 {

// Turns a failed request into an error that names the setting at fault. Its code says what helps:
//
//   unavailable, timeout   a retry
//   not_found              nothing: the object or the multipart upload does not exist (a missing bucket is `invalid`)
//   conflict               nothing: a precondition failed
//   invalid                a change of settings, credentials or permissions

/// For a response that is not a success. `credentials` are those that signed the request, and are redacted.
[[nodiscard]] Error diagnose_response(const http::FetchResponse& response,
                                      const Options& options,
                                      const Credentials& credentials,
                                      int64_t now_ms);
/// For a request that got no response.
[[nodiscard]] Error diagnose_connection(const Error& error, const Options& options);

/// The server is up, but asks for fewer requests.
[[nodiscard]] bool is_throttling(const http::FetchResponse& response);

}  // namespace belfry::s3
