// Reads the Python frames of the sampled thread. Names are copied at once, while their frames keep them alive: later,
// their memory could hold any other string of the program.
#pragma once

#include "capture/profile/bpf/scratch.h"

enum {
    // The same in all supported versions
    PYTHON_THREAD_NEXT = 8,
    PYTHON_OBJECT_TYPE = 8,
    PYTHON_STRING_LENGTH = 16,
    PYTHON_STRING_STATE = 32,
    PYTHON_STRING_COMPACT = 0x20,
    PYTHON_STRING_ASCII = 0x40,
    PYTHON_OWNER_C_STACK =
        3,  // this and higher owners mark an entry frame, which is a variable of the interpreter loop
    PYTHON_REFERENCE_TAGS = 3,
    // pthread_self() is the thread pointer on x86-64, and less than this below it on arm64.
    PTHREAD_BYTES_MAX = 4096,
};

BPF_MAP(python_processes, BPF_MAP_TYPE_LRU_HASH, struct SampledProcess, struct PythonLayout, 4096, 0);

/// 0 if the memory is not readable.
static __always_inline __u64 user_word(__u64 address) {
    __u64 word = 0;
    bpf_probe_read_user(&word, sizeof(word), (const void*)address);
    return word;
}

static __always_inline __u64 thread_pointer(void) {
#if defined(BELFRY_ARCH_x86_64)
    return sampled_task()->thread.fsbase;
#else
    return sampled_task()->thread.uw.tp_value;
#endif
}

/// Whether a thread state is the sampled thread's and has a frame. If so, that frame is the next one to read.
GLOBAL_FUNCTION int select_python_thread(__u64 thread) {
    struct Scratch* s = own_scratch();
    if (!s || thread_pointer() - user_word(thread + s->python.thread_id) >= PTHREAD_BYTES_MAX) return false;
    const __u64 cframe = s->python.thread_cframe ? user_word(thread + s->python.thread_cframe) : 0;
    s->python_frame = user_word((s->python.frame_in_cframe ? cframe : thread) + s->python.current_frame);
    s->sample.python_stack_address = cframe;
    return s->python_frame != 0;
}

static __always_inline void copy_python_text(const struct PythonLayout* layout, __u64 string, struct PythonText* out) {
    const __u64 state = user_word(string + PYTHON_STRING_STATE);
    const __u64 character_bytes = (state >> 2) & 7;
    const __u64 whole = state & PYTHON_STRING_COMPACT ? user_word(string + PYTHON_STRING_LENGTH) * character_bytes : 0;
    const __u64 header = state & PYTHON_STRING_ASCII ? layout->ascii_header_bytes : layout->compact_header_bytes;
    __u64 size = whole;
    KEEP_IN_REGISTER(size);
    if (size > PYTHON_TEXT_BYTES_MAX) size = PYTHON_TEXT_BYTES_MAX;
    const long error = bpf_probe_read_user(out->bytes, size, (const void*)(string + header + whole - size));
    out->size_bytes = error ? 0 : size;
    out->character_bytes = character_bytes;
    out->truncated = whole > PYTHON_TEXT_BYTES_MAX;
}

/// Returns whether to continue.
GLOBAL_FUNCTION int copy_python_frame(void) {
    struct Scratch* s = own_scratch();
    if (!s || !s->python_frame) return false;
    const __u64 frame = s->python_frame;
    s->python_frame = user_word(frame + s->python.frame_previous);
    __u8 owner = 0;
    if (s->python.frame_owner) bpf_probe_read_user(&owner, 1, (const void*)(frame + s->python.frame_owner));
    if (owner >= PYTHON_OWNER_C_STACK) {
        if (!s->sample.python_stack_address) s->sample.python_stack_address = frame;
        return true;
    }
    const __u64 code = user_word(frame + s->python.frame_code) & ~(__u64)PYTHON_REFERENCE_TAGS;
    if (user_word(code + PYTHON_OBJECT_TYPE) != s->python.code_type_address) return true;
    __u64 index = s->sample.python_frames;
    KEEP_IN_REGISTER(index);
    if (index >= PYTHON_FRAMES_MAX) {
        s->sample.flags |= sample_python_truncated;
        return false;
    }
    struct PythonFrame* out = (struct PythonFrame*)s->tail + index;
    copy_python_text(&s->python, user_word(code + s->python.code_name), &out->function);
    copy_python_text(&s->python, user_word(code + s->python.code_file), &out->file);
    s->sample.python_frames++;
    return true;
}

GLOBAL_FUNCTION int find_python_thread(__u64 thread) {
    for (int i = 0; i < PYTHON_THREADS_MAX && thread; i++) {
        if (select_python_thread(thread)) return true;
        thread = user_word(thread + PYTHON_THREAD_NEXT);
    }
    return false;
}

GLOBAL_FUNCTION int copy_python_frames(void) {
    struct Scratch* s = own_scratch();
    const struct PythonLayout* layout = s ? bpf_map_lookup_elem(&python_processes, &s->sample.process) : 0;
    if (!layout) return 0;
    s->python = *layout;
    s->sample.flags |= sample_python_known;
    if (!find_python_thread(user_word(user_word(layout->interpreter_address) + layout->interpreter_threads))) return 0;
    // Every frame can have an entry frame.
    for (int i = 0; i <= 2 * PYTHON_FRAMES_MAX; i++) {
        if (!copy_python_frame()) break;
    }
    return 0;
}
