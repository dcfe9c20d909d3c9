/* What a program that was compiled against a current glibc needs to start on any glibc from 2.27 on. Linked into the portable
 * binary alone, beside the stubs that old_glibc.py makes: these give every symbol its oldest version, this file has the
 * few that were not there yet. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

extern int main(int, char**, char**);
extern void _init(void);
extern int __libc_start_main(int (*)(int, char**, char**), int, char**, void (*)(int, char**, char**), void (*)(void),
                             void (*)(void), void*);
typedef void (*Initialiser)(int, char**, char**);
extern Initialiser __init_array_start[] __attribute__((visibility("hidden")));
extern Initialiser __init_array_end[] __attribute__((visibility("hidden")));

/* Until 2.33 a program ran its own constructors; a newer glibc leaves them to a program that brings this function. */
__attribute__((used, visibility("hidden"))) void run_initialisers(int argc, char** argv, char** environment) {
    _init();
    for (Initialiser* f = __init_array_start; f != __init_array_end; f++) (*f)(argc, argv, environment);
}

#if defined(__aarch64__)
enum { STAT_VERSION = 0 };
__asm__(
    ".globl _start\n"
    ".type _start, %function\n"
    "_start:\n"
    "    mov x29, #0\n"
    "    mov x30, #0\n"
    "    mov x5, x0\n"
    "    ldr x1, [sp]\n"
    "    add x2, sp, #8\n"
    "    mov x6, sp\n"
    "    adrp x0, :got:main\n"
    "    ldr x0, [x0, :got_lo12:main]\n"
    "    adrp x3, run_initialisers\n"
    "    add x3, x3, :lo12:run_initialisers\n"
    "    mov x4, #0\n"
    "    bl __libc_start_main\n"
    "    brk #0\n");
#else
enum { STAT_VERSION = 1 };
__asm__(
    ".globl _start\n"
    ".type _start, @function\n"
    "_start:\n"
    "    xorl %ebp, %ebp\n"
    "    movq %rdx, %r9\n"
    "    popq %rsi\n"
    "    movq %rsp, %rdx\n"
    "    andq $-16, %rsp\n"
    "    pushq %rax\n"
    "    pushq %rsp\n"
    "    xorl %r8d, %r8d\n"
    "    leaq run_initialisers(%rip), %rcx\n"
    "    leaq main(%rip), %rdi\n"
    "    call *__libc_start_main@GOTPCREL(%rip)\n"
    "    hlt\n");
#endif

/* 2.32: libstdc++ saves atomic operations when it is 1 */
char __libc_single_threaded = 0;

/* 2.35: where the unwinder finds the tables of the object that holds an address */
struct Search {
    uintptr_t address;
    struct dl_find_object* found;
};
static int look_into(struct dl_phdr_info* object, size_t size, void* data) {
    (void)size;
    struct Search* search = data;
    const ElfW(Phdr)* tables = NULL;
    const ElfW(Phdr)* holder = NULL;
    for (int i = 0; i < object->dlpi_phnum; i++) {
        const ElfW(Phdr)* p = &object->dlpi_phdr[i];
        const uintptr_t begin = object->dlpi_addr + p->p_vaddr;
        if (p->p_type == PT_GNU_EH_FRAME) tables = p;
        if (p->p_type == PT_LOAD && search->address >= begin && search->address - begin < p->p_memsz) holder = p;
    }
    if (!holder || !tables) return 0;
    search->found->dlfo_map_start = (void*)(object->dlpi_addr + holder->p_vaddr);
    search->found->dlfo_map_end = (void*)(object->dlpi_addr + holder->p_vaddr + holder->p_memsz);
    search->found->dlfo_eh_frame = (void*)(object->dlpi_addr + tables->p_vaddr);
    return 1;
}
int _dl_find_object(void* address, struct dl_find_object* result) {
    struct Search search = {(uintptr_t)address, result};
    memset(result, 0, sizeof *result);
    return dl_iterate_phdr(look_into, &search) == 1 ? 0 : -1;
}

/* 2.38: the headers redirect to C23's variants, which also accept the prefix 0b. The labels bypass that redirection. */
#define C23_CONVERSION(type, name)                                      \
    extern type original_##name(const char*, char**, int) __asm__(#name); \
    type __isoc23_##name(const char* text, char** end, int base) { return original_##name(text, end, base); }
C23_CONVERSION(long, strtol)
C23_CONVERSION(long long, strtoll)
C23_CONVERSION(unsigned long, strtoul)
C23_CONVERSION(unsigned long long, strtoull)
#define C23_SCAN(source, name)                                                          \
    extern int original_v##name(source, const char*, va_list) __asm__("__isoc99_v" #name); \
    int __isoc23_##name(source from, const char* format, ...) {                         \
        va_list arguments;                                                              \
        va_start(arguments, format);                                                    \
        const int count = original_v##name(from, format, arguments);                    \
        va_end(arguments);                                                              \
        return count;                                                                   \
    }
C23_SCAN(const char*, sscanf)
C23_SCAN(FILE*, fscanf)

/* 2.38 */
size_t strlcpy(char* restrict out, const char* restrict text, size_t size) {
    return (size_t)snprintf(out, size, "%s", text);
}
size_t __strlcpy_chk(char* restrict out, const char* restrict text, size_t size, size_t capacity) {
    if (size > capacity) abort();
    return strlcpy(out, text, size);
}

/* 2.36 */
void arc4random_buf(void* out, size_t size) {
    for (size_t done = 0; done < size;) {
        const ssize_t n = getrandom((char*)out + done, size - done, 0);
        if (n > 0) done += (size_t)n;
        else if (errno != EINTR) abort();
    }
}
uint32_t arc4random(void) {
    uint32_t out;
    arc4random_buf(&out, sizeof out);
    return out;
}

/* 2.33; functions in a header before */
extern int __xstat(int version, const char* path, struct stat* out);
extern int __lxstat(int version, const char* path, struct stat* out);
extern int __fxstat(int version, int file, struct stat* out);
extern int __fxstatat(int version, int directory, const char* path, struct stat* out, int flags);
int stat(const char* path, struct stat* out) { return __xstat(STAT_VERSION, path, out); }
int lstat(const char* path, struct stat* out) { return __lxstat(STAT_VERSION, path, out); }
int fstat(int file, struct stat* out) { return __fxstat(STAT_VERSION, file, out); }
int fstatat(int directory, const char* path, struct stat* out, int flags) {
    return __fxstatat(STAT_VERSION, directory, path, out, flags);
}
int stat64(const char* path, struct stat64* out) { return __xstat(STAT_VERSION, path, (struct stat*)out); }
int lstat64(const char* path, struct stat64* out) { return __lxstat(STAT_VERSION, path, (struct stat*)out); }
int fstat64(int file, struct stat64* out) { return __fxstat(STAT_VERSION, file, (struct stat*)out); }

/* 2.28 */
int fcntl64(int file, int command, ...) {
    va_list arguments;
    va_start(arguments, command);
    void* argument = va_arg(arguments, void*);
    va_end(arguments);
    return fcntl(file, command, argument);
}
int statx(int directory, const char* restrict path, int flags, unsigned int mask, struct statx* restrict out) {
    return (int)syscall(SYS_statx, directory, path, flags, mask, out);
}

/* 2.30: waits on the monotonic clock. An older glibc gets slices of a second on the wall clock, so that a clock that is
 * set cannot hold a thread; whoever waits looks at the time again. */
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* until) {
    typedef int (*Wait)(pthread_cond_t*, pthread_mutex_t*, clockid_t, const struct timespec*);
    static Wait real;
    static int looked;
    if (!__atomic_load_n(&looked, __ATOMIC_ACQUIRE)) {
        __atomic_store_n(&real, (Wait)dlsym(RTLD_NEXT, "pthread_cond_clockwait"), __ATOMIC_RELAXED);
        __atomic_store_n(&looked, 1, __ATOMIC_RELEASE);
    }
    const Wait wait = __atomic_load_n(&real, __ATOMIC_RELAXED);
    if (wait) return wait(condition, mutex, clock, until);
    struct timespec now, wall;
    clock_gettime(clock, &now);
    clock_gettime(CLOCK_REALTIME, &wall);
    int64_t left_ns = (int64_t)(until->tv_sec - now.tv_sec) * 1000000000 + until->tv_nsec - now.tv_nsec;
    if (left_ns <= 0) return ETIMEDOUT;
    const int last = left_ns <= 1000000000;
    if (!last) left_ns = 1000000000;
    const int64_t end_ns = wall.tv_nsec + left_ns;
    wall.tv_sec += end_ns / 1000000000;
    wall.tv_nsec = end_ns % 1000000000;
    const int result = pthread_cond_timedwait(condition, mutex, &wall);
    return result == ETIMEDOUT && !last ? 0 : result;
}
