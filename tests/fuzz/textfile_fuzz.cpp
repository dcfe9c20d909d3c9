// Input: a file of the textfile collector.
#include "ingest/machine/textfile.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    const auto out = machine::parse_textfile(bytes);
    if (!out.ok()) return 0;
    for (const auto& entry : out->values)
        if (!belfry::model::Labels::is_canonical(entry.first)) __builtin_trap();
    return 0;
}
