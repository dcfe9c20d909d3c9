// Process events: first activity, exec and exit.
#pragma once

#include "capture/probe/bpf/ring.h"
#include "capture/probe/bpf/tls_selection.h"

struct ProcessKey {
    __u64 start_ns;
    __u32 pid;
    __u32 kind;
};

// The events that have been reported. An eviction only repeats a `seen` event.
BPF_MAP(reported, BPF_MAP_TYPE_LRU_HASH, struct ProcessKey, __u8, 16384, 0);

static __always_inline struct ProcessKey current_process(enum RecordKind kind) {
    return (struct ProcessKey){.start_ns = current_start_ns(), .pid = current_pid(), .kind = kind};
}

GLOBAL_FUNCTION int emit_process(const struct ProcessKey* process) {
    if (!process) return false;
    struct ProcessRecord* record = reserve_record(sizeof(*record));
    if (!record) return false;
    struct task_struct* task = bpf_get_current_task_btf();
    record->kind = process->kind;
    record->pid = process->pid;
    record->start_ns = process->start_ns;
    record->time_ns = bpf_ktime_get_ns();
    record->cgroup_id = task->cgroups->dfl_cgrp->kn->id;
    record->cpu_ns = task->signal->sum_sched_runtime + task->group_leader->se.sum_exec_runtime;
    if ((int)bpf_get_current_pid_tgid() != task->tgid) record->cpu_ns += task->se.sum_exec_runtime;
    record->wait_status = task->signal->group_exit_code ?: task->exit_code;
    struct task_struct* parent = task->real_parent;
    const bool is_fork =
        (task->group_leader->flags & PF_FORKNOEXEC) && parent->cgroups->dfl_cgrp->kn->id == record->cgroup_id;
    record->parent_pid = is_fork ? visible_pid(parent) : 0;
    record->parent_start_ns = is_fork ? parent->group_leader->start_boottime : 0;
    bpf_core_read(record->name, sizeof(record->name), &task->group_leader->comm);
    submit_record(record, sizeof(*record));
    return true;
}

static __always_inline bool mark_reported(const struct ProcessKey* process) {
    const __u8 present = 1;
    return bpf_map_update_elem(&reported, process, &present, BPF_NOEXIST) != -EEXIST;
}

/// Emits the `seen` event of the current process if that is still due. False if it was dropped.
static __always_inline bool announce_process(const struct ProcessKey* process) {
    if (bpf_map_lookup_elem(&reported, process)) return true;
    if (!emit_process(process)) return false;
    mark_reported(process);
    return true;
}

SEC("tp_btf/sched_process_exec")
int process_exec(void* context) {
    if (!in_scope()) return 0;
    deselect_current_process();
    const struct ProcessKey process = current_process(record_process_seen);
    if (emit_process(&process))
        mark_reported(&process);
    else
        bpf_map_delete_elem(&reported, &process);
    return 0;
}

SEC("tp_btf/sched_process_exit")
int process_exit(void* context) {
    if (!in_scope()) return 0;
    struct task_struct* task = bpf_get_current_task_btf();
    if (task->signal->live.counter != 0 || (task->flags & PF_KTHREAD)) return 0;
    struct ProcessKey process = current_process(record_process_seen);
    announce_process(&process);
    process.kind = record_process_exit;
    // Threads that exit together can all see that none is left.
    if (mark_reported(&process)) emit_process(&process);
    return 0;
}
