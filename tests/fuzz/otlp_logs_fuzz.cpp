// Input: an OTLP ExportLogsServiceRequest, decoded both as protobuf and as JSON.
#include "codec/otlp_schema.h"
#include "fuzz/log_invariants.h"
#include "ingest/otlp/logs.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const auto check_protobuf = [](std::string_view message) {
        if (const auto lines = tests::decode_and_check_lines(message, ingest::otlp::decode_logs))
            tests::check_repeated_request(message, *lines, ingest::otlp::decode_logs);
    };
    const std::string_view message(reinterpret_cast<const char*>(input), size);
    check_protobuf(message);
    std::string converted;
    if (codec::json_to_protobuf(message, codec::export_logs_request(), converted).ok()) {
        INVARIANT(converted.size() <= 8 * size + 64, "conversion does not amplify the input");
        check_protobuf(converted);
    }
    return 0;
}
