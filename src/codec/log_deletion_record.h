#pragma once

#include "codec/log_lines_record.h"

#include <optional>
#include <string_view>

namespace belfry::codec {

/// Decodes a record of topic `logs` if it is a deletion. Other records cost only a look at their first two bytes.
[[nodiscard]] inline std::optional<DecodedLogs> decode_if_log_deletion(std::string_view bytes) {
    if (bytes.size() < 2 || bytes[0] != 2 || bytes[1] < 2 || bytes[1] > 4) return std::nullopt;  // format, coding
    Result<DecodedLogs> decoded = decode_log_record(bytes);
    if (!decoded.ok() || !decoded->deletion) return std::nullopt;
    return *std::move(decoded);
}

}  // namespace belfry::codec
