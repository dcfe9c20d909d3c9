#pragma once

#include "query/pxl/plan_split.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::pixie {

// The task and the response of a distributed script. The formats are in docs/internals/fleet.md.

struct FragmentRequest {
    std::string fragments;  // from `pxl::encode_fragments`
    pxl::MetadataNeeds needs;
    bool streams_only = false;  // a later round
    bool sees_payloads = false;

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<FragmentRequest> decode(std::string_view bytes);
};

/// Follows a node's batches.
struct FragmentTrailer {
    uint64_t rows_scanned = 0;
    uint64_t bytes_scanned = 0;
    std::optional<int64_t> complete_since_ns;
    std::vector<std::string> warnings;
    std::string cursors;           // the node gets them back in the next round
    std::string metadata;          // from `pxl::encode_metadata`
    int64_t clock_ns = INT64_MAX;  // the node's time before its scans

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<FragmentTrailer> decode(std::string_view bytes);
};

/// A response is a sequence of compressed frames. A batch has the number of its fragment as its tag.
inline constexpr uint64_t TRAILER_TAG = UINT32_MAX;
/// Once a response exceeds this size, the node sends its metadata early, and the merge may begin before the trailer.
inline constexpr size_t LARGE_RESPONSE_BYTES = 1 << 20;
inline constexpr uint64_t METADATA_TAG = TRAILER_TAG - 1;
/// In a large response: the numbers of fragments that have no more batches, so that the merge can proceed to the next.
inline constexpr uint64_t ENDED_FRAGMENTS_TAG = TRAILER_TAG - 2;

struct ResponseFrame {
    uint64_t tag = 0;
    std::string_view compressed;

    [[nodiscard]] static std::string encode(uint64_t tag, std::string_view content);
    [[nodiscard]] Result<std::string> content() const;
};
/// Removes the first frame from `bytes`, and points into them. None if it is not complete.
[[nodiscard]] std::optional<ResponseFrame> take_frame(std::string_view& bytes);

}  // namespace belfry::pixie
