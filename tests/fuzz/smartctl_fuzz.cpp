// Input: the output of smartctl --json.
#include "ingest/machine/smart.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    const auto json = belfry::JsonView::parse(bytes);
    if (!json.ok()) return 0;
    const auto out = machine::parse_smart_report(*json, "sda");
    if (!out.ok()) return 0;
    for (const auto& entry : out->values)
        if (!belfry::model::Labels::is_canonical(entry.first)) __builtin_trap();
    return 0;
}
