// Any bytes as the machine code of a function, and as a Go executable.
#include "capture/probe/tls_sites.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* bytes, size_t count) {
    const std::string_view file(reinterpret_cast<const char*>(bytes), count);
    const capture::ReadAt read = [file](uint64_t offset, size_t length) {
        return std::string(file.substr(std::min<uint64_t>(offset, file.size()), length));
    };
    for (const auto set : {capture::InstructionSet::x86_64, capture::InstructionSet::arm64}) {
        if (const auto flow = capture::decode_control_flow(set, file)) {
            for (const uint64_t offset : flow->returns)
                INVARIANT(offset < count, "a return is within its function");
        }
        const auto found = capture::find_go_tls_sites(set, read);
        if (!found) continue;
        for (const capture::ProbeSites& sites : *found) {
            for (const uint64_t offset : sites.offsets)
                INVARIANT(offset < count && !sites.is_uretprobe, "Go gets plain uprobes within its file");
        }
    }
    return 0;
}
