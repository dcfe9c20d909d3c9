// The processes of `capture.tls_processes`. A uprobe fires in every process that maps its file, so each TLS probe starts
// with `if (!in_scope() || !is_tls_selected()) return 0;`.
#pragma once

#include "capture/probe/bpf/scope.h"

BPF_MAP(tls_selected, BPF_MAP_TYPE_HASH, struct TlsSelection, __u8, 16384, BPF_F_NO_PREALLOC);

static __always_inline void read_process_name(struct TlsSelection* selection) {
    bpf_core_read_str(selection->name, sizeof(selection->name), &bpf_get_current_task_btf()->group_leader->comm);
}

/// By name, by PID, or as a fork of a process that is selected by PID.
GLOBAL_FUNCTION int is_tls_selected(void) {
    struct TlsSelection selection = {};
    read_process_name(&selection);
    if (bpf_map_lookup_elem(&tls_selected, &selection)) return true;
    selection.pid = current_pid();
    if (bpf_map_lookup_elem(&tls_selected, &selection)) return true;
    struct task_struct* leader = bpf_get_current_task_btf()->group_leader;
    if (!(leader->flags & PF_FORKNOEXEC)) return false;
    selection.pid = visible_pid(leader->real_parent);
    return bpf_map_lookup_elem(&tls_selected, &selection) != 0;
}

/// After an exec, an interpreter can have the same name and run another script.
static __always_inline void deselect_current_process(void) {
    struct TlsSelection selection = {.pid = current_pid()};
    read_process_name(&selection);
    bpf_map_delete_elem(&tls_selected, &selection);
}
