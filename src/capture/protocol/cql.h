#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// Versions 3 to 5 of Cassandra's native protocol. Fills `cql_events`.

[[nodiscard]] Match match_cql(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_cql_parser(const ParserOptions& options);

}  // namespace belfry::capture
