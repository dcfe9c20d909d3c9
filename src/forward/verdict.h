#pragma once

#include <cstdint>

namespace belfry::forward {

/// What a sender does with a request after the response.
enum class Verdict : uint8_t { taken, dropped, split, again };

/// Only a response about the content justifies dropping it. Authentication and routing errors, including redirects, end
/// when an operator corrects the key, the URL or the proxy, so the data waits.
[[nodiscard]] constexpr Verdict judge(int status) {
    if (status / 100 == 2) return Verdict::taken;
    if (status == 413) return Verdict::split;
    // Thanos answers out-of-order samples with 409, and Monasca invalid metrics with 422.
    return status == 400 || status == 409 || status == 422 ? Verdict::dropped : Verdict::again;
}

}  // namespace belfry::forward
