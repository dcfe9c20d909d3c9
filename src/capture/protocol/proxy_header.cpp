#include "capture/protocol/proxy_header.h"

#include "capture/protocol/field_reader.h"

// A load balancer sends this header before the client's bytes, often in the same segment.
// https://www.haproxy.org/download/3.0/doc/proxy-protocol.txt

namespace belfry::capture {
namespace {

constexpr std::string_view PROXY_V1_PREFIX = "PROXY ";
constexpr size_t PROXY_V1_BYTES_MAX = 107;
constexpr std::string_view PROXY_V2_SIGNATURE{"\r\n\r\n\0\r\nQUIT\n", 12};

}  // namespace

Chunk without_proxy_header(Chunk chunk) {
    if (chunk.bytes.starts_with(PROXY_V1_PREFIX)) {
        const size_t end = chunk.bytes.substr(0, PROXY_V1_BYTES_MAX).find("\r\n");
        if (end != std::string_view::npos) chunk.bytes.remove_prefix(end + 2);
    } else if (chunk.bytes.starts_with(PROXY_V2_SIGNATURE)) {
        FieldReader in(chunk.bytes.substr(PROXY_V2_SIGNATURE.size()));
        in.bytes(2);  // version, command and address family
        in.bytes(in.be(2));
        if (in.ok()) chunk.bytes = in.rest();
    }
    return chunk;
}

}  // namespace belfry::capture
