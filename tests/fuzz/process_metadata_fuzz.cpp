// Input: what an observed process controls: its hsperfdata file, its cgroup file, its package manifest or its command line.
#include "capture/probe/procfs.h"
#include "capture/process/cgroup.h"
#include "capture/process/hsperfdata.h"
#include "capture/process/package_name.h"
#include "capture/process/program_name.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    namespace capture = belfry::capture;
    const std::string_view bytes(reinterpret_cast<const char*>(input), size);
    (void)capture::parse_hsperfdata(bytes);
    if ((capture::node_package_name(bytes) + capture::python_package_name(bytes)).find('/') != std::string::npos)
        __builtin_trap();
    const capture::CgroupOwner owner = capture::parse_cgroup_path(capture::cgroup_path_of(bytes));
    if (owner.runtime.empty() != owner.container_id.empty()) __builtin_trap();
    if (capture::interpreted_program(capture::split_nonempty(bytes, '\0')).find('/') != std::string_view::npos)
        __builtin_trap();
    return 0;
}
