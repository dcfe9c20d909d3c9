#pragma once

#include "base/result.h"
#include "ingest/logs/line_builder.h"

#include <cstdint>
#include <string_view>

namespace belfry::ingest::gelf {

/// Adds a message of Graylog's format (GELF 1.0 and 1.1):
///
///   {"version": "1.1", "host": "web01", "short_message": "..", "full_message": "..", "timestamp": 1795348800.123,
///    "level": 3, "_user_id": 9001}
///
/// `host` and `arrived_ns` (0: now) stand for those of a message without one. `invalid` for what is no such message.
[[nodiscard]] Status decode(std::string_view json, std::string_view host, int64_t arrived_ns, LineBuilder& to);

}  // namespace belfry::ingest::gelf
