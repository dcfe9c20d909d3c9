#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// Finagle's Mux session protocol. Fills `mux_events`.

[[nodiscard]] Match match_mux(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_mux_parser(const ParserOptions& options);

}  // namespace belfry::capture
