#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

// MongoDB's wire protocol. Fills `mongodb_events`.

[[nodiscard]] Match match_mongodb(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_mongodb_parser(const ParserOptions& options);

}  // namespace belfry::capture
