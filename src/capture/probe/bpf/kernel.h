// The kernel types and constants that the BPF programs use, in place of a generated vmlinux.h. Only the names and kinds
// of the fields matter: libbpf relocates their offsets to those of the running kernel (CO-RE).
#pragma once

#include <linux/types.h>

#include <asm/unistd.h>
#include <bpf/bpf_core_read.h>
#include <bpf/bpf_endian.h>
#include <bpf/bpf_helpers.h>
#include <linux/bpf.h>
#include <linux/errno.h>
#include <stdbool.h>

enum {
    AF_UNIX = 1,
    AF_INET = 2,
    AF_INET6 = 10,
    SOCK_STREAM = 1,
    SOCK_DGRAM = 2,
    IPPROTO_TCP = 6,
    IPPROTO_UDP = 17,
    MSG_PEEK = 0x2,
    MSG_TRUNC = 0x20,
    MSG_ERRQUEUE = 0x2000,
    S_IFMT = 0170000,
    S_IFSOCK = 0140000,
    UIO_MAXIOV = 1024,  // the most parts of a vector, and the most messages of sendmmsg
    ERESTARTSYS = 512,  // this and higher codes never reach user space
    PF_FORKNOEXEC = 0x00000040,
    PF_KTHREAD = 0x00200000,
    MAX_PID_NS_LEVEL = 32,
};

// The 64-bit system call ABI, which needs no relocation.
struct iovec {
    __u64 base;
    __u64 length;
};

struct mmsghdr {
    __u64 name;
    __u32 name_length;
    __u64 parts;
    __u64 part_count;
    __u64 control[3];
    __u32 transferred_bytes;  // not part of a plain msghdr
};

#pragma clang attribute push(__attribute__((preserve_access_index)), apply_to = record)

typedef struct {
    int counter;
} atomic_t;

typedef struct {
    long counter;
} atomic_long_t;

struct ns_common {
    unsigned int inum;
};

struct net {
    struct ns_common ns;
};

struct nsproxy {
    struct net* net_ns;
};

struct pid_namespace {
    struct ns_common ns;
};

struct upid {
    int nr;
    struct pid_namespace* ns;
};

struct pid {
    unsigned int level;
    struct upid numbers[1];
};

struct kernfs_node {
    __u64 id;
};

struct cgroup_subsys_state {
    struct cgroup* cgroup;
    struct cgroup_subsys_state* parent;
};

struct cgroup {
    struct cgroup_subsys_state self;
    struct kernfs_node* kn;
};

struct css_set {
    struct cgroup* dfl_cgrp;
};

struct signal_struct {
    atomic_t live;
    int group_exit_code;
    unsigned long long sum_sched_runtime;  // of the threads that are gone
};

struct inode {
    unsigned short i_mode;
    unsigned long i_ino;
};

struct file {
    struct inode* f_inode;
    atomic_long_t f_count;  // before Linux 6.13
};

struct fdtable {
    unsigned int max_fds;
    struct file** fd;
};

struct files_struct {
    struct fdtable* fdt;
};

struct thread_info {
    __u32 status;  // x86-64 only
};

struct sched_entity {
    __u64 sum_exec_runtime;
};

struct task_struct {
    struct sched_entity se;
    struct thread_info thread_info;
    unsigned int flags;
    int exit_code;
    int tgid;
    struct task_struct* real_parent;
    struct task_struct* group_leader;
    struct pid* thread_pid;
    __u64 start_boottime;
    char comm[16];
    struct files_struct* files;
    struct nsproxy* nsproxy;
    struct signal_struct* signal;
    struct css_set* cgroups;
};

struct in6_addr {
    __u8 bytes[16];
};

struct possible_net {
    struct net* net;
};

struct sock_common {
    struct possible_net skc_net;
    __u32 skc_daddr;
    __u32 skc_rcv_saddr;
    __u16 skc_dport;
    __u16 skc_num;
    unsigned short skc_family;
    struct in6_addr skc_v6_daddr;
    struct in6_addr skc_v6_rcv_saddr;
};

struct sock {
    struct sock_common __sk_common;
    int sk_err;
    __u16 sk_type;
    __u16 sk_protocol;
    struct socket* sk_socket;
};

struct tcp_sock {
    __u32 rcv_nxt;
    __u32 snd_una;
    __u32 total_retrans;
    __u64 bytes_received;
    __u64 bytes_acked;
};

struct unix_address;
struct unix_sock {
    struct unix_address* addr;
    struct sock* peer;
};

struct socket {
    struct file* file;
    struct sock* sk;
};

struct socket_alloc {
    struct socket socket;
    struct inode vfs_inode;
};

#if defined(BELFRY_ARCH_x86_64)
struct pt_regs {
    unsigned long di, si, dx, cx, bx, r10, r8, r14, ax, orig_ax;
};
#elif defined(BELFRY_ARCH_aarch64)
struct pt_regs {
    __u64 regs[31];
    __u64 pstate;
    __u64 orig_x0;
    int syscallno;
};
#endif

#pragma clang attribute pop

// The arguments of a system call are still in the saved registers when it returns, so no entry hook is needed.
#if defined(BELFRY_ARCH_x86_64)
#define SYSCALL_NUMBER(r) ((r)->orig_ax)
#define SYSCALL_ARGUMENTS(r) \
    { (r)->di, (r)->si, (r)->dx, (r)->r10, (r)->r8 }
#define SYSCALL_IS_32_BIT(r) (bpf_get_current_task_btf()->thread_info.status & 0x2)  // TS_COMPAT
#define FUNCTION_ARGUMENTS(r) \
    { (r)->di, (r)->si, (r)->dx, (r)->cx, (r)->r8 }
#define FUNCTION_RESULT(r) ((r)->ax)
#define GO_ARGUMENTS(r) \
    { (r)->ax, (r)->bx, (r)->cx }
#define GO_GOROUTINE(r) ((r)->r14)
#elif defined(BELFRY_ARCH_aarch64)
#define SYSCALL_NUMBER(r) ((r)->syscallno)
#define SYSCALL_ARGUMENTS(r) \
    { (r)->orig_x0, (r)->regs[1], (r)->regs[2], (r)->regs[3], (r)->regs[4] }
#define SYSCALL_IS_32_BIT(r) ((r)->pstate & 0x10)  // PSR_MODE32_BIT
#define FUNCTION_ARGUMENTS(r) \
    { (r)->regs[0], (r)->regs[1], (r)->regs[2], (r)->regs[3], (r)->regs[4] }
#define FUNCTION_RESULT(r) ((r)->regs[0])
#define GO_ARGUMENTS(r) FUNCTION_ARGUMENTS(r)
#define GO_GOROUTINE(r) ((r)->regs[28])
#endif

#define BPF_MAP(name, map_type, key_type, value_type, entries, flags) \
    struct {                                                          \
        __uint(type, map_type);                                       \
        __type(key, key_type);                                        \
        __type(value, value_type);                                    \
        __uint(max_entries, entries);                                 \
        __uint(map_flags, flags);                                     \
    } name SEC(".maps")

/// The verifier checks a global function once instead of at every call, which keeps loops cheap to verify. Such a
/// function returns a scalar and must check its pointer arguments for null. Linux 6.1 rejects them as map keys.
#define GLOBAL_FUNCTION __attribute__((noinline))

/// Keeps the compiler from moving a bounds check to another register, where the verifier would not see it.
#define KEEP_IN_REGISTER(value) asm volatile("" : "+r"(value))

static __always_inline __u64 smaller(__u64 a, __u64 b) {
    return a < b ? a : b;
}

// The kernel offers its tracing helpers only to programs that declare a GPL-compatible license.
char program_license[] SEC("license") = "Dual BSD/GPL";
