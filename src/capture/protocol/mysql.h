#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// The client/server protocol of MySQL and MariaDB. Fills `mysql_events`.

[[nodiscard]] Match match_mysql(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_mysql_parser(const ParserOptions& options);

}  // namespace belfry::capture
