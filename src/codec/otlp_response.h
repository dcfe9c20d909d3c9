#pragma once

#include "codec/protobuf.h"

#include <cstdint>
#include <string_view>

namespace belfry::codec {

struct OtlpPartialSuccess {
    uint64_t rejected = 0;
    std::string_view message;  // valid as long as the response
};

/// Reads the protobuf response to an OTLP export of any signal.
[[nodiscard]] inline OtlpPartialSuccess read_otlp_response(std::string_view response) {
    OtlpPartialSuccess out;
    ProtoReader outer(response);
    if (!outer.next() || outer.field() != 1) return out;
    for (ProtoReader reader(outer.bytes()); reader.next();) {
        if (reader.field() == 1) out.rejected = reader.uint64();
        if (reader.field() == 2) out.message = reader.bytes();
    }
    return out;
}

}  // namespace belfry::codec
