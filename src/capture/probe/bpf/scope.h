// The scope filter. Every program that runs in the context of a task starts with `if (!in_scope()) return 0;`.
// BpfObject fills the maps before it attaches anything.
#pragma once

#include "capture/probe/bpf/kernel.h"
#include "capture/probe/bpf/records.h"

enum {
    SCOPE_CGROUP_IDS_MAX =
        512,                // twice Scope::CGROUPS_MAX, because an ID is added before the one it replaces is removed
    CGROUP_DEPTH_MAX = 32,  // a task that is nested deeper below a listed cgroup is out of scope
};

BPF_MAP(scope, BPF_MAP_TYPE_ARRAY, __u32, struct ScopeFilter, 1, 0);
BPF_MAP(scope_cgroups, BPF_MAP_TYPE_HASH, __u64, __u8, SCOPE_CGROUP_IDS_MAX, 0);

static __always_inline struct ScopeFilter* scope_filter(void) {
    const __u32 zero = 0;
    return bpf_map_lookup_elem(&scope, &zero);
}

/// The number of a `struct pid` at a level of nested PID namespaces; 0 if another namespace is at that level.
GLOBAL_FUNCTION int pid_at_level(__u64 address, __u32 level, __u32 pidns_inode) {
    struct pid* pid = (struct pid*)address;
    struct upid* number = (struct upid*)((char*)pid->numbers + level * bpf_core_type_size(struct upid));
    return BPF_CORE_READ(number, ns, ns.inum) == pidns_inode ? BPF_CORE_READ(number, nr) : 0;
}

GLOBAL_FUNCTION int search_pid_levels(__u64 address, __u32 deepest, __u32 pidns_inode) {
    // With `pid_at_level` inlined, clang 14 emits a loop that the verifier of Linux 6.1 rejects.
    for (__u32 level = 1; level <= MAX_PID_NS_LEVEL; level++) {
        if (level > deepest) break;
        const int pid = pid_at_level(address, level, pidns_inode);
        if (pid) return pid;
    }
    return 0;
}

/// A process's PID in a PID namespace; 0 if it is not visible there.
static __always_inline int pid_in_namespace(struct task_struct* task, __u32 pidns_inode) {
    struct task_struct* leader = task->group_leader;
    return search_pid_levels((__u64)BPF_CORE_READ(leader, thread_pid), leader->thread_pid->level, pidns_inode);
}

GLOBAL_FUNCTION int in_listed_cgroup(void) {
    struct cgroup* cgroup = bpf_get_current_task_btf()->cgroups->dfl_cgrp;
    for (int depth = 0; depth < CGROUP_DEPTH_MAX; depth++) {
        const __u64 id = cgroup->kn->id;
        if (bpf_map_lookup_elem(&scope_cgroups, &id)) return true;
        struct cgroup_subsys_state* parent = cgroup->self.parent;
        if (!parent) break;
        cgroup = parent->cgroup;
    }
    return false;
}

static __always_inline bool in_scope(void) {
    const struct ScopeFilter* filter = scope_filter();
    if (!filter) return false;
    struct task_struct* task = bpf_get_current_task_btf();
    const bool matches = filter->host ||
                         (filter->netns_inode && task->nsproxy->net_ns->ns.inum == filter->netns_inode) ||
                         (filter->has_cgroups && in_listed_cgroup());
    if (!matches) return false;
    return (filter->pidns_inode ? pid_in_namespace(task, filter->pidns_inode) : task->tgid) != filter->own_pid;
}

/// A process's PID as Belfry's /proc shows it, or the host's PID for a process that it does not show.
static __always_inline __u32 visible_pid(struct task_struct* task) {
    const struct ScopeFilter* filter = scope_filter();
    const __u32 pid = filter && filter->pidns_inode ? pid_in_namespace(task, filter->pidns_inode) : 0;
    return pid ? pid : task->tgid;
}

static __always_inline __u32 current_pid(void) {
    return visible_pid(bpf_get_current_task_btf());
}

/// Since boot. BpfObject::start_ticks converts it to the unit of /proc/PID/stat.
static __always_inline __u64 current_start_ns(void) {
    return bpf_get_current_task_btf()->group_leader->start_boottime;
}
