#pragma once

#include "capture/protocol/http_message.h"
#include "capture/protocol/parser.h"

namespace belfry::capture {

/// Matches the connection preface or, on an older connection, valid frames up to a header block.
[[nodiscard]] Match match_http2(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_http2_parser(const ParserOptions& options);
/// Continues after `Upgrade: h2c`, whose request becomes stream 1.
[[nodiscard]] std::unique_ptr<Parser> make_upgraded_http2_parser(const ParserOptions& options, HttpMessage request);

}  // namespace belfry::capture
