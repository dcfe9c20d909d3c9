#include "capture/protocol/dns.h"
#include "capture/protocol/http1.h"
#include "capture/protocol/http2.h"
#include "capture/protocol/parser.h"
#include "capture/protocol/tls.h"

namespace belfry::capture {

std::span<const ProtocolSpec> protocols() {
    static constexpr ProtocolSpec SPECS[] = {
        {Protocol::http, "http", match_http1, make_http1_parser},
        {Protocol::tls, "tls", match_tls, make_tls_parser},
        {Protocol::http2, "http2", match_http2, make_http2_parser},
        {Protocol::dns, "dns", match_dns, make_dns_parser},
    };
    return SPECS;
}

}  // namespace belfry::capture
