#pragma once

#include "base/json.h"

#include <string_view>

namespace belfry::api {

/// The signed part of a JSON Web Signature (RFC 7515), with the decoded signature.
struct SignedText {
    std::string_view algorithm;
    std::string_view text;
    std::string_view signature;
};

/// RS, PS and ES with SHA-2, and Ed25519. Never `none` or an HMAC.
[[nodiscard]] bool is_signature_algorithm(std::string_view name);
/// False also if the JSON Web Key is malformed, too short or meant for another algorithm or use.
[[nodiscard]] bool verify_signature(const SignedText& message, const JsonView& jwk);

}  // namespace belfry::api
