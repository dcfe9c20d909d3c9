#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

[[nodiscard]] Match match_dns(std::string_view bytes, Transport transport);
[[nodiscard]] std::unique_ptr<Parser> make_dns_parser(const ParserOptions& options);
/// Reports the pending queries as failed, because their server is unreachable. Ignores parsers of other protocols.
void fail_dns_queries(Parser& parser, int64_t time_ns, ExchangeSink& sink);

}  // namespace belfry::capture
