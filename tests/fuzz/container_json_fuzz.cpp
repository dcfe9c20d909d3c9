// Input: a container's description or statistics from the Docker Engine API.
#include "ingest/containers/metrics.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    const auto json = belfry::JsonView::parse(bytes);
    if (!json.ok()) return 0;
    // The ID becomes part of request paths.
    if (const auto container = containers::parse_container(*json);
        container.ok() && container->id.find_first_of("/?. \r\n") != std::string::npos)
        __builtin_trap();
    machine::Readings out;
    containers::add_engine_stats(*json, {}, out);
    for (const auto& entry : out.values)
        if (!belfry::model::Labels::is_canonical(entry.first)) __builtin_trap();
    return 0;
}
