#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

[[nodiscard]] Match match_dns(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_dns_parser(const ParserOptions& options);

}  // namespace belfry::capture
