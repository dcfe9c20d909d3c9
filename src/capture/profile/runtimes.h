#pragma once

#include "capture/process/host_files.h"
#include "capture/profile/python.h"

namespace belfry::capture {

/// The language runtime of a process, and why its frames can be missing. A hint is empty if it does not apply.
struct ProcessRuntime {
    std::optional<ebpf::PythonLayout> python;  // with the process's addresses
    std::string python_hint;                   // for every sample
    std::string_view no_perf_map_hint;         // for a sample with unnamed JIT code, if there is no perf map
    std::string_view stale_perf_map_hint;      // the same if there is one
    std::string_view jit_hint;                 // for a sample with any JIT code

    [[nodiscard]] bool has_jit() const { return !no_perf_map_hint.empty(); }
    /// Call for each mapping. `pid` names the process's directory in /proc.
    void detect_jit(const CodeMapping& mapping, const HostPaths& paths, uint32_t pid);
    /// Call for each mapping of the image.
    void detect_python(const PythonImage& image, const CodeMapping& mapping);
};

}  // namespace belfry::capture
