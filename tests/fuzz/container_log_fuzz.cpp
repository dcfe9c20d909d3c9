// Input: a container's log stream. How it is split into reads must not change the lines.
#include "ingest/containers/log_stream.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    for (const bool has_tty : {false, true}) {
        const auto decode = [&](size_t split) {
            containers::LogStreamDecoder decoder(has_tty, containers::LogCursor::parse(bytes));
            std::string lines;
            if (decoder.feed(bytes.substr(0, split), lines).ok() && decoder.feed(bytes.substr(split), lines).ok())
                decoder.finish(lines);
            return lines;
        };
        if (decode(0) != decode(size / 2)) __builtin_trap();
    }
    return 0;
}
