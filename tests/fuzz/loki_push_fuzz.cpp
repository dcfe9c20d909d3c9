// Input: the decompressed body of a Loki push request, decoded both as protobuf and as JSON.
#include "fuzz/log_invariants.h"
#include "ingest/loki/decode.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view message(reinterpret_cast<const char*>(input), size);
    if (const auto lines = tests::decode_and_check_lines(message, ingest::loki::decode_protobuf))
        tests::check_repeated_request(message, *lines, ingest::loki::decode_protobuf);
    tests::decode_and_check_lines(message, ingest::loki::decode_json);
    return 0;
}
