// The layout that the profiler's BPF program (C) shares with its reader (C++).
#pragma once

#include <linux/types.h>

#ifdef __cplusplus
namespace belfry::ebpf {
#endif

enum {
    USER_FRAMES_MAX = 127,  // the default of kernel.perf_event_max_stack
    KERNEL_FRAMES_MAX = 64,
    STACK_PAGE_BYTES = 4096,
    STACK_PAGES_MAX = 9,  // at least 32 KiB above the stack pointer
    PYTHON_FRAMES_MAX = 128,
    PYTHON_THREADS_MAX = 512,
    PYTHON_TEXT_BYTES_MAX = 92,  // a multiple of every character size
};

/// One program image of one process.
struct SampledProcess {
    __u64 start_ns;  // since boot
    __u32 pid;
    __u32 exec_id;  // changes with every exec
};

/// Where a CPython process keeps its call stacks. All but the addresses are field offsets; 0 means that a version
/// lacks the field, unless the field is marked as required.
struct PythonLayout {
    __u64 interpreter_address;  // of _PyRuntime.interpreters.main
    __u64 code_type_address;    // of PyCode_Type
    __u16 interpreter_threads;
    __u16 thread_id;
    __u16 thread_cframe;
    __u16 current_frame;  // required; in the cframe if `frame_in_cframe`, and otherwise in the thread state
    __u16 frame_in_cframe;
    __u16 frame_previous;
    __u16 frame_code;  // required
    __u16 frame_owner;
    __u16 code_name;
    __u16 code_file;
    __u16 ascii_header_bytes;
    __u16 compact_header_bytes;
};

/// The end of a Python string.
struct PythonText {
    __u8 size_bytes;
    __u8 character_bytes;  // 1, 2 or 4
    __u8 truncated;
    __u8 padding;
    char bytes[PYTHON_TEXT_BYTES_MAX];
};

struct PythonFrame {
    struct PythonText function;
    struct PythonText file;
};

enum SampleFlag {
    sample_reduced = 1,           // has no stack memory and no Python frames, because the ring buffer was half full
    sample_python_known = 2,      // the map `python_processes` has this process
    sample_python_truncated = 4,  // there are more Python frames
};

/// A record of the ring buffer `samples`. It is followed by its Python frames, and then by the user stack's memory from
/// the start of the stack pointer's page. All frames are leaf first; the arrays are zero-padded.
struct Sample {
    struct SampledProcess process;
    __u64 time_ns;               // CLOCK_MONOTONIC
    __u64 pc, sp, fp, lr;        // in user mode; all 0 if unknown
    __u64 python_stack_address;  // a variable of the innermost interpreter loop; 0 if unknown
    __u32 flags;
    __u32 python_frames;
    __u64 user[USER_FRAMES_MAX];  // found by frame pointers
    __u64 kernel[KERNEL_FRAMES_MAX];
};

#ifdef __cplusplus
}  // namespace belfry::ebpf
#endif
