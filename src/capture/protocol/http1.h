#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

[[nodiscard]] Match match_http1(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_http1_parser(const ParserOptions& options);

}  // namespace belfry::capture
