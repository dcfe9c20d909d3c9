#include "codec/zstd_prefix.h"
#include "forward/uplink/checkpoint.h"
#include "forward/uplink/format.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t size) {
    using namespace belfry;
    constexpr uint64_t BYTES_MAX = 1 << 20;
    const std::string_view input(reinterpret_cast<const char*>(bytes), size);
    if (const auto envelope = forward::decode_envelope(input); envelope.ok())
        (void)codec::decompress_with_prefix(envelope->frame, envelope->key, BYTES_MAX).ok();
    if (const auto request = forward::from_columns(input, BYTES_MAX); request.ok())
        if (!forward::from_columns(forward::to_columns(*request), UINT64_MAX).ok()) __builtin_trap();
    if (const auto checkpoint = forward::Checkpoint::decode(input); checkpoint.ok())
        if (forward::Checkpoint::decode(checkpoint->encode()).value().encode() != checkpoint->encode())
            __builtin_trap();
    return 0;
}
