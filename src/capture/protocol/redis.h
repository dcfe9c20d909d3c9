#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// RESP2, RESP3 and inline commands of Redis and Valkey. Fills `redis_events`.

[[nodiscard]] Match match_redis(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_redis_parser(const ParserOptions& options);

}  // namespace belfry::capture
