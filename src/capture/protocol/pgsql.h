#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// PostgreSQL's frontend/backend protocol, version 3. Fills `pgsql_events`.

[[nodiscard]] Match match_pgsql(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_pgsql_parser(const ParserOptions& options);

}  // namespace belfry::capture
