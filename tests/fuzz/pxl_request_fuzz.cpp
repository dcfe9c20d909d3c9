// Input: the body of POST /api/v1/pxl, or an ExecuteScriptRequest. Either is decoded or rejected.
#include "api/pixie/script_request.h"
#include "api/pixie/vizier_messages.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    const auto find = [bytes](std::string_view) -> Result<pixie::NamedScript> {
        return pixie::NamedScript{.vis = std::string(bytes)};
    };
    if (const auto request = pixie::parse_script_request(bytes, find); request.ok())
        for (const pxl::EntryPoint& entry : request->script.entry_points)
            if (entry.function.empty()) __builtin_trap();
    if (const auto script = pixie::decode_execute_request(bytes); script.ok() && script->text.size() > size)
        __builtin_trap();
    return 0;
}
