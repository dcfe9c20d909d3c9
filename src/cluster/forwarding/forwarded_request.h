#pragma once

#include "base/result.h"
#include "http/message.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

// A request of a user that the leader answers in place of the node that got it: who asks was found out there. Binary, as
// base/bytes.h writes it: a version, then the fields in the order of the structs.

struct ForwardedRequest {
    std::string pattern;  // of its route, with `request.method`
    uint64_t upload = 0;  // of a long body that comes in blocks: the same for all of them; 0: the one and only
    http::Request request;
};

struct ForwardedResponse {
    http::Response response;  // whole: `more` is null
    /// The end of each of Belfry's topics when it was made: whoever has applied that far sees what was changed.
    std::vector<uint64_t> ends;
};

[[nodiscard]] std::string encode_request(const ForwardedRequest& passed);
[[nodiscard]] Result<ForwardedRequest> decode_request(std::string_view bytes);
[[nodiscard]] std::string encode_forwarded_response(const ForwardedResponse& answer);
[[nodiscard]] Result<ForwardedResponse> decode_forwarded_response(std::string_view bytes);

}  // namespace belfry::cluster
