#include "capture/profile/folded_sample.h"

#include "base/bytes.h"
#include "capture/profile/frame_name.h"

#include <fmt/format.h>

#include <algorithm>

namespace belfry::capture {
namespace {

#if defined(__aarch64__)
constexpr bool SAMPLES_ARE_ARM64 = true;
#else
constexpr bool SAMPLES_ARE_ARM64 = false;
#endif

constexpr std::string_view PYTHON_LOOP = "_PyEval_EvalFrameDefault";

std::vector<uint64_t> sampled_frames(std::span<const __u64> padded) {
    return {padded.begin(), std::find(padded.begin(), padded.end(), 0U)};
}

/// The index of the innermost interpreter loop, or the number of frames. Its name alone is not enough, because a
/// stripped file has none for the function's cold part.
size_t find_python_loop(Symbolizer& symbolizer,
                        const table::Uint128& upid,
                        const UnwoundStack& stack,
                        uint64_t variable) {
    for (size_t i = 0; i < stack.addresses.size(); ++i) {
        const bool has_variable = i + 1 < stack.stack_pointers.size() && stack.stack_pointers[i] <= variable &&
                                  variable < stack.stack_pointers[i + 1];
        if (has_variable || symbolizer.name_at(upid, instruction_address(stack.addresses, i)).starts_with(PYTHON_LOOP))
            return i;
    }
    return stack.addresses.size();
}

void append_frames(std::string& folded, std::string_view frames) {
    if (!folded.empty() && !frames.empty()) folded += ';';
    folded += frames;
}

void append_hint(std::string& folded, std::string_view hint) {
    if (!hint.empty()) append_frames(folded, fmt::format("[missing frames: {}]", hint));
}

void append_runtime_hints(std::string& folded,
                          Symbolizer& symbolizer,
                          const table::Uint128& upid,
                          std::span<const uint64_t> frames) {
    const ProcessRuntime runtime = symbolizer.runtime_of(upid);
    append_hint(folded, runtime.python_hint);
    if (!runtime.has_jit()) return;
    bool has_jit_code = false;
    bool has_unnamed_jit_code = false;
    for (size_t i = 0; i < frames.size() && !has_unnamed_jit_code; ++i) {
        const uint64_t address = instruction_address(frames, i);
        if (!symbolizer.is_jit_code(upid, address)) continue;
        has_jit_code = true;
        has_unnamed_jit_code = symbolizer.name_at(upid, address) == UNKNOWN_FRAME;
    }
    if (has_jit_code) append_hint(folded, runtime.jit_hint);
    if (has_unnamed_jit_code)
        append_hint(folded, symbolizer.has_perf_map(upid) ? runtime.stale_perf_map_hint : runtime.no_perf_map_hint);
}

}  // namespace

std::string fold_sample(Symbolizer& symbolizer,
                        const table::Uint128& upid,
                        const ebpf::Sample& sample,
                        std::string_view tail) {
    const size_t python_frames = std::min<size_t>(sample.python_frames, tail.size() / sizeof(ebpf::PythonFrame));
    const std::vector<uint64_t> chain = sampled_frames(sample.user);
    const ThreadSnapshot thread{.is_arm64 = SAMPLES_ARE_ARM64,
                                .registers = {.pc = sample.pc, .sp = sample.sp, .fp = sample.fp, .lr = sample.lr},
                                .memory_address = sample.sp - sample.sp % ebpf::STACK_PAGE_BYTES,
                                .memory = tail.substr(python_frames * sizeof(ebpf::PythonFrame)),
                                .frame_pointer_chain = chain};
    symbolizer.follow_exec(upid, sample.process.exec_id);
    UnwoundStack stack = unwind_stack(thread, [&](uint64_t address) { return symbolizer.locate(upid, address); });

    std::string folded;
    append_runtime_hints(folded, symbolizer, upid, stack.addresses);
    if ((sample.flags & ebpf::sample_python_known) != 0) {
        const size_t loop =
            find_python_loop(symbolizer, upid, stack, python_frames > 0 ? sample.python_stack_address : 0);
        if (python_frames > 0) {
            stack.addresses.resize(loop);
            stack.truncated = (sample.flags & ebpf::sample_python_truncated) != 0;
        } else if (loop < stack.addresses.size()) {
            append_hint(folded, fmt::format("Python frames are read only from the main interpreter's newest {} threads",
                                            int{ebpf::PYTHON_THREADS_MAX}));
        }
    }
    if (stack.truncated) append_frames(folded, "[truncated]");
    for (size_t i = python_frames; i-- > 0;)
        append_frames(folded,
                      python_frame_name(get_le<ebpf::PythonFrame>(tail.data() + i * sizeof(ebpf::PythonFrame))));
    append_frames(folded, symbolizer.fold(upid, {.user = stack.addresses, .kernel = sampled_frames(sample.kernel)}));
    return folded.empty() ? std::string(UNKNOWN_FRAME) : folded;
}

}  // namespace belfry::capture
