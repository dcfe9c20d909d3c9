#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

/// FastCGI 1.0 (https://fastcgi-archives.github.io/FastCGI_Specification.html), as between nginx and PHP-FPM. Its
/// requests are rows of `http_events`. Parameters other than the request line and the headers are not stored.
[[nodiscard]] Match match_fastcgi(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_fastcgi_parser(const ParserOptions& options);

}  // namespace belfry::capture
