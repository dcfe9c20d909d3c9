// The BPF object of Probes. docs/internals/probes.md describes the programs. On other architectures it is empty.
#if defined(BELFRY_ARCH_x86_64) || defined(BELFRY_ARCH_aarch64)
#include "capture/probe/bpf/openssl.h"
#include "capture/probe/bpf/processes.h"
#include "capture/probe/bpf/syscalls.h"
#include "capture/probe/bpf/tcp.h"
#endif
