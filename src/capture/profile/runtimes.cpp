#include "capture/profile/runtimes.h"

#include <fmt/format.h>

#include <algorithm>

namespace belfry::capture {
namespace {

/// Also true if an argument file could contain the flag.
bool may_preserve_frame_pointer(const HostPaths& paths, uint32_t pid) {
    const std::string settings = paths.read_process_file(pid, "cmdline") + paths.read_process_file(pid, "environ");
    constexpr std::string_view SIGNS[] = {"+PreserveFramePointer", "-XX:VMOptionsFile=", "-XX:Flags=", {"\0@", 2}};
    return std::ranges::any_of(SIGNS, [&](std::string_view sign) { return settings.find(sign) != std::string::npos; });
}

}  // namespace

void ProcessRuntime::detect_jit(const CodeMapping& mapping, const HostPaths& paths, uint32_t pid) {
    const std::string_view name = mapping.file_name();
    if (name == "node" || name == "nodejs" || name.starts_with("libnode.so")) {
        // Without the second flag, interpreted functions have no frames of their own.
        no_perf_map_hint = "start Node.js with `--perf-basic-prof --interpreted-frames-native-stack`";
    } else if (name == "libjvm.so") {
        no_perf_map_hint = stale_perf_map_hint = "run `jcmd PID Compiler.perfmap` periodically to name Java methods";
        if (!may_preserve_frame_pointer(paths, pid)) jit_hint = "start the JVM with `-XX:+PreserveFramePointer`";
    }
}

void ProcessRuntime::detect_python(const PythonImage& image, const CodeMapping& mapping) {
    if (image.code_offset - mapping.file_offset >= mapping.end - mapping.start) return;
    if (!image.layout) {
        python_hint =
            fmt::format("{} is not supported, only standard builds of CPython {}",
                        image.version.empty() ? "this Python version" : "Python " + image.version, PYTHON_VERSIONS);
        return;
    }
    const uint64_t load_bias = mapping.start + (image.code_offset - mapping.file_offset) - image.code_address;
    ebpf::PythonLayout& layout = python.emplace(*image.layout);
    layout.interpreter_address += load_bias;
    layout.code_type_address += load_bias;
}

}  // namespace belfry::capture
