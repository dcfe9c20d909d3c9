// What one node of a cluster gets from another: pieces, greetings, answers and passed requests. What can be read is the same
// when it is written and read again.
#include "cluster/forwarding/forwarded_request.h"
#include "cluster/links/link_format.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    if (count == 0) return 0;
    const std::string_view text(reinterpret_cast<const char*>(bytes) + 1, count - 1);
    switch (bytes[0] % 4) {
        case 0: {
            if (text.size() < cluster::PIECE_HEADER_BYTES) return 0;
            const auto header = cluster::read_piece_header(text.substr(0, cluster::PIECE_HEADER_BYTES));
            if (header.ok() && header->bytes > cluster::PIECE_BYTES_MAX) __builtin_trap();
            return 0;
        }
        case 1: {
            const auto greeting = cluster::decode_greeting(text);
            if (!greeting.ok()) return 0;
            const std::string again = cluster::encode_greeting(*greeting);
            if (cluster::encode_greeting(cluster::decode_greeting(again).value()) != again) __builtin_trap();
            return 0;
        }
        case 2: {
            const auto request = cluster::decode_request(text);
            if (!request.ok()) return 0;
            const std::string again = cluster::encode_request(*request);
            if (cluster::encode_request(cluster::decode_request(again).value()) != again) __builtin_trap();
            return 0;
        }
        default: {
            (void)cluster::decode_answer(text);
            const auto answer = cluster::decode_forwarded_response(text);
            if (!answer.ok()) return 0;
            const std::string again = cluster::encode_forwarded_response(*answer);
            if (cluster::encode_forwarded_response(cluster::decode_forwarded_response(again).value()) != again)
                __builtin_trap();
            return 0;
        }
    }
}
