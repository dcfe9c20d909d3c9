// Input: /proc/mdstat, or a file of keys and values from a cgroup or Btrfs.
#include "ingest/machine/raid.h"
#include "ingest/machine/sysfs.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    using namespace belfry::ingest;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    (void)machine::keyed_value(bytes, "speed");
    machine::Readings out;
    machine::parse_mdstat(bytes, out);
    for (const auto& entry : out.values)
        if (!belfry::model::Labels::is_canonical(entry.first)) __builtin_trap();
    return 0;
}
