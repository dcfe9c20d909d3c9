#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// The NATS client protocol. Fills `nats_events.beta`.

[[nodiscard]] Match match_nats(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_nats_parser(const ParserOptions& options);

}  // namespace belfry::capture
