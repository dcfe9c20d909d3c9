#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// AMQP 0-9-1, as RabbitMQ speaks it. Fills `amqp_events`.

[[nodiscard]] Match match_amqp(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_amqp_parser(const ParserOptions& options);

}  // namespace belfry::capture
