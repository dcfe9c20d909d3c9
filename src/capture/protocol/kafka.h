#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// Kafka's wire protocol. Fills `kafka_events.beta`.

[[nodiscard]] Match match_kafka(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_kafka_parser(const ParserOptions& options);

}  // namespace belfry::capture
