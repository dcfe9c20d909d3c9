#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

/// Matches a ClientHello.
[[nodiscard]] Match match_tls(std::string_view bytes, Transport transport);
/// Emits the ClientHello with the server's answer and then reports `switched`, because the rest is encrypted.
[[nodiscard]] std::unique_ptr<Parser> make_tls_parser(const ParserOptions& options);

/// Whether the bytes begin with the header of an encrypted record.
[[nodiscard]] bool starts_tls_application_data(std::string_view bytes);

}  // namespace belfry::capture
